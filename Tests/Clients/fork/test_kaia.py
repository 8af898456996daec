"""Tests forks of origins with account keys. The origin is one of our networks, directly or behind a proxy that presents it as a Kaia node."""

import gzip
import json
import os
from unittest import mock

from eth_keys.datatypes import PrivateKey
from eth_utils import decode_hex, encode_hex
from firetower import klaytn

from support.anvil import ONE_NODE, start_anvil
from support.client import block, mined, refusal, word
from support.constants import DEV0, DEV1, FRIEND, GWEI, KLAY
from support.origins import Proxy, WithCache
from support.program import run

CHAIN = 77
OLD, NEW, PAYER = (PrivateKey(bytes([number]) * 32) for number in (1, 2, 3))
ALICE, SPONSOR = OLD.public_key.to_address(), PAYER.public_key.to_address()
SMALL = ("--validators", 1, "--rangers", 0, "--block-time", "200ms")
MISSING = {"error": {"code": -32601, "message": "the method does not exist/is not available"}}


def roles(payer):
    """It takes several storage slots, and the last role is not in the first."""
    return klaytn.roles(klaytn.public(NEW.public_key), klaytn.multisig(1, (1, NEW.public_key)), klaytn.public(payer.public_key))


def signed(kind, nonce, key, /, **fields):
    return klaytn.Transaction(kind, {"nonce": nonce, "gasPrice": 25 * GWEI, "gas": 20_000_000, "from": decode_hex(ALICE)} | fields).signed(CHAIN, key)


def transfer(nonce, key):
    return signed(klaytn.TRANSFER + klaytn.DELEGATED, nonce, key, to=decode_hex(FRIEND), value=1).paid_by(decode_hex(SPONSOR), CHAIN, PAYER)


def update(nonce, key, new):
    return signed(klaytn.UPDATE, nonce, key, key=klaytn.encode_key(new))


def send(rpc, transaction):
    """Whether the node has accepted and executed it."""
    answer = rpc.answer("klay_sendRawTransaction", encode_hex(transaction.raw))
    return "result" in answer and mined(rpc, answer["result"])["status"] == "0x1"


class Kaia:
    """Serves one of Kaia's two namespaces. `replaced` has answers by the method's name, with or without its namespace."""

    def __init__(self, node):
        self.node, self.hidden, self.replaced = node, "kaia", {"clientVersion": {"result": "Klaytn/v2.0.0"}}

    def answer(self, method, *parameters):
        namespace, name = method.split("_", 1)
        replaced = self.replaced.get(method) or self.replaced.get(name)
        answer = MISSING if namespace == self.hidden or name == "metadata" else replaced or self.node.answer(method, *parameters)
        if method.startswith("eth_getBlockBy") and answer.get("result"):
            answer["result"] |= {"difficulty": "0x1", "extraData": "0x", "mixHash": word(7)}
        return answer


