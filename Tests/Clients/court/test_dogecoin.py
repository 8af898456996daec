"""Calls the Dogecoin bridge with forgeries that the commands never send, and runs the sample programs.

It starts a solver and a challenger, and only posts tasks itself. Prints each check that holds, with its gas. Fails
at the first that does not, or if a ranger has found a fault.
"""

import contextlib
import hashlib
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

from court.market import FINISHED, REWARD, Market
from court.networks import court_network
from nodes import expect, fees, rangers, validated
from support import doge_miner as doge
from support.compiler import compile_code
from support.doge_miner import Block
from support.doge_samples import SCRIPT
from support.paths import CONTRACTS, REPOSITORY

CHECKPOINT = doge.digest(b"a block that everybody trusts")
WORK_MIN, CONFIRMATIONS = 16, 3
HEADER_MAX = 16_384
# Enough to post any header. An estimate for each would take longer than its check.
POST_GAS = 1_500_000
# A node's pool takes only so many from one sender.
BATCH = 50
# Inputs and outputs; None is a trap.
SAMPLES = {
    "primes": [((10_000).to_bytes(4, "big"), (1_229).to_bytes(4, "big")), (b"\xff" * 4, None)],
    "queens": [(b"\x08", (92).to_bytes(4, "big")), (b"", None)],
    "sort": [(bytes(n * 77 % 256 for n in range(256)), bytes(range(256))), (bytes(1_025), None)],
    "collatz": [((1_000).to_bytes(4, "big"), (871).to_bytes(4, "big"))],
}


@contextlib.contextmanager
def working(m, role, account):
    """The program in a role. Its last words are shown where something fails."""
    command = m.command(role, "--account", str(account))
    with tempfile.TemporaryFile("w+") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        try:
            yield
            expect(process.poll() is None, f"the {role} has ended with {process.returncode}")
        except Exception:
            log.seek(0)
            lines = log.readlines()
            trouble = [line for line in lines[:-10] if re.search("skipped|postponed|could not", line)]
            print(f"The {role} said:\n", *trouble[-20:], *lines[-10:], file=sys.stderr)
            raise
        finally:
            process.terminate()


def post_all(m, calls):
    """The tasks that the calls post, many in a block."""
    tasks = []
    for first in range(0, len(calls), BATCH):
        terms = {"value": REWARD, "gas": POST_GAS, "chainId": m.id} | fees(m.node)
        numbered = enumerate(calls[first:first + BATCH], m.eth.get_transaction_count(m.owner.address))
        signed = [m.owner.sign_transaction(call.build_transaction(terms | {"nonce": nonce})) for nonce, call in numbered]
        for receipt in map(m.node.receipt, [m.eth.send_raw_transaction(one.raw_transaction) for one in signed]):
            expect(receipt["status"] == 1, f"a task was not posted: {receipt}")
            tasks.append(m.posted(receipt))
    return tasks


def result(m, task):
    # Asking without a pause would take a core from the solver.
    m.node.wait(f"task {task} is finished", lambda: m.task(task).state == FINISHED or time.sleep(0.2))
    return tuple(m.calls.result(task).call())


def gas_of(m, tasks):
    """In words: the medians of their three transactions."""
    medians = []
    for event in ("Posted", "Solved", "Finished"):
        logs = [log for log in m.market.events[event].get_logs(from_block=m.first) if log["args"]["task"] in tasks]
        medians.append(statistics.median_low(m.node.receipt(log["transactionHash"])["gasUsed"] for log in logs))
    return "Gas to post {:,}, to solve {:,}, to finish {:,}.".format(*medians)


def judge_headers(m):
    """Only on request: released manuals document it, and dogecoin/test_commands.py already submits the fixture."""
    if not m.options.headers and not m.options.only:
        return
    records = doge.records(m.options.headers) if m.options.headers else doge.fixture("headers.json.gz")
    if not records:
        expect(not m.options.headers, f"{m.options.headers} has no headers")
        return
    tasks = post_all(m, [m.posting(input=doge.input_of(record)) for record in records])
    for record, task in zip(records, tasks):
        status, output = result(m, task)
        expect(status == 0, f"{record['header']}: trap {status}")
        doge.expect_judged(record, output)
    held = sum(record["valid"] for record in records)
    print(f"{held} headers hold and {len(records) - held} fall, each as it should. {gas_of(m, tasks)}")


def has_rust():
    if not shutil.which("rustc"):
        return False
    question = ["rustc", "--target", "wasm32-unknown-unknown", "--print", "target-libdir"]
    answer = subprocess.run(question, capture_output=True, text=True, check=False)
    return answer.returncode == 0 and pathlib.Path(answer.stdout.strip()).is_dir()


