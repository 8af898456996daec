"""Uses `task`, `solver` and `challenger` as a person would, kills them in the middle of games, and watches on the page.

The network needs four validators, short blocks, no tasks yet, and `"rangersChallenge": false`. It is taken back once,
and its first node is killed and started again. Beside it run the demos and some small networks. A picture goes to
.build/page.
"""

import contextlib
import json
import re
import signal
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import rlp
from eth_account import Account
from eth_utils import keccak

from court.demos import interrupt_demos, step_through_truebit
from court.networks import court_network
from nodes import Difference, Node, catch_up, expect
from support.court_programs import ECHO, ENDLESS, TRAP, compiled
from support.dashboard import PICTURES, Dashboard
from support.web3_helpers import send

DOGECOIN = compiled("dogecoin.json")
WINDOW = 8
FALLEN = 3
WITHOUT_CHECKPOINTS = ("--checkpoint-interval", 10**9)


class Place:
    """The program at one network."""

    def __init__(self, program, folder, scratch):
        self.program, self.folder, self.scratch = program, folder, scratch
        self.header = (scratch / "dogecoin.wasm", "--input", DOGECOIN["header"])

    def connect(self):
        network = json.loads((self.folder / "network.json").read_text(encoding="utf-8"))
        self.nodes = [Node(node["rpcUrl"]) for node in network["nodes"]]
        self.node = self.nodes[-1]
        self.accounts = [Account.from_key(account["privateKey"]) for account in network["accounts"]]
        return self

    def court(self):
        found = next(contract for contract in self.node.ask("council_contracts") if contract["name"] == "Court")
        return self.node.eth.contract(address=found["address"], abi=found["abi"])

    def alone(self, *words, code=0, says=""):
        done = subprocess.run([self.program, *map(str, words)], capture_output=True, text=True, check=False)
        said = done.stdout + done.stderr
        expect(done.returncode == code and says in said, f"{words}: expected {code} and {says!r}, found {done.returncode}: {said}")
        return done.stdout

    def run(self, *words, **expected):
        return self.alone(*words, "--dir", self.folder, **expected)

    def post(self, *terms, window=WINDOW):
        return json.loads(self.run("task", "post", *self.header, "--challenge-period", window, "--json", *terms))

    def task(self, number):
        return next(task for task in json.loads(self.run("task", "list", "--json")) if task["task"] == number)

    def stop_clock(self):
        """Blocks continue, but no challenge period ends, because a period also counts seconds."""
        self.node.ask("anvil_setBlockTimestampInterval", 0)

    def resume_clock(self):
        self.node.ask("anvil_removeBlockTimestampInterval")

    def hear(self, log, pattern):
        try:
            return self.node.wait(pattern, lambda: re.search(pattern, log.read_text(encoding="utf-8")))
        except Difference as difference:
            raise Difference(f"{difference}; it said:\n{log.read_text(encoding='utf-8')[-3000:]}") from None

    @contextlib.contextmanager
    def party(self, *words):
        """Gives what waits for a line of it. In the end it is killed without warning."""
        command = [self.program, *map(str, words), "--dir", self.folder]
        with tempfile.NamedTemporaryFile() as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
            try:
                yield lambda pattern: self.hear(Path(log.name), pattern)
                expect(process.poll() is None, f"{words} has ended with {process.returncode}")
            finally:
                process.kill()

    @contextlib.contextmanager
    def beside(self, name, **settings):
        other, manifest = Place(self.program, self.scratch / name, self.scratch), self.scratch / f"{name}.json"
        manifest.write_text(json.dumps({"council": 1} | settings), encoding="utf-8")
        other.run("up", "--manifest", manifest, "--base-port", 0)
        try:
            yield other.connect()
        finally:
            other.run("reset")


