"""Tests how blobs are sent and read: JSON-RPC, the beacon API and the gateway."""

import functools
import json
import time
import unittest
from dataclasses import replace
from unittest import mock

import requests
from eth_account.typed_transactions import base as signing
from eth_utils import keccak
from web3 import HTTPProvider, Web3

from support.anvil import ONE_NODE, start_anvil
from support.blob_transactions import BLOB_GAS, Sidecar
from support.client import DEADLINE, Client, mined, refusal, request, wait_until, word
from support.constants import CONTRACT, DEV0, GWEI, STRANGER
from support.gateways import gateway
from support.network import Network
from support.origins import Proxy, ProxyHandler
from support.paths import temporary_folder
from support.program import program_path, run
from support.shared_anvil import SharedNetwork
from support.signing import KEYS

KEY, CHAIN = KEYS[0].key, 31337
CALL = {"from": DEV0, "to": CONTRACT}
SSZ = "application/octet-stream"
# Its elements differ, so that a wrong order or proof shows.
DATA = b"".join(bytes(1) + keccak(index)[1:] for index in range(4096))


def beacon(rpc, path, accept="*/*"):
    return requests.get(f"{rpc.url}/eth/v1/beacon/{path}", headers={"accept": accept}, timeout=DEADLINE)


def slot_of(rpc, url, receipt):
    """Computes the slot of a transaction with the requests of op-node and Nitro."""
    version, genesis, spec = (
        requests.get(f"{url}/eth/v1/{path}", timeout=DEADLINE).json()["data"] for path in ("node/version", "beacon/genesis", "config/spec"))
    assert "Firetower" in version["version"]
    timestamp = int(rpc("eth_getBlockByHash", receipt["blockHash"], False)["timestamp"], 16)
    return (timestamp - int(genesis["genesis_time"])) // int(spec["SECONDS_PER_SLOT"])


def seeds(url, block, *wanted):
    """Returns the arguments of `Sidecar.of` for the blobs of the response, or else its status."""
    hashes = Sidecar.of(*wanted).hashes if wanted else []
    response = requests.get(f"{url}/eth/v1/beacon/blobs/{block}", {"versioned_hashes": hashes}, timeout=DEADLINE)
    return [int(blob[:66], 16) for blob in response.json()["data"]] if response.ok else response.status_code


def send(rpc, sidecar, **fields):
    return rpc("eth_sendTransaction", CALL | sidecar.fields() | fields)


def queries(receipt, versioned_hash):
    """A call of each method that reads the blob."""
    return [("anvil_getBlobByHash", versioned_hash), ("anvil_getBlobsByTransactionHash", receipt["transactionHash"]),
            ("eth_getBlobSidecarByTxHash", receipt["transactionHash"], True), ("kaia_getBlobSidecars", receipt["blockNumber"], True)]


def expect_absence(test, rpc, receipt, versioned_hash, words, status):
    for call in queries(receipt, versioned_hash):
        test.assertIn(words, str(rpc.answer(*call).get("error")), call)
    for accept in ("*/*", SSZ):
        response = beacon(rpc, f"blobs/{receipt['blockNumber']}", accept)
        test.assertEqual((response.status_code, response.json()["code"]), (status, status))
        test.assertIn(words, response.json()["message"])