def compile_sample(name):
    """By the very commands of the manual."""
    page = (REPOSITORY / "docs/features/tasks.md").read_text(encoding="utf-8")
    [commands] = [block for block in re.findall(r"```sh\n(.*?)```", page, re.DOTALL) if block.endswith(f"-o {name}.wasm\n")]
    with tempfile.TemporaryDirectory() as folder:
        shutil.copytree(REPOSITORY / "samples/court", folder, dirs_exist_ok=True)
        subprocess.run(["sh", "-ec", commands], cwd=folder, check=True)
        return pathlib.Path(folder, f"{name}.wasm").read_bytes()


def run_samples(m):
    names = list(SAMPLES)
    if not has_rust():
        names.remove("sort")
        print("*** THE SAMPLE IN RUST WAS NOT TRIED: no rustc with the target wasm32-unknown-unknown. ***")
    programs = {name: m.install(compile_sample(name)) for name in names}
    cases = [(name, *case) for name in names for case in SAMPLES[name]]
    tasks = post_all(m, [m.posting(program=programs[name], input=data) for name, data, _ in cases])
    for (name, _, wanted), task in zip(cases, tasks):
        status, output = result(m, task)
        expect((None if status else output) == wanted, f"{name} ends with {status} and {output}; expected {wanted}")
    print(f"The samples {', '.join(names)} compile as the manual says, and end as they should.")


class Bridge:
    """The contract, and a chain of Dogecoin whose second block has payments, true and false."""

    def __init__(self, m):
        self.m = m
        self.code = compile_code((CONTRACTS / "DogeBridge.vy").read_text("utf-8"), output_formats=["abi", "bytecode"])
        self.blueprint = m.blueprint("TwinToken.vy")
        self.calls = self.deploy(patience=10_000).functions
        naming, second = ((0, b"\x6a\x14" + doge.unhex(who.address)) for who in (m.friend, m.stranger))
        outputs = [(42 * 10**8, SCRIPT), (5, b""), naming, second, (9, SCRIPT + b"\0"), (7, SCRIPT)]
        self.payment = doge.transaction([bytes(107), bytes(300)], outputs)
        self.late, self.forged = (doge.transaction([b""], [(amount, SCRIPT), naming]) for amount in (1, 10**18))
        # In a real block these 64 bytes would take much grinding to be a transaction.
        self.carrier = bytes(32) + doge.digest(self.forged)
        self.useless = {
            "pays the bridge nothing": doge.transaction([SCRIPT], [(5, b"\x51"), naming]),
            "names no receiver": doge.transaction([b""], [(5, SCRIPT)]), "malformed": self.late + b"\0"}
        self.chain = [Block(CHECKPOINT)]
        self.paid = self.grow([self.payment, self.carrier, *self.useless.values(), self.late])

    def deploy(self, patience):
        m = self.m
        terms = (m.market.address, m.program, m.deposit, m.options.window, patience)
        call = m.eth.contract(**self.code).constructor(terms, self.blueprint, SCRIPT, CHECKPOINT, WORK_MIN, CONFIRMATIONS)
        return m.eth.contract(address=m.send(m.deployer, call)["contractAddress"], abi=self.code["abi"])

    def grow(self, transactions=(), **how):
        self.chain.append(Block(self.chain[-1].hash, transactions, **how))
        return self.chain[-1]

    def judge(self, blocks):
        tasks = post_all(self.m, [self.calls.submit(block.header) for block in blocks])
        for block, task in zip(blocks, tasks):
            block.task = task
            result(self.m, task)

    def link(self, blocks):
        """Solvers finish tasks in any order."""
        for block in blocks:
            if self.calls.blocks(block.hash).call()[0] == 0:
                self.m.send(self.m.stranger, self.calls.link(block.task))

    def refuse(self, words, call):
        self.m.refuse(words, call, self.m.stranger)

    def expect_confirmations(self, blocks, wanted):
        found = [self.calls.confirmations(block.hash).call() for block in blocks]
        expect(found == list(wanted), f"the confirmations are {found}, not {wanted}")


def refund(m, b):
    # Without patience, the deadline has passed before a solver sees the task.
    hasty = b.deploy(patience=0)
    task, other = post_all(m, [hasty.functions.submit(b.paid.header)] * 2)
    m.node.reach(m.eth.block_number + 1)
    m.expect_gain(hasty, REWARD, m.calls.cancel(task))
    m.refuse("not cancelled", hasty.functions.refund(other, m.owner.address), m.owner)
    call, before = hasty.functions.refund(task, m.friend.address), m.eth.get_balance(m.friend.address)
    b.refuse("yours", call)
    m.send(m.owner, call)
    expect(m.eth.get_balance(m.friend.address) == before + REWARD, "the reward has not come back")
    m.refuse("yours", call, m.owner)
    b.refuse("not the bridge's", b.calls.link(task))
    print("The reward for a header that nobody has checked goes back once, as its sponsor says.")


