"""Uses the `dogecoin` commands and their demo. court/test_dogecoin.py calls the contract with what the commands never send."""

import gzip
import json
import signal
import subprocess
import unittest

from support import doge_miner as doge
from support import doge_samples
from support.compiler import build_script
from support.constants import KLAY
from support.doge_miner import Block
from support.doge_samples import PAYEE, RECIPIENT, SCRIPT, payment
from support.network import Network
from support.program import program_path

USAGE = 64
CHALLENGE_PERIOD = 6


def forge(previous, transactions=()):
    return Block(previous, transactions, lambda header: doge.mine(header, meets=False))


def lines(*items):
    return "".join(item.hex() + "\n" for item in items)


def run(*words, content=b""):
    data = content.encode() if isinstance(content, str) else content
    done = subprocess.run([program_path(), *words], input=data, capture_output=True, check=False)
    return done.returncode, done.stdout.decode(), done.stderr.decode()


class Files(unittest.TestCase):
    block = Block(bytes(32), [payment(1), payment(2)], doge.merge, version=doge.MERGED)

    def verify(self, content, code=0):
        found, output, errors = run("dogecoin", "verify", "-", "--json", content=content)
        self.assertEqual(found, code, errors)
        return json.loads(output)["headers"] if output else errors

    def test_the_embedded_files_match_their_sources(self):
        self.assertEqual({path.name: path.read_text("utf-8") for path in doge_samples.FOLDER.iterdir()}, doge_samples.files())
        build = build_script()
        self.assertTrue(doge.records(build["DOGECOIN_BRIDGE"]) == build["dogecoin_bridge"](), "run samples/court/build.py dogecoin")

    def test_every_form_gives_the_same_header(self):
        for block in (self.block, Block(bytes(32)), Block(bytes(32), version=1)):
            text = block.header.hex()
            for content in (
                text, f"\ufeff# note\r\n\r\n 0X{text.upper()} \r\n", text.encode("utf-16"), gzip.compress(text.encode()), block.raw,
                block.header, block.raw.hex(), block.txoutproof(0).hex(), json.dumps([text]), json.dumps({"result": text}),
                json.dumps([{"header": "0x" + text[:160], "auxpow": text[160:] or None, "valid": True}]),
            ):
                self.assertEqual([(one["hash"], one["work"]) for one in self.verify(content)], [(block.hash.hex(), "16")])

    def test_an_auxpow_may_have_witnesses(self):
        self.verify(doge.merge(doge.header(doge.MERGED), write=lambda raw: raw[:4] + b"\0\1" + raw[4:-4] + b"\1\1w" + raw[-4:]))

    def test_a_damaged_file_is_an_error_and_not_a_verdict(self):
        header, raw = self.block.header, self.block.raw
        repeated = b"".join([header, b"\4", *self.block.transactions, payment(2)])
        for content, cause in (
            ("", "empty"), ("[]", "empty"), (lines(header) + "xy", "line 2"), (header[:-1], "cut off"), (raw[:-1], "cut off"),
            (header + b"\xff" * 9, "cut off"), (raw + b"\0", "too many"), (raw[:-1] + b"\1", "Merkle root"), (repeated, "repeats"),
            ('{"hash": "00"}', "getblockheader"), (json.dumps([{"header": "00" * 16_385}]), "16,384"),
        ):
            self.assertIn(cause, self.verify(content, 2))

    def test_an_unexpected_verdict_fails(self):
        self.assertEqual([one["verdict"] for one in self.verify(lines(self.block.header[:80], forge(bytes(32)).raw), 1)], [2, 8])
        self.verify(json.dumps([{"header": self.block.header.hex(), "valid": False}]), 1)

    def test_a_mistyped_payee_is_refused(self):
        for payee, cause in ((PAYEE[:-1] + "2", "checksum"), (RECIPIENT, "EVM"), ("1" * 21 + "4oLvT2", "another coin"), ("", "1 to")):
            code, _, errors = run("dogecoin", "deploy", "--checkpoint", "file", "--payee", payee)
            self.assertEqual((code, cause in errors), (USAGE, True), errors)


class WithBridge(unittest.TestCase):
    """Each test starts without a bridge, after a rollback."""

    validators, rangers = 1, 0
    checkpoint = Block(bytes(32))

    @classmethod
    def setUpClass(cls):
        cls.network = cls.enterClassContext(Network(validators=cls.validators, rangers=cls.rangers))
        cls.rpc = cls.network.clients[0]

    def setUp(self):
        self.addCleanup(self.rpc, "evm_revert", self.rpc("evm_snapshot"))

    def file(self, text, name="input"):
        (self.network.directory / name).write_text(text, encoding="utf-8")
        return name

    def command(self, *words, code=0):
        return self.network.json("dogecoin", *words, code=code)

    def error(self, *words, code=1):
        process = self.network.start("dogecoin", *words)
        errors = process.communicate()[1]
        self.assertEqual(process.returncode, code, errors)
        return errors

    def deploy(self, *options):
        return self.command(
            "deploy", "--checkpoint", self.file(lines(self.checkpoint.header)), "--payee", PAYEE, "--confirmations", 2,
            "--challenge-period", CHALLENGE_PERIOD, *options)

    def submit(self, headers, states, *options):
        code = 1 if set(states.split()) - {"accepted", "pending"} else 2 if "pending" in states else 0
        results = self.command("submit", self.file(lines(*headers)), *options, code=code)["headers"]
        self.assertEqual([result["state"] for result in results], states.split(), results)
        return results

    def mint(self, text, *options, code=0):
        return [one["reason"] or one["state"] for one in self.command("mint", self.file(text), *options, code=code)["payments"]]

    def sent(self):
        return self.rpc("eth_getTransactionCount", self.rpc("eth_accounts")[0], "latest")

    def balance(self, address):
        return int(self.rpc("eth_getBalance", address, "latest"), 16)


