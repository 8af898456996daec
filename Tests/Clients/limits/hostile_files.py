"""Seeded files that are large, deep, repetitive or full of costly Unicode. Each is a valid file with one change."""

import copy
import json
import random

from support.constants import FRIEND

FAULT = {
    "name": "sample", "summary": "a sample", "signers": ["cn1"], "recipients": "cn1", "header": {"gasUsed": "+1"},
    "state": [{"address": FRIEND, "balance": "+1"}, {"address": FRIEND, "code": "0x00", "as": "override"}],
    "transactions": [{"insert": "transfer", "copies": 2, "set": {"input": "0x00", "gas": "60000"}}],
    "receipts": [{"index": 0, "set": {"status": "0"}}], "messages": [{"node": "cn1", "when": {"to": ["cn1"]}, "do": {"repeat": 2}}]}
MANIFEST = {
    "validators": 1, "rangers": 0, "blockTime": "1s", "accountBalance": "5 KLAY", "rpcHost": "127.0.0.1", "rpcHostNames": ["node.test"],
    "rpcOrigins": ["http://page.test"], "hosts": {"cn1": "localhost"}, "rpcToken": "a-token-for-the-file-fuzzer", "hardfork": "osaka",
    "mnemonic": "test " * 11 + "junk", "rewardSplit": {"proposer": 34, "pocFund": 54, "kirFund": 12},
    "alloc": {FRIEND: {"balance": "1", "code": "0x00", "storage": {"0x1": "0x1"}}}}
SCENARIO = {
    "name": "sample", "summary": "A sample.", "validators": 4, "blockTime": "200ms", "gasLimit": 60000000,
    "steps": [
        {"do": "partition", "sides": [["cn1"], ["cn2", "cn3"]], "expect": [{"see": "progress", "blocks": 1, "within": "5s"}]},
        {"do": "inject", "edits": FAULT, "by": "cn1", "expect": [{"see": "detected", "within": "5s"}]}]}
GATEWAY_RULES = "lag blocks=3 rate=40% methods=eth_call # a comment\nrate-limit delay=1s\n"

# Marks that normalization has to sort, and clusters that make one character of any length.
UNITS = ["a", "9", "0", "ff", " ", ".", ",", "cn1,", "*", "\n", "\0", "\u0301\u0323", "\u0f73", "e\u0301", "\u200d\U0001f468", "\U0001f1e9",
         "\u1100", "\u202e", "\ufdfa", "\u0130"]
PREFIXES = ["", "", "a", "0x", "+", "12000000*0x"]
EXPANSIONS = ["12000000*0x00", "131072*0x5b", "12000000*0x", 256, 1000, 65536, 1 << 28, (1 << 64) - 1]
PLACEHOLDER = "@placeholder@"


class Draw(random.Random):
    def __init__(self, seed, size_max):
        super().__init__(seed)
        # Half of the files have nearly the largest size.
        self.size = int(size_max ** self.choice([self.uniform(0.4, 1), 1]))

    def text(self, size=None):
        unit = self.choice(UNITS)
        return self.choice(PREFIXES) + unit * ((size or self.size) // len(json.dumps(unit, ensure_ascii=False).encode()[1:-1]))

    def repeated(self, item):
        """An array of copies, as text."""
        return f"[{','.join([item] * max(1, self.size // (len(item) + 1)))}]"

    def value(self, old):
        """JSON text to stand in the place of a value."""
        depth = self.choice([30, 63, self.size // 8])
        long_key = json.dumps(self.text(self.size // 2), ensure_ascii=False)
        return self.choice([
            lambda: json.dumps(self.text(), ensure_ascii=False),
            lambda: json.dumps(self.text(), ensure_ascii=False),
            lambda: self.choice(["9", "0."]) + "9" * self.size,
            lambda: f"/*{self.text()}*/ {self.choice([json.dumps(old), '!'])}",
            lambda: self.repeated(self.choice(["0", "null", "[]", "{}", '""'])),
            lambda: "{" + ",".join(f'"{number}":0' for number in range(self.size // 12)) + "}",
            lambda: f"{{{long_key}: [{'0,' * (self.size // 4)}0]}}",
            lambda: "[" * depth + "]" * depth,
            lambda: '{"a":' * depth + "0" + "}" * depth,
        ])()

    def expanded(self, item):
        """The same item with a value that asks for much."""
        item = copy.deepcopy(item)
        if leaves := [(holder, key) for holder, key in places(item) if not isinstance(holder[key], (dict, list))]:
            holder, key = self.choice(leaves)
            holder[key] = self.choice([holder[key], *EXPANSIONS])
        return item

    def document(self, sample):
        document = copy.deepcopy(sample)
        every = list(places(document))
        lists = [(holder, key) for holder, key in every if isinstance(holder[key], list) and holder[key]]
        holder, key = self.choice(lists if (is_repeated := self.random() < 0.3) else every)
        if is_repeated:
            self.size = self.choice([self.size, min(self.size, 200_000)])
            text = self.repeated(json.dumps(self.expanded(self.choice(holder[key]))))
        elif isinstance(holder, dict) and self.random() < 0.2:
            text = f"{json.dumps(holder[key])}, {json.dumps(self.text(), ensure_ascii=False)}: 1"
        else:
            text = self.value(holder[key])
        holder[key] = PLACEHOLDER
        return self.encoded(json.dumps(document).replace(json.dumps(PLACEHOLDER), text))

    def rules(self):
        cut = self.randrange(len(GATEWAY_RULES))
        inserted = self.choice([self.text(), GATEWAY_RULES * (self.size // len(GATEWAY_RULES)), " rate=1%" * (self.size // 8)])
        return self.encoded(GATEWAY_RULES[:cut] + inserted + GATEWAY_RULES[cut:])

    def encoded(self, text):
        return text.encode(self.choice(["utf-8"] * 8 + ["utf-8-sig", "utf-16"]))


def places(value):
    """Each value below this one, as its container and its key or index."""
    for key in value if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else ():
        yield value, key
        yield from places(value[key])