def merge_at_length(header):
    """With the longest auxpow that the bridge takes."""
    filler = bytes(HEADER_MAX - len(doge.merge(header)) - 2)
    return doge.merge(header, lambda commitment: filler + doge.MARK + commitment)


def link_headers(m, b):
    b.grow(seal=merge_at_length, version=doge.MERGED)
    for _ in range(6):
        b.grow()
    wrong = {
        "does not hold": Block(CHECKPOINT, seal=lambda header: doge.mine(header, meets=False)),
        "too little work": Block(CHECKPOINT, bits=doge.TRIVIAL), "previous block is unknown": b.chain[4]}
    b.judge([*b.chain[:3], *b.chain[5:], *wrong.values()])
    b.link(b.chain[1:3])
    for words, block in (wrong | {"linked already": b.paid}).items():
        b.refuse(words, b.calls.link(block.task))
    b.refuse("only the market", b.calls.onResult(b.paid.task, *result(m, b.paid.task)))
    b.expect_confirmations([*b.chain[:3], *wrong.values()], [3, 2, 1, 0, 0, 0])
    print(f"The bridge links only headers that hold, have its work and follow one that it knows. {gas_of(m, [b.chain[0].task])}")


def mint(m, b):
    call = b.calls.mint(**b.paid.proof(b.payment))
    b.refuse("too few confirmations", call)
    b.judge(b.chain[3:4])
    gas = m.send(m.stranger, call)["gasUsed"]
    abi = compile_code((CONTRACTS / "TwinToken.vy").read_text("utf-8"), output_formats=["abi"])["abi"]
    token = m.eth.contract(address=b.calls.token().call(), abi=abi).functions
    found = token.balanceOf(m.friend.address).call(), token.totalSupply().call()
    expect(found == (42 * 10**8 + 7,) * 2, f"balance and supply are {found}")
    b.refuse("minted already", call)
    # The contract ignores the bits of an index above the tree's depth, so a payment has many proofs.
    b.refuse("minted already", b.calls.mint(**b.paid.proof(b.payment) | {"index": 2**20 + 1}))
    b.refuse("only the bridge", token.mint(m.stranger.address, 1))
    print(f"A confirmed payment mints once, for whom it names. Gas {gas:,}.")


def resist_forgers(_, b):
    for words, transaction in b.useless.items():
        b.refuse(words, b.calls.mint(**b.paid.proof(transaction)))
    true = b.paid.proof(b.carrier)
    below = {"payment": b.forged, "index": 2 * true["index"] + 1, "branch": [b.carrier[:32], *true["branch"]]}
    node = b"".join(map(doge.digest, b.paid.transactions[:2]))
    above = {"payment": node, "index": 0, "coinbaseHashedOnce": hashlib.sha256(node).digest()}
    for words, change in [
        ("transaction is not in the block", {"payment": b.forged}), ("not as deep", below),
        ("coinbase is not in the block", below | {"coinbaseBranch": below["branch"]}),
        ("inner node", above | dict.fromkeys(["branch", "coinbaseBranch"], true["coinbaseBranch"][1:])),
    ]:
        b.refuse(words, b.calls.mint(**true | change))
    print("Nothing is minted for what is no payment, is not in the block, or stands above or below its transactions.")


def change_chains(_, b):
    b.link(b.chain)
    b.expect_confirmations(b.chain, range(9, 0, -1))
    call = b.calls.mint(**b.paid.proof(b.late))
    call.call()
    rival, weak = Block(b.chain[0].hash, bits=doge.HARD), b.grow()
    b.judge([rival, weak])
    b.expect_confirmations([rival, *b.chain], [1, 2] + [0] * 9)
    b.refuse("too few confirmations", call)
    print("A shorter chain with more work wins, and payments of the other no longer count.")


def cross_bridge(m):
    bridge = Bridge(m)
    for check in (refund, link_headers, mint, resist_forgers, change_chains):
        check(m, bridge)


PARTS = {"headers": judge_headers, "bridge": cross_bridge, "samples": run_samples}


def run(m):
    before = m.court.functions.count().call()
    # The first four accounts send this script's own transactions.
    with working(m, "solver", 4), working(m, "challenger", 5):
        for name in [m.options.only] if m.options.only else PARTS:
            PARTS[name](m)
    moves, finished = m.court.functions.count().call() - before, len(m.told("Finished", m.market))
    expect(moves == finished, f"{finished} honest results have taken {moves} moves")
    validated(rangers(m.nodes, m.network), m.eth.block_number)
    print("The challenger has doubted no result, and rangers have found no fault.")


def test_dogecoin(option):
    with court_network(option) as options:
        run(Market(options))