class Payments(WithBridge):
    def test_a_confirmed_payment_mints_once_from_any_kind_of_proof(self):
        self.deploy("--min-work", 16)
        nameless = doge.transaction([b""], [(5, SCRIPT)])
        paid = Block(self.checkpoint.hash, [nameless, *(payment(2**power) for power in range(9))], doge.merge, version=doge.MERGED)
        ids = [doge.digest(one)[::-1].hex() for one in paid.transactions]
        second = Block(paid.hash, [payment(1_000)])
        self.assertIn("not accepted", self.mint(second.raw.hex(), code=1)[0])
        # A copy without its auxpow has the same hash, and must not keep the original out.
        self.submit([second.raw, paid.header[:80], Block(paid.hash, bits=doge.TRIVIAL).raw], "orphaned rejected rejected")
        self.assertEqual(self.submit([self.checkpoint.raw, paid.raw, paid.header], "accepted accepted")[1]["task"], 3)
        self.assertIn("1 of 2 confirmations", self.mint(second.raw.hex(), code=1)[0])

        def given(*indices):
            return "--tx-file", self.file(lines(*(paid.transactions[index] for index in indices)), "transactions")

        self.assertIn("gettxoutproof", self.error("mint", self.file(paid.txoutproof(10).hex()), *given(0, 10)))
        self.assertIn(ids[0], self.error("mint", self.file(paid.txoutproof(0, 10).hex()), *given(10)))
        self.assertIn(ids[5], self.error("mint", "input", *given(0, 5, 10)))
        self.assertEqual(self.mint(paid.txoutproof(0, 10).hex(), *given(0, 10)), ["minted"])
        self.assertIn("Merkle root", self.mint(json.dumps({"hash": paid.hash.hex(), "tx": ids[:-1]}), *given(0, 9), code=1)[0])
        self.assertEqual(self.mint(json.dumps({"hash": paid.hash.hex(), "tx": ids}), *given(0, 9)), ["minted"])
        self.assertEqual(self.mint(paid.raw.hex(), "--txid", ids[8]), ["minted"])
        refusal, *states = self.mint(paid.raw.hex(), code=1)
        self.assertIn("OP_RETURN", refusal)
        self.assertEqual(states, ["minted"] * 6 + ["alreadyMinted"] * 3)
        self.assertEqual(self.mint(self.checkpoint.raw.hex(), code=1), [])

        rival = Block(self.checkpoint.hash, [payment(1)], bits=doge.HARD)
        self.submit([rival.raw, Block(rival.hash).raw], "accepted accepted")
        self.assertIn("most work", self.mint(second.raw.hex(), code=1)[0])
        self.assertEqual(self.mint(rival.raw.hex()), ["alreadyMinted"])
        status = self.command("status", "--balance-of", RECIPIENT, "--rpc-url", self.network.url)
        self.assertEqual((status["supply"], status["balance"], status["headers"]), ("511", "511", 2))

    def test_simultaneous_commands_mint_each_payment_once_and_both_succeed(self):
        self.deploy("--confirmations", 1)
        paid = Block(self.checkpoint.hash, [payment(2**power) for power in range(4)])
        self.submit([paid.raw], "accepted")
        rival = self.network.start("dogecoin", "mint", self.file(paid.raw.hex(), "block"), "--account", 2, "--json")
        own = self.mint(paid.raw.hex())
        output, errors = rival.communicate()
        self.assertEqual(rival.returncode, 0, errors)
        states = own + [one["state"] for one in json.loads(output)["payments"]]
        self.assertEqual((states.count("minted"), self.command("status")["supply"]), (4, "15"))

    def test_the_options_alone_decide_the_address(self):
        snapshot, first = self.rpc("evm_snapshot"), self.deploy()
        sent = self.sent()
        self.assertEqual((self.deploy("--payee", SCRIPT.hex()), self.sent()), (first | {"created": False}, sent))
        self.rpc("evm_revert", snapshot)
        self.assertIn("dogecoin deploy", self.error("status"))
        self.assertEqual(self.deploy("--account", 3), first)
        other = self.deploy("--confirmations", 9)["address"]
        self.assertIn(other, self.error("status"))
        self.assertEqual(self.command("status", "--bridge", other)["confirmations"], 9)
        self.assertIn("another contract", self.error("status", "--bridge", first["token"]))

    def test_a_rise_in_fees_does_not_stop_the_bridge(self):
        self.deploy("--deposit", 2)
        self.rpc("anvil_setNextBlockBaseFeePerGas", hex(200 * 10**9))
        self.rpc("evm_mine")
        self.submit([Block(self.checkpoint.hash).raw], "accepted")


