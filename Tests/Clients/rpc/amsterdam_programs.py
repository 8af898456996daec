"""Bytecode, as hex, that creates accounts, slots and code, and fails if any part of it does."""

# Halts unless the top of the stack is non-zero, by copying a byte of return data that does not exist.
REQUIRE = "155f5f3e"
# Creates a contract from its call data, with the value that it was sent.
FACTORY = "365f5f37" + "365f34f0" + REQUIRE


def push(number):
    return f"7f{number:064x}"


def storing(slot, value=1):
    return push(value) + push(slot) + "55"


def paying(account):
    """Sends 1 peb."""
    return "5f5f5f5f6001" + push(int(account, 16)) + "5af1" + REQUIRE


def creating(initcode):
    words = [initcode[start:start + 64].ljust(64, "0") for start in range(0, len(initcode), 64)]
    copies = "".join(f"7f{word}61{32 * index:04x}52" for index, word in enumerate(words))
    return copies + f"61{len(initcode) // 2:04x}5f5ff0" + REQUIRE


def leaving(size):
    """Ends an initcode, and leaves this many zeros as its code."""
    return f"61{size:04x}614000f3"


def new_account(random):
    return f"0x{random.getrandbits(160):040x}"


def random_initcode(random, depth=0):
    """The outermost one needs 1 peb for each of at most 5 payments."""
    steps = []
    for _ in range(random.randrange(6)):
        slot = random.randrange(4)
        choices = [storing(slot), storing(slot) + storing(slot, 0)]
        if depth == 0:
            choices.append(paying(new_account(random)))
        if depth < 2:
            choices.append(creating(random_initcode(random, depth + 1)))
        steps.append(random.choice(choices))
    # From about 11,000 bytes on, the state gas alone exceeds the cap on execution gas.
    is_large = depth == 0 and random.random() < 0.15
    return "".join(steps) + leaving(random.randrange(9_000, 20_000) if is_large else random.randrange(200))


def random_transaction(random, sender, factory):
    kind = random.randrange(5)
    if kind == 0:
        recipient = random.choice([new_account(random), new_account(random), sender])
        return {"from": sender, "to": recipient, "value": hex(random.randrange(2)), "data": "0x" + "01" * random.choice([0, 0, 500])}
    return {"from": sender, "value": "0x5", "data": "0x" + random_initcode(random)} | ({"to": factory} if kind < 3 else {})