def refuse_clearly(place):
    """Commands say what is wrong, and exit as the manual has it."""
    module, trap = place.header[0], place.scratch / "trap.wasm"
    place.alone("task", "run", trap, code=1, says="unreachable")
    place.alone("task", "run", *place.header, "--max-steps", 1000, code=1, says="within 1,000 steps")
    place.alone("task", "run", __file__, code=2, says="is not a valid program")
    place.alone("task", "run", module, "--input", "0xz", code=64, says="--input")
    place.run("challenger", "--bisect", 1, code=64, says="expected 2 to 64")
    with place.beside("lawless", court=False, rangers=0) as lawless:
        lawless.run("solver", code=1, says="has no court")
        lawless.run("task", "post", module, code=2, says="has no court")


def rangers_challenge(place):
    """A ranger refutes a lie, and the giver gets the true result, also where blocks take no time."""
    file = place.scratch / "header"
    file.write_bytes(bytes.fromhex(DOGECOIN["header"][2:]))
    truth = json.loads(place.alone("task", "run", place.header[0], "--input-file", file, "--json"))["output"]
    with place.beside("watched", rangers=1, rangersChallenge=True, blockTime="0s", emptyBlockPeriod="250ms") as watched:
        with watched.party("solver", "--cheat", 1) as liar:
            watched.post()
            watched.hear(watched.folder / "rn1/log", "refuted claim 1 by replaying steps 1 to ")
            liar("skipped task 1: this account has already submitted a false result")
        with watched.party("solver") as solver:
            second = watched.post("--wait", "60s")
            solver("collected the reward of 1 KLAY for task 1")
            expect(watched.task(1)["output"] == second["output"] == truth, f"expected {truth}, found {second}")
            # The solver ignores an expired task, so the deadline must not pass before it has run the program.
            watched.node.ask("evm_setAutomine", True)
            post = ("task", "post", *place.header, "--challenge-period", 2, "--deadline", 12, "--wait", "60s")
            with ThreadPoolExecutor() as pool:
                refund = pool.submit(watched.run, *post, code=1, says="1 KLAY was refunded")
                solver("skipped task 3: defending a claim needs a challenge period of")
                watched.node.ask("anvil_mine", 12)
                refund.result()
        watched.run("task", "post", *place.header, "--deposit", "0.5", code=2, says="expected at least 1 KLAY")
        watched.run("task", "post", *place.header, "--account", 50, code=2, says="cannot offer a reward of 1 KLAY")
        watched.run("task", "close", 9, code=1, says="there is no task 9")


def rangers_step_in(place):
    """By default, a ranger refutes a false claim that nobody challenges, also if it was added later or rolled back."""
    with place.beside("unwatched", rangers=0, blockTime="250ms") as unwatched:
        unwatched.run("add", "ranger")
        node, post = unwatched.node, ("task", "post", place.scratch / "echo.wasm", "--input-text", "hi", "--challenge-period", WINDOW)

        def has_fallen():
            return unwatched.court().functions.verdict(1).call() == FALLEN

        unwatched.stop_clock()
        with unwatched.party("solver", "--cheat") as liar:
            unwatched.run(*post)
            liar("submitted a false result for task 1")
        snapshot = node.ask("evm_snapshot")
        # A ranger leaves the first half of the challenge period to other challengers.
        halfway = node.eth.get_block("latest")["timestamp"] + WINDOW // 2
        node.ask("evm_mine", halfway)
        node.wait("the refutation", has_fallen)
        unwatched.hear(unwatched.folder / "rn1/log", "refuted claim 1 ")
        node.ask("evm_revert", snapshot)
        node.ask("evm_mine", halfway)
        node.wait("the refutation after the rollback", has_fallen)