class Rewards(WithBridge):
    def test_an_interrupted_submission_resumes_its_tasks(self):
        self.deploy()
        headers = [Block(self.checkpoint.hash).raw, forge(self.checkpoint.hash).raw]
        with self.network.start("dogecoin", "submit", self.file(lines(*headers)), "--verbose") as process:
            next(line for line in process.stderr if "has claim" in line)
            process.send_signal(signal.SIGINT)
            process.communicate()
        self.assertEqual(process.returncode, 130)
        results, sent = self.submit(headers, "accepted rejected"), self.sent()
        self.assertEqual([result["task"] for result in results], [1, 2])
        self.assertEqual((self.submit(headers, "accepted rejected"), self.sent()), (results, sent))

    def test_the_reward_of_an_expired_task_returns_to_its_sponsor(self):
        bridge, sponsor = self.deploy("--deadline", 5)["address"], self.rpc("eth_accounts")[0]
        before = self.balance(sponsor)
        for task in (1, 2):
            self.submit([Block(self.checkpoint.hash).raw], "pending", "--no-solve", "--timeout", 0, "--reward", 50)
            self.assertEqual(self.command("status")["pendingTasks"], [task])
            self.rpc("anvil_mine", 7)
            self.assertEqual([one["task"] for one in self.command("status")["refundable"]], [task])
        self.assertEqual([int(self.command("refund", "--account", account)["refunded"]) for account in (1, 0, 0)], [0, 50 * KLAY, 0])
        self.assertAlmostEqual(self.balance(sponsor), before, delta=KLAY)
        self.assertEqual(self.balance(bridge), 0)

    def test_an_unchallenged_false_result_is_never_a_success(self):
        self.deploy()
        forged = forge(self.checkpoint.hash)
        headers = [Block(self.checkpoint.hash).raw, forged.raw]
        with self.network.start("solver", "--cheat", stdout=subprocess.DEVNULL) as cheater:
            try:
                self.submit(headers, "misjudged misjudged", "--no-solve")
            finally:
                cheater.terminate()
        self.assertEqual(self.command("status")["tip"], forged.hash.hex())
        self.submit(headers, "accepted misjudged")


class Council(WithBridge):
    validators, rangers = 4, 1

    def setUp(self):
        self.deploy()

    def test_cheating_is_refuted_with_a_validator_down_and_the_bridge_survives_a_recovery(self):
        first = Block(self.checkpoint.hash, [payment(7)])
        headers = [first.raw, Block(first.hash).raw, forge(first.hash).raw]
        self.submit(headers, "pending pending pending", "--timeout", 0)
        self.network.run("kill", "cn1")
        results = self.submit(headers, "accepted accepted rejected", "--with-cheater", "--timeout", "150s")
        self.assertEqual([(result["task"], result["refutedClaim"]) for result in results], [(1, True), (2, True), (3, True)])
        self.network.run("down")
        self.assertIn(" up", self.error("submit", "input", code=2))
        self.network.run("up")
        self.network.wait()
        self.assertEqual(self.network.faults(), [])
        self.network.run("inject", "hidden-mint", "--level", "S", "--wait")
        self.assertIn("invalid block", self.error("mint", "input"))
        self.network.run("recover")
        self.assertEqual(self.submit(headers, "accepted accepted rejected"), results)
        self.assertEqual(self.mint(first.raw.hex()), ["minted"])


class RealHeaders(WithBridge):
    def test_the_court_judges_the_fixture_and_the_bridge_follows_mainnet(self):
        records = doge.fixture("headers.json.gz") or self.skipTest("no fixture")
        records = list({doge.input_of(record): record for record in records}.values())
        found = self.command("verify", self.file(lines(*map(doge.input_of, records))), code=1)["headers"]
        self.assertEqual(
            [("0x" + one["hash"], doge.VERDICTS[one["verdict"]]) for one in found],
            [(record["hash"], record.get("reason", "holds")) for record in records])
        # The checkpoint and the four mainnet blocks after it.
        chain = [record for line in range(10, 15) for record in records if record["source"] == f"50From978000DogeMain.txt:{line}"]
        self.deploy("--checkpoint", chain[0]["hash"], "--min-work", 1)
        results = self.command("submit", self.file(json.dumps(records)), code=1)["headers"]
        self.assertEqual(
            [result["state"] for result in results],
            ["accepted" if record in chain else "orphaned" if record["valid"] else "rejected" for record in records])
        self.assertEqual("0x" + self.command("status")["tip"], chain[4]["hash"])


class Demo(unittest.TestCase):
    def test_the_demo_mints_for_the_payment_and_rejects_the_forgery(self):
        code, output, errors = run("demo", "dogecoin")
        self.assertEqual(code, 0, output + errors)
        self.assertRegex(output, "(?s)Minted 42 DOGE.*already minted.*refuted.*too little work.*Cannot mint 1,000,000 DOGE")
