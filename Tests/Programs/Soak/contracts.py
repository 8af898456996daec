"""Addresses, calls and events of the native contracts."""

import eth_abi
from eth_utils import keccak

REWARDS, DEVELOPMENT, REGISTRY, MAILBOX, COURT = ("0x" + str(number).zfill(40) for number in (401, 402, 406, 407, 409))


def signature(entry):
    return f"{entry['name']}({','.join(field['type'] for field in entry['inputs'])})"


def event_topic(entry):
    return "0x" + keccak(text=signature(entry)).hex()


def selector(name, types):
    return keccak(text=f"{name}({','.join(types)})")[:4]


def calldata(name, types=(), values=()):
    return selector(name, types) + eth_abi.encode(types, values)


def view(contract, height, name, types=(), values=()):
    """An `eth_call` at a height, for `Caller.ask_all`."""
    return "eth_call", {"to": contract, "data": "0x" + calldata(name, types, values).hex()}, hex(height)


def decode(types, text):
    return eth_abi.decode(types, bytes.fromhex(text[2:]))


class Events:
    """Decodes logs with the ABIs that `council_contracts` returns."""

    def __init__(self, contracts):
        self.entries = {
            (contract["address"].lower(), event_topic(entry)): entry
            for contract in contracts for entry in contract["abi"] if entry["type"] == "event"}

    def decode(self, logs):
        """The events of native contracts among `logs`: dictionaries of their fields, with the name under "event"."""
        for log in logs:
            entry = self.entries.get((log["address"].lower(), *log["topics"][:1]))
            if entry is None:
                continue
            indexed = [field for field in entry["inputs"] if field["indexed"]]
            plain = [field for field in entry["inputs"] if not field["indexed"]]
            values = [decode([field["type"]], topic)[0] for field, topic in zip(indexed, log["topics"][1:])]
            values += decode([field["type"] for field in plain], log["data"])
            yield {"event": entry["name"]} | {field["name"]: value for field, value in zip(indexed + plain, values)}