def rangers_outrun_cheat_codes(place):
    """No jump of blocks or time carries a false claim past a ranger. If it is too late all the same, the ranger reports that."""
    with place.beside("jumping", rangers=1) as jumping:
        node = jumping.node = jumping.nodes[0]
        calls, owner = jumping.court().functions, jumping.accounts[5].address
        node.ask("evm_setAutomine", True)
        program = calls.deploy(1, ECHO).call()
        node.receipt(calls.deploy(1, ECHO).transact({"from": owner}))

        def claim():
            return calls.claim(program, b"hi", 5, 0, b"no", [], WINDOW, owner).transact({"from": owner, "value": 10**18})

        def expect_refuted(number):
            expect(calls.verdict(number).call() == FALLEN, f"claim {number} was not refuted")

        # The court's first claim is still pending when the jump begins.
        node.ask("evm_setAutomine", False)
        claim()
        node.ask("anvil_mine", 2 * WINDOW, 10)
        expect_refuted(1)

        # Only the seconds of the challenge period are left for a jump to skip.
        jumping.stop_clock()
        claim()
        node.ask("anvil_mine", 2 * WINDOW, 0)
        node.ask("evm_mine", node.eth.get_block("latest")["timestamp"] + 100)
        expect_refuted(2)

        # A request for 1,000 derived blocks, 10 s apart, reaches the proposer after the block of a claim.
        claim()
        node.ask("evm_mine")
        number, start = calls.count().call(), node.eth.block_number
        node.ask("testnet_repeatCheatCodes", ["0x" + rlp.encode([14, [10], 1_000]).hex()])
        node.wait("the block of the request", lambda: node.eth.block_number > start)
        expect(node.eth.block_number == start + 1, "a run has followed a claim")
        node.ask("anvil_mine", 2 * WINDOW, 10)
        expect_refuted(number)

        # The blocks of the challenge period pass before mining becomes manual.
        node.ask("evm_setAutomine", True)
        node.ask("anvil_setBlockTimestampInterval", 0)
        node.receipt(claim())
        number = calls.count().call()
        for _ in range(2 * WINDOW):
            node.receipt(node.eth.send_transaction({"from": owner, "to": owner}))
        node.ask("evm_setAutomine", False)
        node.ask("evm_mine", node.eth.get_block("latest")["timestamp"] + 100)
        node.ask("anvil_mine", 2 * WINDOW, 10)
        expect_refuted(number)

        # The claim arrives while the blocks are being mined.
        start = node.eth.block_number
        number = calls.count().call() + 1
        with ThreadPoolExecutor() as pool:
            mining = pool.submit(Node(node.url).ask, "anvil_mine", 60, 10)
            node.wait("the second block of the call", lambda: node.eth.block_number > start + 1)
            claim()
            mining.result()
        expect(node.eth.block_number == start + 60, "the call has mined another number of blocks")
        node.ask("anvil_mine", 2 * WINDOW, 10)
        expect_refuted(number)

        jumping.run("stop", "rn1")
        claim()
        node.ask("anvil_mine", 2 * WINDOW, 10)
        jumping.run("start", "rn1")
        node.wait("the finding", lambda: "task.falseResult" in jumping.run("status", "--json"))


def move_once(place):
    """A challenger that is killed while its challenge waits for a block does not make it again."""
    with place.beside("halted", rangers=0, blockTime="250ms") as halted:
        node, account = halted.node, halted.accounts[2].address
        with halted.party("solver", "--cheat") as liar:
            halted.post(*WITHOUT_CHECKPOINTS, window=100)
            liar("submitted a false result for task 1")
        node.ask("evm_setAutomine", False)
        for _ in range(2):
            with halted.party("challenger") as challenger:
                challenger("checked claim 1: the result is wrong")
                node.wait("a challenge", lambda: node.eth.get_transaction_count(account, "pending"))
                time.sleep(0.5)  # A second one would follow the finding at once.
        counts = [node.eth.get_transaction_count(account, block) for block in ("latest", "pending")]
        expect(counts == [0, 1], f"expected one challenge that waits, found the nonces {counts}")


def see_through_decoys(place):
    """Claims about endless runs keep a challenger from no short lie; a chain that is at fault gives no result."""
    with place.beside("decoyed", rangers=1, rangersChallenge=False, blockTime="250ms") as decoyed:
        calls, owner = decoyed.court().functions, decoyed.accounts[5].address
        program = calls.deploy(1, ENDLESS).call()
        decoyed.node.receipt(calls.deploy(1, ENDLESS).transact({"from": owner}))
        decoy = calls.claim(program, b"", 2**40, 0, b"", [], 100, owner)
        sent = [decoy.transact({"from": owner, "value": 10**18}) for _ in range(12)]
        decoyed.node.receipt(sent[-1])
        with decoyed.party("solver", "--cheat") as liar:
            decoyed.post(window=200)
            liar("submitted a false result for task 1")
        with decoyed.party("challenger", "--max-steps", 2**39) as challenger:
            challenger("refuted claim 13 ")
        decoyed.run("inject", "wrong-state-root", "--wait", "30s")
        decoyed.run("task", "post", *place.header, code=2, says="has sealed an invalid block")