class KaiaOrigin(WithCache):
    """Alice replaces her key in block 1, and DEV1 loses its key in block 2. Blocks 3 and 4 have a sponsored transfer of Alice's."""

    @classmethod
    def setUpClass(cls):
        _, cls.origin, _ = start_anvil(cls.addClassCleanup, *ONE_NODE, "--chain-id", str(CHAIN), "--fund-accounts", f"{ALICE}:100", f"{SPONSOR}:100")
        assert send(cls.origin, update(0, OLD, roles(NEW)))
        mined(cls.origin, cls.origin("klay_sendTransaction", {"typeInt": klaytn.UPDATE, "from": DEV1, "key": "0x03c0"}))
        cls.earlier, cls.later = transfer(1, NEW), transfer(2, NEW)
        assert send(cls.origin, cls.earlier)
        assert send(cls.origin, cls.later)

    def setUp(self):
        super().setUp()
        self.kaia = Kaia(self.origin)
        self.proxy = Proxy(self.kaia)
        self.addCleanup(self.proxy.close)

    def start(self, *options):
        return start_anvil(self.addCleanup, *ONE_NODE, *options)[1]

    def fork(self, *options):
        return self.start("--fork-url", f"{self.proxy.url}@3", "--retries", "0", *options)

    def test_keys_and_history_are_the_origins_also_offline(self):
        for options in ([], ["--offline"]):
            rpc = self.fork(*options)
            for method, *parameters in [
                    ("getTransactionReceipt", self.earlier.hash), ("getTransactionByHash", self.earlier.hash),
                    ("getTransactionBySenderTxHash", self.earlier.sender_hash), ("getTransactionReceiptBySenderTxHash", self.earlier.sender_hash),
                    ("getBlockByNumber", "0x3", True), ("getBlockReceipts", "0x3"), ("getBlockWithConsensusInfoByNumber", "0x3"),
                    ("getCouncil", "0x2"), ("getAccount", ALICE, "0x1"), ("getAccountKey", ALICE, "0x0"), ("getAccountKey", ALICE, "latest")]:
                self.assertEqual(rpc(f"kaia_{method}", *parameters), self.origin(f"kaia_{method}", *parameters), method)
            self.assertIsNone(rpc("kaia_getTransactionBySenderTxHash", self.later.sender_hash))
            self.assertEqual([send(rpc, transfer(2, key)) for key in (OLD, NEW)], [False, True])
            self.assertEqual(mined(rpc, rpc.pay(DEV1))["status"], "0x1")

    def test_an_unknown_key_is_an_error_and_is_not_cached(self):
        rpc = self.fork()
        results = [None, {}, "0x", klaytn.NIL, klaytn.roles(), {"keyType": 9, "key": {}}]
        for answer in [MISSING, {"error": {"code": -32000, "message": "missing trie node"}}, *({"result": one} for one in results)]:
            self.kaia.replaced["getAccountKey"] = answer
            self.assertIn(ALICE, refusal(rpc, "klay_sendRawTransaction", encode_hex(transfer(2, OLD).raw)).lower(), answer)
            self.assertEqual(rpc.error_code("klay_getAccountKey", ALICE, "latest"), -32000, answer)
        self.assertEqual(self.fork("--offline").error_code("klay_getAccountKey", ALICE, "latest"), -32000)
        del self.kaia.replaced["getAccountKey"]
        self.assertEqual([send(rpc, transfer(2, key)) for key in (OLD, NEW)], [False, True])
        # The origin answers null for an account that it does not have.
        rpc("anvil_setBalance", NEW.public_key.to_address(), hex(KLAY))
        self.assertEqual(rpc("klay_getAccountKey", NEW.public_key.to_address(), "latest"), klaytn.LEGACY)

    def test_an_update_removes_roles_if_the_origins_next_block_would(self):
        def remaining(*options):
            rpc = self.fork("--chain-id", str(CHAIN), *options)
            self.assertTrue(send(rpc, update(2, NEW, klaytn.roles(klaytn.public(OLD.public_key)))))
            return len(rpc("klay_getAccountKey", ALICE, "latest")["key"])

        pinned = self.origin("klay_getBlockByNumber", "0x3", False)
        for number, (answers, count) in enumerate([
            ({"getChainConfig": {"result": {"permissionlessCompatibleBlock": 5}}}, 3),
            ({"getChainConfig": {"result": {"permissionlessCompatibleBlock": 4}}}, 1),
            ({"getChainConfig": MISSING}, 3),
            ({"klay_getBlockByNumber": {"result": pinned | {"vrank": "0x"}}}, 1),
        ]):
            self.kaia.replaced |= answers
            with mock.patch.dict(os.environ, FIRETOWER_CACHE=str(self.folder / f"cache{number}")):
                self.assertEqual(remaining(), count, answers)
                if number == 1:
                    self.assertEqual(remaining("--offline"), count)

    def test_a_service_chain_is_recognized_without_its_name_and_without_klay(self):
        self.kaia.hidden, self.kaia.replaced = "klay", {"clientVersion": MISSING}
        self.assertEqual(self.fork()("klay_getAccountKey", ALICE, "latest")["keyType"], klaytn.ROLES)

    def test_a_provider_without_kaias_methods_is_forked_only_as_ethereum(self):
        self.kaia.replaced["getAccountKey"] = MISSING
        done = run("anvil", *ONE_NODE, "--fork-url", f"{self.proxy.url}@3", check=False)
        self.assertEqual((done.returncode, "--fork-as-ethereum" in done.stderr), (1, True), done.stderr)
        rpc = self.fork("--fork-as-ethereum")
        self.assertTrue(send(rpc, transfer(2, OLD)))

    def test_a_fork_of_firetower_has_its_keys_but_not_kaias_headers(self):
        network, nodes = self.up(*SMALL, "--chain-id", CHAIN, "--gas-limit", 30_000_000, "--like", "anvil", "--fork-url", f"{self.origin.url}@3")
        self.assertEqual([send(nodes["cn1"], transfer(2, key)) for key in (OLD, NEW)], [False, True])
        self.assertEqual(mined(nodes["cn1"], nodes["cn1"].pay(DEV1))["status"], "0x1")
        parameters = json.loads((network / "genesis.json").read_text())["rules"]["features"]["fork"]["parameters"]
        self.assertEqual({"accountKeys", "kaia"} & set(parameters), {"accountKeys"})
        self.assertTrue(send(self.start("--fork-url", f"{self.origin.url}@3", "--fork-as-ethereum"), transfer(2, OLD)))

    def test_an_origin_that_may_have_keys_must_say_whether_it_does(self):
        self.kaia.replaced = {"clientVersion": MISSING, "getAccountKey": {"error": {"code": -32005, "message": "rate limit"}}}
        done = run("anvil", *ONE_NODE, "--fork-url", self.proxy.url, "--retries", 0, check=False)
        self.assertEqual((done.returncode, "cannot tell whether" in done.stderr), (1, True), done.stderr)

    def test_a_funded_account_has_the_origins_key_also_after_a_load_and_a_reset(self):
        def key_types(rpc):
            return [rpc("klay_getAccountKey", owner, "latest")["keyType"] for owner in (ALICE, DEV1)]

        funding, file = ("--fund-accounts", f"{ALICE}:5", f"{DEV1}:5"), self.folder / "state.json"
        rpc = self.fork(*funding)
        self.assertEqual([send(rpc, transfer(0, key)) for key in (OLD, NEW)], [False, True])
        rpc("anvil_loadState", rpc("anvil_dumpState"))
        self.assertEqual(key_types(rpc), [klaytn.ROLES, 1])
        for number, expected in (0, 1), (2, klaytn.ROLES):
            rpc("anvil_reset", {"forking": {"blockNumber": number}})
            self.assertEqual(key_types(rpc), [expected, 1])
        # A file that has only another account's key.
        other = self.fork()
        mined(other, other("klay_sendTransaction", {"typeInt": klaytn.UPDATE, "from": DEV1, "key": "0x03c0"}))
        file.write_bytes(gzip.decompress(decode_hex(other("anvil_dumpState"))))
        self.assertEqual(key_types(self.fork(*funding, "--load-state", file)), [klaytn.ROLES, 3])

    def test_a_fork_and_a_cache_without_keys_keep_their_rules(self):
        options = (*SMALL, "--chain-id", CHAIN, "--fork-url", f"{self.proxy.url}@3")
        manifest = self.folder / "plain.json"
        manifest.write_text(json.dumps({"fork": {"url": self.proxy.url, "asEthereum": True}}))
        network, _ = self.up(*options, "--gas-limit", 30_000_000, "--like", "anvil", "--manifest", manifest)
        run("down", "--dir", network)
        rpc = self.up(*options)[1]["cn1"]
        self.assertTrue(send(rpc, transfer(2, OLD)))
        self.assertEqual(rpc("klay_getTransactionBySenderTxHash", self.earlier.sender_hash)["hash"], self.earlier.hash)
        self.assertIn("recorded without them", run("anvil", *ONE_NODE, "-f", f"{self.proxy.url}@3", "--offline", check=False).stderr)
        modes = (["--offline", "--fork-as-ethereum"], [])
        kinds = [self.fork(*mode)("klay_getAccountKey", ALICE, "latest")["keyType"] for mode in modes]
        self.assertEqual(kinds, [1, klaytn.ROLES])

    def test_a_state_file_keeps_changed_keys(self):
        rpc = self.fork()
        mined(rpc, rpc("klay_sendTransaction", {"typeInt": klaytn.UPDATE, "from": DEV0, "key": "0x03c0"}))
        for nonce, key in enumerate([roles(PAYER), klaytn.LEGACY], start=2):
            self.assertTrue(send(rpc, update(nonce, NEW, key)))
            dump, rpc = rpc("anvil_dumpState"), self.fork()
            rpc("anvil_loadState", dump)
            found = [klaytn.encode_key(rpc("klay_getAccountKey", owner, "latest")) for owner in (ALICE, DEV0)]
            self.assertEqual(found, [klaytn.encode_key(key), klaytn.encode_key(klaytn.FAIL)])

    def test_up_replays_a_sponsored_transfer_and_its_export_repeats_that(self):
        options, file = (*SMALL, "--fork-url", self.proxy.url, "--fork-transaction-hash"), self.folder / "run.sqlite"
        network, nodes = self.up(*options, self.later.hash)
        [receipt] = nodes["cn1"]("klay_getBlockReceipts", "0x4")
        self.assertEqual((receipt["status"], receipt["typeInt"], receipt["feePayer"]), ("0x1", 9, SPONSOR))
        self.assertEqual(block(nodes["cn1"], 4)["mixHash"], word(7))
        # The copy for another chain id has needed no signature of the fee payer.
        self.assertEqual(nodes["cn1"]("klay_getAccountKey", SPONSOR, "latest"), klaytn.LEGACY)
        run("fork", "export", file, "--dir", network)
        codes = [run("up", "--dir", network, *options, one.hash, check=False).returncode for one in (self.later, self.earlier)]
        self.assertEqual(codes, [0, 1])
        rpc = self.start("--offline", "--fork-cache", file, "--fork-transaction-hash", self.later.hash)
        self.assertEqual((block(rpc)["transactions"], rpc("eth_getBalance", FRIEND)), ([self.later.hash], "0x2"))

    def test_a_sponsored_transfer_on_firetower_is_replayed(self):
        rpc = self.start("--fork-url", self.origin.url, "--fork-transaction-hash", self.later.hash)
        [receipt] = rpc("klay_getBlockReceipts", "0x4")
        self.assertEqual((receipt["transactionHash"], receipt["feePayer"], rpc("eth_getBalance", FRIEND)), (self.later.hash, SPONSOR, "0x2"))
        self.assertEqual(block(rpc)["mixHash"], block(self.origin, 4)["mixHash"])

    def test_a_transaction_with_all_the_gas_of_a_block_is_replayed_behind_another(self):
        limit = 500_000_000
        origin = self.start("--chain-id", str(CHAIN), "--no-mining", "--gas-limit", str(2 * limit))
        hashes = [origin("eth_sendTransaction", {"from": DEV0, "to": FRIEND, "value": "0x1", "gas": hex(limit)}) for _ in range(2)]
        origin("evm_mine")
        sealed = origin("eth_getBlockByNumber", "latest", True)
        self.kaia.node, self.kaia.replaced["getBlockByHash"] = origin, {"result": sealed | {"gasLimit": hex(limit)}}
        rpc = self.start("--fork-url", self.proxy.url, "--fork-transaction-hash", hashes[1])
        self.assertEqual(block(rpc)["transactions"], hashes)

    def test_a_replay_refuses_the_encoding_of_another_transaction(self):
        self.kaia.replaced["getRawTransactionByHash"] = {"result": encode_hex(self.earlier.raw)}
        done = run("anvil", *ONE_NODE, "-f", self.proxy.url, "--fork-transaction-hash", self.later.hash, check=False)
        self.assertEqual((done.returncode, self.earlier.hash in done.stderr), (1, True), done.stderr)

    def test_a_ranger_proves_that_a_council_has_accepted_a_revoked_key(self):
        network, nodes = self.up("--rangers", 1, "--block-time", "200ms", "--chain-id", CHAIN, "--fork-url", f"{self.proxy.url}@3")
        self.assertTrue(send(nodes["rn1"], transfer(2, NEW)))
        edits = [f"--set=transactions.0.{edit}" for edit in ("insert=transfer", f"from={OLD.to_hex()}")]
        report = json.loads(run("inject", "custom", *edits, "--wait", "60s", "--require", "every-ranger", "--json", "--dir", network).stdout)
        saving = run("faults", "save", report["proofs"][0]["id"], self.folder / "proof", "--bundle", "--json", "--dir", network)
        self.proxy.is_down = True
        with mock.patch.dict(os.environ, FIRETOWER_CACHE=os.devnull):
            verdict = json.loads(
                run("verify-fault", self.folder / "proof", "--genesis-hash", json.loads(saving.stdout)["genesisHash"], "--json").stdout)
        self.assertEqual(verdict["rule"], "senderKey")
