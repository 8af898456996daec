"""Mines the files of `firetower example dogecoin`. Every run gives the same bytes."""

from support import doge_miner as doge
from support.paths import REPOSITORY

FOLDER = REPOSITORY / "samples/dogecoin"
NOTICE = "# Made up for Firetower, and mined at a low difficulty by its script doge_samples.py. It is on no Dogecoin network."
# Nobody has a key with this hash. PAYEE is its address in the format of Dogecoin's testnet.
SCRIPT = b"\x76\xa9\x14" + b"the bridge's keeper." + b"\x88\xac"
PAYEE = "neofi1wcdMutakbqrUob1ydpXAfQU8K4H1"
# Development account 1.
RECIPIENT = "0x70997970c51812dc3a010c7d01b50e0d17dc79c8"
DOGE = 10**8


def payment(amount, recipient=RECIPIENT):
    return doge.transaction([b"no signature"], [(amount, SCRIPT), (0, b"\x6a\x14" + doge.unhex(recipient))])


def files():
    """The text of each file, by its name."""
    merged = {"seal": doge.merge, "version": doge.MERGED, "bits": doge.HARD}
    others = [doge.transaction([b"no signature"], [(amount * DOGE, b"\x51")]) for amount in (1, 2, 3)]
    checkpoint = doge.Block(bytes(32), bits=doge.HARD)
    paid = doge.Block(checkpoint.hash, [*others, payment(42 * DOGE)], **merged)
    second = doge.Block(paid.hash, bits=doge.HARD)
    third = doge.Block(second.hash, **merged)
    forged = doge.Block(third.hash, [payment(10**6 * DOGE)], lambda header: doge.mine(header, meets=False), bits=doge.HARD)
    contents = {
        "checkpoint.hex": ("The header that the bridge starts from.", [checkpoint.header]),
        "headers.hex": ("The next three headers. The first and the last have an auxpow.", [paid.header, second.header, third.header]),
        "block.hex": (f"The block after the checkpoint. It pays 42 DOGE to {PAYEE}.", [paid.raw]),
        "proof.hex": ("A Merkle proof of that block's coinbase transaction and payment.", [paid.txoutproof(0, 4)]),
        "transactions.hex": ("The coinbase transaction and the payment of block.hex.", paid.transactions[::4]),
        "forged.hex": ("A block that pays 1,000,000 DOGE, but lacks the proof of work.", [forged.raw]),
    }
    return {name: "\n".join([f"# {title}", NOTICE, *map(bytes.hex, items), ""]) for name, (title, items) in contents.items()}