def show_text(place):
    """Input and results can be text, hex stays the default, and no control character reaches the terminal."""
    echo = place.scratch / "echo.wasm"
    for options, line in ((["--text"], '"héllo\\u{1b}[2J\\n"'), ([], "0x" + "héllo\x1b[2J\n".encode().hex())):
        printed = place.alone("task", "run", echo, "--input-text", "héllo\x1b[2J\n", *options)
        expect(printed.splitlines()[0] == line, f"expected {line}, found {printed!r}")
    place.alone("task", "run", echo, "--input-text", "a", "--input", "0x61", code=64, says="--input and --input-text")


def solve_with_one_command(place):
    """`task post --solve` gets a result on its own, leaves other tasks alone, and leaves no deposit in the court."""
    with place.beside("alone", rangers=0, blockTime="250ms", emptyBlockPeriod="250ms") as alone:
        post = ("task", "post", place.scratch / "echo.wasm", "--input-text", "hi\a", "--challenge-period", 4)
        court = alone.court()
        alone.run(*post)
        printed = alone.run(*post, "--solve", "--text", "--account", 6, says="challenger: checked claim 1: the result is correct")
        expect(printed.splitlines()[-1] == 'task 2 is finished: "hi\\u{7}"', printed)
        expect(alone.task(2)["solver"] != alone.task(2)["giver"], "the task owner's account solved the task")
        expect(alone.task(1)["state"] == "waiting", "the solver took another task")
        alone.run("task", "list", "--text", says='"hi\\u{7}"')
        task = json.loads(alone.run(*post, "--solve", "--json", says="solver: collected the reward of 1 KLAY for task 3"))
        expect(task["output"] == "0x686907" and alone.node.eth.get_balance(court.address) == 0, f"a deposit remains: {task}")
        alone.run(*post, "--solve", "--deposit", "9,000", code=2, says="cannot start a solver and a challenger")
        alone.run(*post, "--solve", "--max-steps", 1, code=2, says="the solver skipped the task")
        command = [str(word) for word in (place.program, *post, "--solve", "--dir", alone.folder)]
        alone.stop_clock()
        with tempfile.NamedTemporaryFile() as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
            try:
                alone.hear(Path(log.name), "submitted a result for task 5")
            finally:
                process.send_signal(signal.SIGINT)
            alone.hear(Path(log.name), "task close 5")
        expect(process.returncode == 130, f"Ctrl-C: expected exit code 130, found {process.returncode}")
        alone.resume_clock()
        alone.node.wait("the end of the challenge period", lambda: alone.task(5)["state"] == "upheld")
        alone.run("task", "close", 5, says="is finished: 0x686907")
        expect(alone.node.eth.get_balance(court.address) == 0, "a deposit remains after `task close`")


def watch_a_game(place):
    """Liar and challenger are killed in their game and go on; the page shows it narrow down to the step of the lie."""
    with Dashboard() as page:
        page.open(f"{place.node.url}/#/court")
        page.find("#tasks a[href='#/controls']")
        expect(not page.count("#tasks table"), "tasks are shown, and there are none")
        address = place.run("task", "market").strip().lower()
        expect(address in page.source("task-market.js"), f"task-market.js must name the market, which is at {address} now")
        place.post(*WITHOUT_CHECKPOINTS)
        place.stop_clock()
        with place.party("solver", "--cheat", 777), place.party("challenger", "--bisect", 16) as challenger:
            challenger("challenged report")
        with place.party("solver", "--cheat", 777), place.party("challenger", "--bisect", 16) as challenger:
            page.find(".dispute .replayed")
            place.resume_clock()
            challenger("finalized challenge ")
        page.find(".dispute[data-verdict=refuted]")
        page.find(".dispute .replayed[data-first='777'][data-steps='1']")
        widths = [float(width) for width in page.attributes(".dispute rect", "width")]
        expect(len(widths) > 5 and widths == sorted(set(widths), reverse=True), f"the bars do not narrow: {widths}")
        for account in place.accounts[2:4]:
            page.find(f".dispute a[href='#/address/{account.address.lower()}']")
        page.picture(PICTURES / "tasks.png")
        page.expect_clean_console()


