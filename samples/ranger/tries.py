"""Merkle Patricia tries that record which nodes they use. A witness needs that exact order, which no library offers."""

from ethereum.forks.osaka.trie import bytes_to_nibble_list, nibble_list_to_compact

from formats import Invalid, Item, decode, encode, keccak, require

EMPTY_ROOT: bytes = keccak(b"\x80")


def short_node(path: bytes, is_leaf: bool, content: Item) -> Item:
    """A leaf with its value, or an extension with its child."""
    return [nibble_list_to_compact(path, is_leaf), content]


def is_child(item: Item) -> bool:
    """A hash, or an embedded node."""
    return len(item) == 32 if isinstance(item, bytes) else 1 < len(encode(item)) < 32


def unpack(node: Item) -> tuple[bytes, bool, Item]:
    """The inverse of `short_node`."""
    if len(node) == 2 and isinstance(node[0], bytes) and node[0]:
        nibbles = bytes_to_nibble_list(node[0])
        path, is_leaf = nibbles[2 - nibbles[0] % 2:], nibbles[0] >= 2
        has_content = isinstance(node[1], bytes) and node[1] if is_leaf else path and is_child(node[1])
        if has_content and node == short_node(path, is_leaf, node[1]):
            return path, is_leaf, node[1]
    raise Invalid("a leaf or an extension node is malformed")


class Store:
    """Trie nodes and code by their hash. `used` has those that were read, in the order of first use."""

    def __init__(self, items: list[bytes]) -> None:
        self.items: dict[bytes, bytes] = {keccak(item): item for item in items}
        self.used: dict[bytes, bytes] = {}

    def add(self, item: bytes) -> bytes:
        self.items[digest := keccak(item)] = item
        return digest

    def use(self, digest: bytes) -> bytes:
        if digest not in self.items:
            raise Invalid(f"the node or code 0x{digest.hex()} is missing")
        return self.used.setdefault(digest, self.items[digest])

    def witness(self) -> list[bytes]:
        return list(self.used.values())

    def require_used(self, items: list[bytes]) -> None:
        require(self.witness() == items, "nodes or code are unused, repeated or out of order")

    def get(self, root: bytes, key: bytes) -> bytes:
        """Returns no bytes for an absent key."""
        is_list = len(key) != 32
        node, rest = self._load(root, is_list), bytes_to_nibble_list(key)
        while node:
            if len(node) == 17:
                if not rest:
                    require(is_list, "a key of the state is not a hash")
                    return bytes(node[16])
                node, rest = self._load(node[rest[0]], is_list), rest[1:]
                continue
            path, is_leaf, content = unpack(node)
            if not is_list:
                require(len(path) == len(rest) if is_leaf else len(path) < len(rest), "a key of the state is not a hash")
            if is_leaf or not rest.startswith(path):
                return bytes(content) if path == rest else b""
            node, rest = self._load(content, is_list), rest[len(path):]
        return b""

    def update(self, root: bytes, changes: dict[bytes, bytes]) -> bytes:
        """Returns the new root. An empty value deletes an existing key."""
        if not changes:
            return root
        return self.add(encode(self._update(root, {bytes_to_nibble_list(key): value for key, value in changes.items()})))

    def add_list(self, values: list[bytes]) -> bytes:
        return self.update(EMPTY_ROOT, {encode(position): value for position, value in enumerate(values)})

    def _load(self, reference: Item, is_list: bool = False) -> Item:
        if reference in (b"", EMPTY_ROOT):
            return b""
        node = reference if isinstance(reference, list) else decode(self.use(reference))
        require(node and isinstance(node, list), "a hash in a trie does not name a node")
        if len(node) == 17:
            require(node.count(b"") <= 15 and all(one == b"" or is_child(one) for one in node[:16]), "a branch node is malformed")
            require(node[16] == b"" or (is_list and isinstance(node[16], bytes)), "a branch node has an invalid value")
        return node

    def _save(self, node: Item) -> Item:
        return node if isinstance(node, bytes) or len(data := encode(node)) < 32 else self.add(data)

    def _update(self, reference: Item, changes: dict[bytes, bytes]) -> Item:
        """Treats every node as a branch, updates the children, and shrinks the result."""
        node = self._load(reference)
        children = node[:16] if len(node) == 17 else [b""] * 16
        if node and len(node) != 17:
            path, is_leaf, content = unpack(node)
            if is_leaf:
                changes = {key: value for key, value in ({path: content} | changes).items() if value}
            else:
                children[path[0]] = short_node(path[1:], False, content) if path[1:] else content
        if len(changes) == 1 and not any(children):
            [(path, value)] = changes.items()
            return short_node(path, True, value)
        require(all(changes), "a key in a trie is a prefix of another")
        for nibble in sorted({key[0] for key in changes}):
            below = {key[1:]: value for key, value in changes.items() if key[0] == nibble}
            children[nibble] = self._update(children[nibble], below)
        remaining = bytes(nibble for nibble in range(16) if children[nibble])
        if len(remaining) != 1:
            return [*map(self._save, children), b""] if remaining else b""
        # This is the only node that a deletion adds to the witness.
        child = self._load(children[remaining[0]])
        path, is_leaf, content = (b"", False, self._save(child)) if len(child) == 17 else unpack(child)
        return short_node(remaining + path, is_leaf, content)


def list_root(values: list[bytes]) -> bytes:
    return Store([]).add_list(values)