class LikeAnvil(SharedNetwork):
    def expect_blobs(self, sent, blobs):
        self.assertEqual(int(mined(self.rpc, sent)["blobGasUsed"], 16), len(blobs) * BLOB_GAS)
        # assertEqual would take minutes to describe a difference.
        self.assertTrue(self.rpc("anvil_getBlobsByTransactionHash", sent) == blobs)

    def through_gateway(self):
        return Client(self.enterContext(gateway(program_path(), "--upstream", self.rpc.url)).url)

    def test_both_versions_are_mined_and_served_in_kaias_form(self):
        for version, method, prefix in [(0, "eth_sendRawTransaction", "0x"), (1, "kaia_sendRawTransaction", "0x78")]:
            sidecar = Sidecar.of(1, 2, version=version)
            sent = self.rpc(method, prefix + sidecar.signed(KEY, CHAIN, version)[2:])
            self.expect_blobs(sent, sidecar.blobs)
            self.assertEqual(self.rpc("eth_getRawTransactionByHash", sent), sidecar.bare(KEY, CHAIN, version))
            self.assertTrue(self.rpc("anvil_getBlobByHash", sidecar.hashes[1]) == sidecar.blobs[1])
            expected = {
                "blobSidecar": {"version": version, "blobs": [word(1), word(2)], "commitments": sidecar.commitments, "proofs": sidecar.proofs},
                "blockHash": mined(self.rpc, sent)["blockHash"], "blockNumber": hex(version + 1), "txHash": sent, "txIndex": "0x0"}
            self.assertEqual([self.rpc("eth_getBlobSidecarByTxHash", sent), self.rpc("kaia_getBlobSidecars", version + 1)], [expected, [expected]])
        for sent, words in [(self.rpc.pay(), "not a blob transaction"), (word(1), "transaction not found")]:
            self.assertIsNone(self.rpc("anvil_getBlobsByTransactionHash", sent))
            self.assertIn(words, refusal(self.rpc, "eth_getBlobSidecarByTxHash", sent))
        self.assertEqual(self.rpc("eth_getBlobSidecars", "earliest"), [])
        self.assertIn("not found", refusal(self.rpc, "eth_getBlobSidecars", 99))

    def test_a_malformed_sidecar_is_refused_with_the_reason(self):
        good, other = Sidecar.of(3, 4), Sidecar.of(3, 5)
        bare = good.bare(KEY, CHAIN, 0)
        for bad, words in [
            (replace(good, blobs=other.blobs), "invalid blob 1.*proof"), (other, "invalid blob 1.*versioned hash"),
            (replace(Sidecar.of(3, 4, version=1), blobs=other.blobs), "invalid blob 1.*proof"),
            (replace(good, blobs=[good.blobs[0], "0x00"]), "invalid blob 1.*131,072 bytes"),
            (replace(good, blobs=["0x" + "ff" * BLOB_GAS] * 2), "invalid blob 0"), (replace(good, proofs=[]), "number of proofs"),
            (replace(good, commitments=[]), "number of commitments"), (Sidecar.of(3), "number of blobs"),
        ]:
            self.assertRegex(refusal(self.rpc, "eth_sendRawTransaction", bad.attached_to(bare)), words)
            for method in ("eth_sendTransaction", "eth_sendUnsignedTransaction", "eth_signTransaction", "eth_fillTransaction"):
                self.assertRegex(refusal(self.rpc, method, CALL | bad.fields() | {"blobVersionedHashes": good.hashes}), words)
        for raw, words in [
            (bare, "missing sidecar"), (replace(good, version=2).attached_to(bare), "version 2"), (good.attached_to(bare)[:-2], "encoding"),
            (Sidecar.of(*range(7)).signed(KEY, CHAIN, 0), "too many blobs"), (good.signed(KEY, CHAIN, 0, maxFeePerBlobGas=0), "max_fee_per_blob_gas"),
        ]:
            error = self.rpc.answer("eth_sendRawTransaction", raw)["error"]
            self.assertEqual((error["code"], words in error["message"]), (-32003, True), error)
        self.assertIn("missing sidecar", refusal(self.rpc, "eth_sendTransaction", CALL | {"blobVersionedHashes": good.hashes}))
        self.assertEqual((self.counts(), self.rpc.head("number")), ((0, 0), 0))

    def test_filling_and_signing_keep_the_sidecar(self):
        cells = Sidecar.of(6, version=1)
        for fields in ({"blobs": ["0x" + DATA.hex()]}, {"blobs": cells.blobs, "commitments": cells.commitments, "cellProofs": cells.proofs}):
            filled = self.rpc("eth_fillTransaction", CALL | fields)["tx"]
            self.assertEqual((filled["type"], filled["maxFeePerBlobGas"], fields.keys() - filled.keys()), ("0x3", "0x2", set()))
            # The result has a gasPrice, which a request may not combine with a fee cap.
            del filled["gasPrice"]
            self.expect_blobs(self.rpc("eth_sendRawTransaction", self.rpc("eth_signTransaction", filled)), fields["blobs"])

    def test_calls_see_the_hashes(self):
        sidecar = Sidecar.of(7)
        # Returns BLOBHASH(0).
        self.rpc("anvil_setCode", CONTRACT, "0x5f495f52595ff3")
        for fields in (sidecar.fields(), {"blobs": sidecar.blobs}, {"blobVersionedHashes": sidecar.hashes}):
            self.assertEqual(self.rpc("eth_call", CALL | fields), sidecar.hashes[0])
            self.assertEqual(int(self.rpc("eth_estimateGas", CALL | fields), 16), 21_017)
        raw = sidecar.signed(KEY, CHAIN, 0, to=Web3.to_checksum_address(CONTRACT))
        self.assertEqual(self.rpc("trace_rawTransaction", raw, ["trace"])["output"], sidecar.hashes[0])

    def test_an_impersonated_sender_needs_no_sidecar_and_the_fees_agree(self):
        rpc, sidecar = self.rpc, Sidecar.of(8)
        rpc("anvil_setBalance", STRANGER, hex(10**18))
        rpc("anvil_impersonateAccount", STRANGER)
        rpc("evm_setAutomine", False)
        schedule, fee = rpc("eth_config")["current"]["blobSchedule"], "0x1"
        while fee == "0x1" and rpc.head("number") < 20:
            fee = rpc("eth_blobBaseFee")
            self.assertEqual(rpc("eth_feeHistory", 1, "latest", [])["baseFeePerBlobGas"][1], fee)
            sent = [rpc.pay(STRANGER, blobVersionedHashes=sidecar.hashes * 3, maxFeePerBlobGas=fee) for _ in range(schedule["max"] // 3)]
            self.assertEqual(self.mine(), sent)
            self.assertEqual(mined(rpc, sent[0])["blobGasPrice"], fee)
        self.assertEqual((fee, rpc("eth_feeHistory", 1, "latest", [])["blobGasUsedRatio"]), ("0x2", [1]))
        self.assertEqual((rpc("anvil_getBlobsByTransactionHash", sent[0]), beacon(rpc, "blobs/head").json()["data"]), (None, []))
        self.assertIn("impersonated", refusal(rpc, "eth_getBlobSidecars", "latest"))
        self.assertEqual(beacon(rpc, f"blobs/head?versioned_hashes={sidecar.hashes[0]}").status_code, 410)
        rpc("evm_setAutomine", True)
        self.expect_blobs(send(rpc, sidecar, **{"from": STRANGER}), sidecar.blobs)

    def test_resending_and_reorganizing_keep_the_sidecar(self):
        first, second = Sidecar.of(9), Sidecar.of(10)
        self.rpc("evm_setAutomine", False)
        send(self.rpc, first)
        sent = self.rpc("kaia_resend", {"from": DEV0, "nonce": 0, "maxFeePerBlobGas": "0x10"}, hex(100 * GWEI))
        self.assertEqual(self.mine(), [sent])
        self.expect_blobs(sent, first.blobs)
        self.rpc("anvil_reorg", 1, [[second.signed(KEY, CHAIN, 0), 0]])
        self.assertTrue(beacon(self.rpc, "blobs/1").json()["data"] == second.blobs)
        self.assertTrue(self.rpc("anvil_getBlobByHash", first.hashes[0]) is None)

    def test_the_largest_transaction_fits_into_small_websocket_frames(self):
        socket, sidecar = self.socket(), Sidecar.of(*range(6), version=1)
        text = json.dumps(request("eth_sendRawTransaction", sidecar.signed(KEY, CHAIN, 0)))
        socket.connection.send(text[start:start + 1024] for start in range(0, len(text), 1024))
        self.expect_blobs(socket.receive()["result"], sidecar.blobs)

    def test_the_beacon_api_is_the_same_at_the_node_and_the_gateway(self):
        sidecar = Sidecar.of(11, 12, 13)
        block, (first, _, third) = mined(self.rpc, send(self.rpc, sidecar))["blockHash"], sidecar.hashes
        selections = [f"{third},{first}", f"{first}%2C{third}", f"{first}&versioned_hashes={third}"]
        for rpc in (self.rpc, self.through_gateway()):
            for path, blobs in [
                ("1", sidecar.blobs), ("head", sidecar.blobs), (block, sidecar.blobs), ("genesis", []), ("finalized", []),
                (f"1?versioned_hashes={word(1)}", []), *((f"1?versioned_hashes={each}", sidecar.blobs[::2]) for each in selections),
            ]:
                self.assertTrue(beacon(rpc, f"blobs/{path}").json() == {"execution_optimistic": False, "finalized": False, "data": blobs}, path)
                packed = beacon(rpc, f"blobs/{path}", f"application/json;q=0.9, {SSZ}")
                self.assertTrue((packed.headers["content-type"], packed.content.hex()) == (SSZ, "".join(blob[2:] for blob in blobs)), path)
            for path, code in [("blobs/2", 404), (f"blobs/{word(1)}", 404), ("blobs/x", 400), ("blobs/1?versioned_hashes=0x1", 400), ("blob_sidecars/1", 410)]:
                response = beacon(rpc, path)
                self.assertEqual((response.status_code, response.json()["code"]), (code, code), path)
            with requests.Session() as session:
                for _ in range(2):
                    start = session.post(rpc.url, json=request("anvil_getGenesisTime"), timeout=DEADLINE).json()["result"]
                    self.assertEqual(session.get(f"{rpc.url}/eth/v1/beacon/genesis", timeout=DEADLINE).json(), {
                        "data": {"genesis_time": str(start), "genesis_validators_root": word(0), "genesis_fork_version": "0x00000000"}})

    def test_slots_need_their_prefix_and_can_have_several_blocks(self):
        proxy = self.through_gateway()
        self.rpc("evm_mine", self.rpc.head("timestamp") + 1000)
        self.rpc("anvil_setBlockTimestampInterval", 0)
        first = mined(self.rpc, send(self.rpc, Sidecar.of(1)))
        self.rpc("anvil_mine", 3000, 0)
        second = mined(self.rpc, send(self.rpc, Sidecar.of(1, 2)))
        for rpc in (self.rpc, proxy):
            url = f"{rpc.url}/slots"
            slot = slot_of(rpc, url, first)
            self.assertEqual(slot_of(rpc, url, second), slot)
            self.assertEqual([seeds(url, slot, *wanted) for wanted in ([], [1], [2, 1], [3])], [[1, 1, 2], [1], [1, 2], []])
            self.assertEqual([seeds(url, block) for block in (0, 2, slot + 1, 2**64 - 1, "head")], [[], 404, 404, 404, [1, 2]])
            self.assertEqual((seeds(rpc.url, slot, 1), seeds(rpc.url, 2, 1)), ([], [1]))
            self.assertEqual(requests.get(f"{rpc.url}/eth/v1/config/spec", timeout=DEADLINE).status_code, 404)
        proxy("gateway_setFaults", "lag blocks=1")
        self.assertEqual((seeds(url, slot, 1), seeds(url, slot, 2), seeds(url, "head")), ([1], 404, []))

    def test_the_gateway_serves_blobs_late_or_not_at_all(self):
        rpc, sidecar = self.through_gateway(), Sidecar.of(14)
        receipt = mined(rpc, send(rpc, sidecar))
        for fault in ("missing-blobs", "late-blobs delay=10m"):
            rpc("gateway_setFaults", fault)
            expect_absence(self, rpc, receipt, sidecar.hashes[0], "blob unavailable", 503)
            self.assertEqual((rpc("eth_getBlobSidecars", 0), beacon(rpc, "blobs/0").json()["data"]), ([], []))
        self.assertEqual([entry["fault"] for entry in rpc("gateway_log")], ["missing-blobs"] * 6 + ["late-blobs"] * 6)
        rpc("gateway_setFaults", "late-blobs delay=300ms")
        start = time.monotonic()
        wait_until("the blob", lambda: beacon(rpc, "blobs/1").ok)
        self.assertGreater(time.monotonic() - start, 0.3)
        for fault, code in [("rate-limit methods=beacon_blobs", 429), ("bad-gateway", 502), ("lag blocks=1", 404)]:
            rpc("gateway_setFaults", fault)
            self.assertEqual([beacon(rpc, f"blobs/{block}").status_code for block in (1, receipt["blockHash"])], [code] * 2)
        self.assertFalse(beacon(rpc, "blobs/head").json()["data"])

    def test_the_gateway_loses_and_reorganizes_blob_transactions(self):
        rpc, sidecar = self.through_gateway(), Sidecar.of(15)
        for call in [("eth_sendRawTransaction", sidecar.signed(KEY, CHAIN, 0)), ("eth_sendTransaction", CALL | sidecar.fields())]:
            rpc("gateway_setFaults", "lost-transaction at=1")
            sent = rpc(*call)
            self.assertIsNone(rpc("eth_getTransactionByHash", sent))
            self.assertEqual(mined(rpc, rpc(*call))["transactionHash"], sent)
        for handling in ("keep", "reorder", "delay"):
            rpc("gateway_reorg", str(rpc.head("number")), handling)
            self.expect_blobs(sent, sidecar.blobs)

    def test_a_fork_does_not_deny_the_blobs_of_its_origin(self):
        sidecar = Sidecar.of(16)
        receipt = mined(self.rpc, send(self.rpc, sidecar))
        _, fork, _ = start_anvil(self.addCleanup, *ONE_NODE, "--fork-url", self.rpc.url)
        for call in queries(receipt, None)[1:]:
            self.assertIn("blob not stored", refusal(fork, *call))
        self.assertEqual([beacon(fork, path).status_code for path in ("genesis", "blobs/0", "blobs/1", "blobs/2")], [200, 200, 410, 404])
        receipt, slots = mined(fork, send(fork, sidecar)), f"{fork.url}/slots"
        self.assertEqual(seeds(slots, slot_of(fork, slots, receipt), 16), [16])
        self.assertTrue(beacon(fork, "blobs/2").json()["data"] == sidecar.blobs)


class AnvilHandler(ProxyHandler):
    """Serves the beacon API as anvil does: it reads only `versioned_hashes`, and its response names no block."""

    def do_GET(self):
        path, _, query = self.path[self.path.index("/eth/v1/"):].partition("?")
        known = "&".join(field for field in query.split("&") if field.startswith("versioned_hashes="))
        response = requests.get(f"{self.server.origin.url}{path}?{known}", timeout=DEADLINE)
        body = json.dumps({name: value for name, value in response.json().items() if name != "block_number"}).encode()
        self.send_response(response.status_code)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Slots(unittest.TestCase):
    def test_a_tag_that_the_gateway_pins_is_no_slot_for_anvil(self):
        options = ["--block-time", "1000", "--mixed-mining", "--slots-in-an-epoch", "1"]
        _, node, _ = start_anvil(self.addCleanup, *ONE_NODE, *options)
        anvil = Proxy(node)
        anvil.RequestHandlerClass = AnvilHandler
        self.addCleanup(anvil.close)
        proxy = Client(self.enterContext(gateway(program_path(), "--upstream", anvil.url)).url)
        start = node("anvil_getGenesisTime")
        # Block N is in slot N + 1.
        for number in range(1, 5):
            node("evm_setNextBlockTimestamp", start + 1000 * (number + 1))
            mined(node, send(node, Sidecar.of(number)))
        self.assertEqual([seeds(proxy.url, tag) for tag in ("head", "justified", "finalized")], [[4], [3], [2]])
        proxy("gateway_setFaults", "lag blocks=1")
        self.assertEqual([seeds(proxy.url, "head", *wanted) for wanted in ([], [3], [2])], [[3], [3], []])
        # The pinned block is now one that is derived from a run.
        node("anvil_mine", 5000)
        proxy("gateway_setFaults", "lag blocks=2500")
        self.assertEqual(seeds(proxy.url, "head"), [])

    def test_only_the_prefix_tells_a_slot_from_a_block_number(self):
        network = self.enterContext(Network(council=1, rangers=0))
        node = Client(network.nodes["cn1"].url)
        proxy = Client(self.enterContext(gateway(program_path(), "--upstream", node.url)).url)
        start = node("anvil_getGenesisTime")
        # Block 1000 will have other blobs than slot 1000.
        node("evm_setNextBlockTimestamp", start + 1000)
        receipt = mined(node, send(node, Sidecar.of(1, 2)))
        node("anvil_mine", 999 - node.head("number"))
        node("evm_setNextBlockTimestamp", start + 5000)
        self.assertEqual(mined(node, send(node, Sidecar.of(2, 3)))["blockNumber"], hex(1000))
        for rpc in (node, proxy):
            self.assertEqual([seeds(rpc.url, 1000, *wanted) for wanted in ([], [3], [1], [1, 3])], [[2, 3], [3], [], [3]])
            self.assertEqual([seeds(rpc.url, 5000, *wanted) for wanted in ([], [3])], [404, 404])
            url = f"{rpc.url}/slots"
            self.assertEqual(slot_of(rpc, url, receipt), 1000)
            self.assertEqual((seeds(url, 1000), seeds(url, 5000, 3)), ([1, 2], [3]))

    def test_the_block_time_of_anvil_is_the_length_of_a_slot(self):
        _, node, _ = start_anvil(self.addCleanup, *ONE_NODE, "--block-time", "999.5", "--mixed-mining")
        proxy = Client(self.enterContext(gateway(program_path(), "--upstream", node.url)).url)
        start = node("anvil_getGenesisTime")
        for offset, blobs in [(5000, [1]), (5001, [1, 2]), (5999, [3]), (6000, [4])]:
            node("evm_setNextBlockTimestamp", start + offset)
            receipt = mined(node, send(node, Sidecar.of(*blobs)))
        for rpc in (node, proxy):
            self.assertEqual(slot_of(rpc, rpc.url, receipt), 6)
            self.assertEqual([seeds(rpc.url, 5, *wanted) for wanted in ([], [1, 3])], [[1, 1, 2, 3], [1, 3]])
            self.assertEqual([seeds(rpc.url, block) for block in (1, 6, 2**64 - 1, "head")], [404, [4], 404, [4]])
            self.assertEqual(seeds(f"{rpc.url}/slots", 5999), [3])
        proxy("gateway_setFaults", "lag blocks=1")
        self.assertEqual([seeds(proxy.url, block) for block in (5, 6, "head")], [[1, 1, 2, 3], 404, [3]])


class Council(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder(cls.addClassCleanup) / "net"
        cls.addClassCleanup(run, "reset", "--dir", cls.folder, check=False)
        run("up", "--dir", cls.folder, "--base-port", "0", "--rangers", "1", "--blob-retention", "21")
        cls.nodes()[0]("evm_setAutomine", True)

    @classmethod
    def nodes(cls):
        return [Client(node["rpcUrl"]) for node in json.loads((cls.folder / "network.json").read_text("utf-8"))["nodes"]]

    # eth-account would load the setup for each of its steps, which takes seconds.
    @mock.patch.object(signing, "load_trusted_setup", functools.cache(signing.load_trusted_setup))
    def test_a_ranger_serves_a_blob_of_web3_after_a_restart_and_not_after_a_revert(self):
        validator, *_, ranger = self.nodes()
        eth, snapshot = Web3(HTTPProvider(validator.url)).eth, validator("evm_snapshot")
        signed = KEYS[1].sign_transaction({
            "type": 3, "chainId": eth.chain_id, "nonce": 0, "to": STRANGER, "gas": 21_000, "maxFeePerGas": 2 * eth.gas_price,
            "maxPriorityFeePerGas": 1, "maxFeePerBlobGas": eth.blob_base_fee}, blobs=[DATA])
        receipt = mined(ranger, eth.send_raw_transaction(signed.raw_transaction).to_0x_hex())
        calls = queries(receipt, eth.get_transaction(receipt["transactionHash"])["blobVersionedHashes"][0].to_0x_hex())
        path = f"blobs/{receipt['blockHash']}"
        wait_until("the ranger has the blob", lambda: beacon(ranger, path).ok)
        run("down", "--dir", self.folder)
        run("up", "--dir", self.folder)
        validator, *_, ranger = self.nodes()
        self.assertTrue(beacon(ranger, path, SSZ).content == DATA)
        for call in calls:
            self.assertTrue(DATA.hex() in str(ranger(*call)), call)
        self.assertTrue(validator("evm_revert", snapshot))
        for node in self.nodes():
            self.assertTrue([node(*call) for call in calls[:2]] == [None, None])
            self.assertIn("transaction not found", refusal(node, *calls[2]))
            self.assertEqual(beacon(node, path).status_code, 404)

    def test_an_expired_blob_is_an_error_also_through_the_gateway(self):
        rpc, old = Client(self.enterContext(gateway(program_path(), "--dir", self.folder)).url), Sidecar.of(1)
        receipt = mined(rpc, rpc("eth_sendTransaction", CALL | {"blobs": old.blobs}))
        for start in range(10, 34, 6):
            filled = rpc("eth_fillTransaction", CALL | Sidecar.of(*range(start, start + 6)).fields())["tx"]
            mined(rpc, rpc("eth_sendRawTransaction", rpc("eth_signTransaction", filled | CALL)["raw"]))
        wait_until("the blob expires", lambda: beacon(rpc, f"blobs/{receipt['blockNumber']}").status_code == 410)
        expect_absence(self, rpc, receipt, old.hashes[0], "blob expired", 410)