def defend_the_truth(place):
    """A solver that was killed in a game defends its claim, a challenger steps in for it, and it is paid."""
    court = place.court()
    deposit, before = int(place.task(1)["deposit"]), place.node.eth.get_balance(place.accounts[1].address)

    def slander(move):
        catch_up(place.nodes)
        *_, program, _, steps, _, states = court.functions.move(move).call()[0]
        statement = keccak(program + (steps // (len(states) - 1)).to_bytes(32, "big") + states[0] + states[1])
        call = {"to": court.address, "value": deposit, "data": court.encode_abi("challenge", [move, 0, statement, 64])}
        expect(send(place.node, place.accounts[5], call)["status"] == 1, f"move {move} cannot be challenged")

    place.stop_clock()
    with place.party("solver") as solver:
        solver("submitted a result for task 1")
        claim = place.task(1)["claim"]
        slander(claim)
        solver(f"answered challenge {claim + 1} ")
    for number, role in enumerate(("solver", "challenger"), claim + 3):
        slander(claim + 2)
        with place.party(role) as defender:
            defender(f"defeated challenge {number} ")
    place.resume_clock()
    with place.party("solver") as solver:
        solver("collected the reward of 1 KLAY for task 1")
    catch_up(place.nodes)
    won = place.node.eth.get_balance(place.accounts[1].address) - before
    expect(deposit < won < deposit + 10**18, f"expected the reward and two half deposits less gas, found {won}")


def outlast_accidents(place):
    """A solver waits for money; both parties outlast their node, and a chain that gives a claim's number to another."""
    poor, key = Account.create(), place.scratch / "key"
    key.write_text(poor.key.to_0x_hex(), encoding="utf-8")
    key.chmod(0o600)
    snapshot = place.node.ask("evm_snapshot")
    with place.party("challenger") as challenger:
        with place.party("solver", "--key", key) as solver:
            place.post(window=100)
            solver("postponed task 2")
            place.run("fund", poor.address, 100)
            solver("submitted a result for task 2")
        claim = place.task(2)["claim"]
        challenger(f"checked claim {claim}: the result is correct")
        place.node.ask("evm_revert", snapshot)
        challenger("was rolled back")
        with place.party("solver", "--cheat") as liar:
            liar("watching tasks")
            place.run("kill", "cn1")
            place.post(window=100)
            challenger(f"refuted claim {claim} ")
        place.run("start", "cn1")


def in_turn(place, *laws):
    for law in laws:
        law(place)
        print(law.__doc__, flush=True)


def run_lanes(options):
    with tempfile.TemporaryDirectory() as scratch, ThreadPoolExecutor() as pool:
        place = Place(options.program, options.network.parent, Path(scratch)).connect()
        place.header[0].write_bytes(bytes.fromhex(DOGECOIN["module"][2:]))
        (place.scratch / "trap.wasm").write_bytes(TRAP)
        (place.scratch / "echo.wasm").write_bytes(ECHO)
        # Side by side, since most of the time goes into waiting for windows.
        lanes = (
            [watch_a_game, defend_the_truth, outlast_accidents, rangers_outrun_cheat_codes],
            [refuse_clearly, show_text, rangers_challenge, see_through_decoys, solve_with_one_command],
            [step_through_truebit, move_once, rangers_step_in, interrupt_demos])
        differences = []
        for lane in [pool.submit(in_turn, place, *laws) for laws in lanes]:
            try:
                lane.result()
            except Difference as difference:
                differences.append(str(difference))
    expect(not differences, "\n".join(differences))


def test_tasks(option):
    with court_network(option) as options:
        run_lanes(options)
