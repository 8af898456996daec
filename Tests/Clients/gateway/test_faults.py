"""Meets each of the gateway's faults with stock web3.py, kills nodes behind it, and runs the sample indexers under chaos."""

import asyncio
import contextlib
import http.client
import itertools
import json
import socket
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path

import requests
from eth_account import Account
from web3 import AsyncWeb3, HTTPProvider, Web3, WebSocketProvider
from web3.exceptions import BlockNotFound, TransactionNotFound, Web3RPCError
from websockets.exceptions import ConnectionClosed

from support.bridge_case import TOKEN
from support.dashboard import PICTURES, Dashboard
from support.fixtures import FIXTURES, skip_unless_available
from support.gateways import gateway
from support.network import Network
from support.paths import REPOSITORY
from support.program import program_path
from support.vyper_contracts import compiled, deploy


def post(url, body):
    return requests.post(url, data=body, headers={"content-type": "application/json"}, timeout=60)


class Faults(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # The tests count blocks, so the chain must not add empty ones.
        cls.network = cls.enterClassContext(Network(council=1, rangers=1, blockTime="0", emptyBlockPeriod="60m"))
        cls.node = cls.network.nodes["rn1"]
        cls.client = cls.enterClassContext(gateway(program_path(), directory=cls.network.directory))
        cls.eth, cls.accounts = cls.client.eth, cls.client.eth.accounts
        cls.token = deploy(cls.client, compiled(TOKEN), "Token", "TOK", 0, 1_000_000)

    def setUp(self):
        self.faults()
        # If a reorganization has dropped a transaction, its sender's next one waits for a later test to fill the gap.
        self.client.ask("anvil_dropAllTransactions")

    def faults(self, *lines, seed=1):
        status = self.client.ask("gateway_setFaults", "\n".join(lines), seed)
        self.known, self.requests = status["disturbed"], status["requests"]

    def logged(self):
        return [entry["fault"] for entry in self.client.ask("gateway_log", self.known)]

    def transfer(self, amount=1, sender=0):
        return self.token.functions.transfer(self.accounts[1], amount).transact({"from": self.accounts[sender], "gas": 100_000})

    def transfers(self, count):
        return [self.client.receipt(self.transfer(amount)) for amount in range(1, count + 1)]

    def logs(self, first, last="latest"):
        return self.eth.get_logs({"fromBlock": first, "toBlock": last})

    def rpc_error(self, call):
        with self.assertRaises(Web3RPCError) as raised:
            call()
        return raised.exception.rpc_response["error"]

    def http_error(self, call):
        with self.assertRaises(requests.HTTPError) as raised:
            call()
        return raised.exception.response

    def test_lag(self):
        old, _, new = self.transfers(3)
        balance = self.token.functions.balanceOf(self.accounts[1])
        latest = balance.call()
        self.faults("lag blocks=2")
        self.assertEqual((self.eth.block_number, self.eth.get_block("latest")["hash"]), (old["blockNumber"], old["blockHash"]))
        self.assertEqual(balance.call(), latest - 5)
        self.assertEqual(self.logs(old["blockNumber"], new["blockNumber"]), old["logs"])
        self.assertIsNone(self.eth.get_transaction(new["transactionHash"])["blockNumber"])
        self.assertRaises(TransactionNotFound, self.eth.get_transaction_receipt, new["transactionHash"])
        for block in (new["blockNumber"], new["blockHash"]):
            self.assertRaises(BlockNotFound, self.eth.get_block, block)
        self.rpc_error(lambda: self.eth.get_logs({"blockHash": new["blockHash"]}))
        self.rpc_error(lambda: self.eth.get_balance(self.accounts[0], new["blockNumber"]))
        self.assertEqual(self.eth.get_transaction_receipt(old["transactionHash"]), old)

    def test_null_receipt(self):
        self.faults("null-receipt")
        sent = self.transfer()
        self.assertEqual(self.client.receipt(sent)["status"], 1)
        self.assertRaises(TransactionNotFound, self.eth.get_transaction_receipt, sent)

    def test_missing_logs(self):
        old, _ = self.transfers(2)
        self.faults("missing-logs")
        self.assertEqual(self.logs(old["blockNumber"]), old["logs"])

    def test_latency_for_some_methods(self):
        self.faults("latency delay=300ms jitter=50ms methods=ETH_block*")
        self.assertTrue(self.eth.chain_id)
        begin = time.monotonic()
        self.assertTrue(self.eth.block_number)
        self.assertGreaterEqual(time.monotonic() - begin, 0.3)
        self.assertEqual(self.logged(), ["latency"])

    def test_http_errors(self):
        self.faults("rate-limit delay=1500ms")
        response = self.http_error(self.eth.get_block_number)
        self.assertEqual((response.status_code, response.headers["Retry-After"], response.json()["error"]["code"]), (429, "2", -32005))
        self.faults("bad-gateway")
        self.assertEqual(self.http_error(self.eth.get_block_number).status_code, 502)
        self.faults("timeout")
        impatient = Web3(HTTPProvider(self.client.url, {"timeout": 0.3}, exception_retry_configuration=None))
        self.assertRaises(requests.Timeout, impatient.eth.get_block_number)
        self.faults("truncate")
        self.assertRaises(requests.exceptions.ChunkedEncodingError, self.eth.get_block_number)

    def test_log_limits(self):
        first, second, third = (receipt["blockNumber"] for receipt in self.transfers(3))
        query = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_getLogs", "params": [{"fromBlock": hex(first), "toBlock": hex(third)}]})
        for line, status, code in [("log-range limit=2", 400, -32600), ("log-range limit=2 like=quicknode", 413, -32614), ("log-count limit=2", 200, -32005)]:
            self.faults(line)
            response = post(self.client.url, query)
            error = response.json()["error"]
            self.assertEqual((response.status_code, error["code"], len(self.logs(first, second))), (status, code, 2))
        self.assertEqual(error["data"], {"from": hex(first), "to": hex(second), "limit": 2})

    def test_batches(self):
        calls = [{"jsonrpc": "2.0", "id": index, "method": "eth_chainId"} for index in range(5)]
        self.faults("batch-limit limit=4")
        self.assertEqual([one["error"]["code"] for one in post(self.client.url, json.dumps(calls)).json()], [-32600])
        self.assertEqual(len(self.client.web3.provider.make_batch_request([("eth_chainId", [])] * 4)), 4)
        self.faults("reorder-batch")
        ids = [one["id"] for one in post(self.client.url, json.dumps(calls)).json()]
        self.assertTrue(ids != sorted(ids) == list(range(5)), ids)
        with self.client.web3.batch_requests() as batch:
            for number in range(2):
                batch.add(self.eth.get_block(number))
            self.assertEqual([block["number"] for block in batch.execute()], [0, 1])

    def test_lost_transaction(self):
        key = Account.create()
        self.client.receipt(self.eth.send_transaction({"from": self.accounts[0], "to": key.address, "value": 10**18}))
        signed = key.sign_transaction({"to": key.address, "gas": 21_000, "gasPrice": 10**10, "nonce": 0, "chainId": self.eth.chain_id})
        self.faults("lost-transaction")
        self.assertEqual(self.eth.send_raw_transaction(signed.raw_transaction), signed.hash)
        for sent in (signed.hash, self.transfer()):
            self.assertRaises(TransactionNotFound, self.eth.get_transaction, sent)

    def test_timeout_after_send(self):
        nonce = self.eth.get_transaction_count(self.accounts[0])
        self.faults("timeout-after-send delay=100ms")
        self.assertEqual(self.http_error(self.transfer).status_code, 504)
        self.assertEqual(self.eth.get_transaction_count(self.accounts[0]), nonce + 1)

    def heads(self, line, count):
        """The first `count` heads of five that a subscriber gets, relative to the head before."""
        async def listen():
            async with AsyncWeb3(WebSocketProvider(self.client.url.replace("http", "ws"))) as web3:
                await web3.eth.subscribe("newHeads")
                base, heard = self.eth.block_number, []
                self.faults(line)
                self.client.ask("anvil_mine", 5)
                async for message in web3.socket.process_subscriptions():
                    heard.append(message["result"]["number"] - base)
                    if len(heard) == count:
                        break
                return heard
        return asyncio.run(asyncio.wait_for(listen(), 60))

    def test_socket_faults(self):
        self.assertEqual(self.heads("ws-skip at=2,3", 3), [1, 4, 5])
        self.assertEqual(self.heads("ws-repeat at=2", 4), [1, 2, 2, 3])
        self.assertRaises(ConnectionClosed, self.heads, "ws-drop at=2", 3)

    def test_idle_chain_is_not_a_stalled_node(self):
        with Network(council=1, rangers=1, blockTime="0") as network, gateway(program_path(), directory=network.directory) as client:
            client.ask("evm_setAutomine", True)
            network.run("delay", "rn1", "400ms")
            height = client.eth.block_number
            # Longer than a node may stay behind.
            time.sleep(2.5)
            client.ask("evm_mine")
            self.assertEqual(client.eth.block_number, height + 1)

    def test_silent_socket(self):
        async def listen():
            async with AsyncWeb3(WebSocketProvider(self.client.url.replace("http", "ws"))) as web3:
                await web3.eth.subscribe("newHeads")
                self.faults("ws-silence")
                self.client.ask("evm_mine")
                self.client.wait("the silence", self.logged)
                with self.assertRaises(TimeoutError):
                    await asyncio.wait_for(web3.eth.get_block_number(), 0.5)
                self.assertTrue(await web3.is_connected())
                web3.provider._ws.transport.abort()
        asyncio.run(listen())

    def test_reorganizations(self):
        self.faults("finality-lag blocks=3")
        # With automine, each transaction that the gateway sends again gets its own block.
        self.client.ask("evm_setAutomine", True)
        for handling in ("keep", "reorder", "delay", "drop"):
            receipts = [self.client.receipt(self.transfer(0, sender)) for sender in range(3)]
            hashes, first = [one["transactionHash"] for one in receipts], receipts[0]["blockNumber"]
            final, watched = self.eth.get_block("finalized"), self.eth.filter({"address": self.token.address})
            self.assertEqual((final["number"], self.eth.get_block("safe")["number"]), (first - 1, first + 1))
            self.rpc_error(lambda: self.client.web3.manager.request_blocking("gateway_reorg", [4]))
            self.network.run("gateway", "reorg", "--depth", 3, "--transactions", handling)
            self.assertEqual(self.eth.get_block(first - 1)["hash"], final["hash"])
            self.assertNotEqual(self.eth.get_block(first + 2)["hash"], receipts[2]["blockHash"])
            self.assertGreater(self.eth.block_number, first + 2)
            now = [(log["blockNumber"] - first, hashes.index(log["transactionHash"])) for log in self.logs(first)]
            if handling == "keep":
                self.assertEqual(now, [(0, 0), (1, 1), (2, 2)])
            elif handling == "reorder":
                self.assertTrue([index for _, index in now] != [0, 1, 2] == sorted(index for _, index in now), now)
            else:
                self.assertEqual(now, {"delay": [(4, 0), (5, 1), (6, 2)], "drop": []}[handling])
            self.assertEqual([log["transactionHash"] for log in watched.get_new_entries() if not log["removed"]][-1:],
                             [hashes[index] for _, index in now[-1:]])

    def test_keeping_loses_nothing_that_a_node_has_accepted_directly(self):
        key = Account.create()
        self.client.receipt(self.eth.send_transaction({"from": self.accounts[0], "to": key.address, "value": 10**20}))
        fields = {"to": key.address, "gas": 21_000, "gasPrice": 10**10, "chainId": self.eth.chain_id}
        self.faults("reorg depth=3 rate=50% transactions=keep")
        accepted, begin = [], time.monotonic()
        while len(self.logged()) < 5:
            self.assertLess(time.monotonic() - begin, 120)
            # A node refuses transactions while it rolls back.
            with contextlib.suppress(Web3RPCError):
                signed = key.sign_transaction({**fields, "nonce": len(accepted)})
                accepted.append(self.node.eth.send_raw_transaction(signed.raw_transaction))
        self.faults()
        self.client.wait("all transactions", lambda: self.eth.get_transaction_count(key.address) >= len(accepted))

    def test_filter_reports_removed_logs(self):
        self.faults("finality-lag blocks=3")
        watched = self.eth.filter({"address": self.token.address})
        sent = self.client.receipt(self.transfer())["transactionHash"]
        self.assertEqual(watched.get_new_entries(), watched.get_all_entries())
        self.client.ask("gateway_reorg", 1, "drop")
        self.assertEqual([(log["transactionHash"], log["removed"]) for log in watched.get_new_entries()], [(sent, True)])

    def test_reorganizations_keep_cheat_codes_in_their_places(self):
        self.client.ask("evm_setAutomine", True)
        account = "0x" + "00" * 19 + "77"
        for amount, handling in ((100, "keep"), (200, "reorder")):
            payment = {"from": self.accounts[0], "to": account, "value": 1}
            self.client.receipt(self.eth.send_transaction(payment))
            self.client.ask("anvil_setBalance", account, hex(amount))
            self.client.receipt(self.eth.send_transaction(payment))
            self.client.ask("gateway_reorg", 2, handling)
            self.assertEqual(self.eth.get_balance(account), amount + 1, handling)

    def test_random_reorganizations_spare_finalized_blocks(self):
        self.faults("reorg depth=5 rate=50%", "finality-lag blocks=2")
        final = {}
        for count in range(200):
            # Transfers may share a block, and then there are fewer draws.
            if count >= 16 and self.logged():
                break
            self.transfer()
            block = self.eth.get_block("finalized")
            self.assertGreaterEqual(block["number"], max(final, default=0))
            final[block["number"]] = block["hash"]
        self.assertIn("reorg", self.logged())
        self.assertEqual({number: self.node.eth.get_block(number)["hash"] for number in final}, final)

    def test_fee_spike_strands_transactions(self):
        price = 2 * self.eth.gas_price
        self.faults("fee-spike factor=1000 delay=10m at=1")
        self.transfer()
        self.client.wait("the spike", self.logged)
        self.assertGreater(self.eth.get_block("latest")["baseFeePerGas"], price)
        sent = self.eth.send_transaction({"from": self.accounts[2], "to": self.accounts[2], "gas": 21_000, "gasPrice": price})
        self.assertRaises(TransactionNotFound, self.eth.get_transaction_receipt, sent)
        # A second spike replaces the end time of the first.
        self.client.ask("gateway_feeSpike", 1000, "2s")
        self.assertEqual(self.client.receipt(sent)["status"], 1)

    def test_reorganization_does_not_bring_a_fee_spike_back(self):
        def base_fee():
            return self.node.eth.get_block("latest")["baseFeePerGas"]

        for handling in ("keep", "drop"):
            self.client.ask("gateway_feeSpike", 100_000, "500ms")
            self.node.wait("the spike to end", lambda: base_fee() < 10**10)
            head = self.node.eth.block_number
            last = next(number for number in range(head, 0, -1) if self.node.eth.get_block(number)["baseFeePerGas"] > 10**10)
            self.client.ask("gateway_reorg", self.node.eth.block_number - last, handling)
            self.node.ask("evm_mine")
            self.assertLess(base_fee(), 10**10, handling)

    def test_seed_fixes_the_decisions(self):
        def failures(*lines, seed):
            self.faults(*lines, seed=seed)
            return [post(self.client.url, '{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}').status_code == 502 for _ in range(60)]
        first = failures("bad-gateway rate=30%", seed=7)
        self.assertTrue(8 < sum(first) < 30, first)
        self.assertEqual(failures("latency delay=0 rate=50%", "bad-gateway rate=30%", seed=7), first)
        self.assertNotEqual(failures("bad-gateway rate=30%", seed=8), first)

    def test_fault_has_a_time_window(self):
        self.faults("bad-gateway after=10m", "timeout duration=0")
        self.assertTrue(self.eth.block_number)
        self.assertEqual(self.logged(), [])

    def test_profile_files(self):
        path = self.network.directory / "my.faults"
        path.write_bytes("\ufeff# mine\r\n\r\nLAG Blocks=2  # slow\r\n".encode("utf-16-le"))
        self.assertEqual(self.network.json("gateway", "set", "--profile", path)["faults"], ["lag Blocks=2"])
        for line in ["lagg", "lag blocks=0", "lag depth=2", "lag rate=101%", "lag 3", "lag at=0", "lag rate=1 rate=1", "timeout delay=5",
                     'lag methods="eth_call"', "lag methods=eth_call;eth_getLogs"]:
            path.write_text(f"latency\r\n\r\n{line}\r\n", encoding="utf-8")
            process = self.network.start("gateway", "set", "--profile", path)
            self.assertIn("line 3", process.communicate()[1])
            self.assertEqual(process.returncode, 64)
        self.assertEqual(self.network.json("gateway", "status")["faults"], ["lag Blocks=2"])

    def test_a_fault_counts_the_calls_of_a_batch(self):
        self.faults("lag blocks=1 at=2")
        calls = [{"jsonrpc": "2.0", "id": index, "method": "eth_blockNumber"} for index in range(3)]
        first, second, third = (int(one["result"], 16) for one in post(self.client.url, json.dumps(calls)).json())
        self.assertEqual((second + 1, third), (first, first))

    def repeating_connection(self):
        """A connection that has made two calls, and functions that write a call and read a response."""
        connection = self.enterContext(socket.create_connection(("127.0.0.1", int(self.client.url.rpartition(":")[2])), 60))
        stream = self.enterContext(connection.makefile("rb"))

        def call(number, host="localhost"):
            body = json.dumps({"jsonrpc": "2.0", "id": number, "method": "eth_chainId"})
            return f"POST / HTTP/1.1\r\nhost: {host}\r\ncontent-length: {len(body)}\r\n\r\n{body}".encode()

        def response():
            status, headers = int(stream.readline().split()[1]), http.client.parse_headers(stream)
            return status, dict(headers), stream.read(int(headers["content-length"]))

        for _ in range(2):
            connection.sendall(call(0))
            self.assertEqual(response()[0], 200)
        return connection, call, response

    def test_calls_that_repeat_their_head_are_treated_as_the_first_is(self):
        for line, host in [("", "localhost"), ("rate-limit", "localhost"), ("bad-gateway", "localhost"), ("truncate", "localhost"), ("", "localhosx")]:
            self.faults()
            (kept, call, response), (other, _, other_response) = self.repeating_connection(), self.repeating_connection()
            self.faults(line)
            kept.sendall(call(1_000, host))
            other.sendall(call(1_000, host).replace(b"host:", b"Host:"))
            self.assertEqual(response(), other_response())

    def test_calls_do_not_overtake_each_other(self):
        connection, call, response = self.repeating_connection()
        self.faults("latency delay=300ms at=1")
        for number in range(20):
            connection.sendall(call(number))
            if number == 0:
                self.client.wait("the delay", self.logged)
        self.assertEqual([json.loads(response()[2])["id"] for _ in range(20)], list(range(20)))
        connection.sendall(call(20))
        self.assertEqual(json.loads(response()[2])["id"], 20)

    def test_clients_that_do_not_read_are_not_read(self):
        body = json.dumps([{"jsonrpc": "2.0", "id": 1, "method": "eth_getBlockByNumber", "params": ["latest", True]}] * 200)
        port = int(self.client.url.rpartition(":")[2])
        with socket.create_connection(("127.0.0.1", port), 3) as connection, self.assertRaises(TimeoutError):
            for _ in range(2_000):
                connection.sendall(f"POST / HTTP/1.1\r\ncontent-length: {len(body)}\r\n\r\n{body}".encode())
        self.assertLess(self.client.ask("gateway_status")["requests"] - self.requests, 200)

    def test_dashboard_shows_disturbed_requests(self):
        self.faults("bad-gateway")
        post(self.client.url, json.dumps({"id": 1, "method": "eth_call", "params": ["<img src=x>"]}))
        with Dashboard() as page:
            page.open(self.node.url)
            page.go("gateway")
            self.assertIn("<img src=x>", page.find("#gateway-log"))
            page.picture(PICTURES / "gateway.png")
            page.expect_clean_console()


class GoodProvider(unittest.TestCase):
    def test_killing_any_node_fails_no_read_and_loses_no_transaction(self):
        with Network(rangers=1, blockTime="200ms") as network, gateway(program_path(), directory=network.directory) as client:
            key, sent, problems, done = Account.create(), [], [], threading.Event()
            client.receipt(client.eth.send_transaction({"from": client.eth.accounts[0], "to": key.address, "value": 10**21}))
            blocks, chain = client.eth.filter("latest"), client.eth.chain_id

            def send():
                fields = {"to": key.address, "gas": 21_000, "gasPrice": 10**10, "chainId": chain, "nonce": len(sent)}
                sent.append(client.eth.send_raw_transaction(key.sign_transaction(fields).raw_transaction))

            def read(seen=[(0, 0)]):  # noqa: B006
                seen.append((client.eth.get_transaction_count(key.address), client.eth.block_number))
                assert all(new >= old for new, old in zip(seen[-1], seen[-2], strict=True)), seen[-2:]

            def repeat(work):
                try:
                    while not done.wait(0.005):
                        work()
                except Exception as error:
                    problems.append(error)

            threads = [threading.Thread(target=repeat, args=[work]) for work in (send, read)]
            for thread in threads:
                thread.start()
            try:
                for name in [None, None, "cn1", "cn2", "cn3", "cn4"]:
                    name = name or next(one["name"] for one in client.ask("gateway_status")["upstreams"] if one["isServing"])
                    network.run("kill", name)
                    client.reach(client.eth.block_number + 2)
                    network.run("start", name)
                    network.nodes[name].reach(client.eth.block_number)
            finally:
                done.set()
                for thread in threads:
                    thread.join()
            self.assertEqual(problems, [])
            self.assertEqual(client.receipt(sent[-1])["status"], 1)
            self.assertEqual(client.eth.get_transaction_count(key.address), len(sent))
            heard = [client.eth.get_block(one) for one in blocks.get_new_entries()]
            self.assertTrue(len(heard) > 10 and all(new["parentHash"] == old["hash"] for old, new in itertools.pairwise(heard)))

    def test_it_leaves_a_node_that_builds_on_a_bad_block(self):
        with Network(rangers=1, blockTime="200ms") as network:
            urls = [word for name in ("cn1", "cn2", "cn3", "cn4", "rn1") for word in ("--upstream", network.nodes[name].url)]
            with gateway(program_path(), *urls) as client:
                network.run("inject", "hidden-mint", "--level", "S", "--wait", "30s")
                ranger = network.nodes["rn1"]
                ranger.wait("the ranger to stop", lambda: ranger.ask("ranger_status")["stopped"])
                ranger.wait("blocks on the bad one", lambda: max(
                    node.eth.block_number for node in network.nodes.values()) > ranger.eth.block_number + 2)
                client.wait("the last valid block", lambda: client.eth.block_number == ranger.eth.block_number)
                client.ask("gateway_setFaults", "finality-lag blocks=3")
                self.assertRaises(Web3RPCError, client.web3.manager.request_blocking, "gateway_reorg", [1])
                self.assertTrue(ranger.ask("ranger_status")["stopped"])

    @skip_unless_available(FIXTURES / "rpc")
    def test_recorded_conversations_pass_unchanged(self):
        count = 0
        for chain in (FIXTURES / "rpc").glob("*/chain.rlp"):
            command = [program_path(), "import", "--trust-seals", chain, "--genesis", chain.with_name("genesis.json"), "--listen", "127.0.0.1:0"]
            nodes = [subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) for _ in range(2)]
            try:
                # One node for each way, because a transaction changes what the next request gets.
                direct, behind = ("http://127.0.0.1:" + next(line for line in node.stderr if "serving JSON-RPC on port" in line).split()[-1]
                                  for node in nodes)
                for node in nodes:
                    threading.Thread(target=node.stderr.read, daemon=True).start()
                with gateway(program_path(), "--upstream", behind) as client:
                    lines = [line for path in sorted(chain.parent.glob("io/*/*.io")) for line in path.read_bytes().splitlines()]
                    for body in [line[3:] for line in lines if line.startswith(b">> ")] + [b"", b"{", b"[]", b"[1]", b'{"id":1}']:
                        expected, found = post(direct, body), post(client.url, body)
                        self.assertEqual((found.status_code, found.content), (expected.status_code, expected.content), body[:200])
                        count += 1
            finally:
                for node in nodes:
                    node.terminate()
                    node.wait()
                    node.stderr.close()
        self.assertGreater(count, 175)


class Chaos(unittest.TestCase):
    def chaos(self, options, *command, code):
        done = subprocess.run(
            [program_path(), "chaos", "--up", "--validators 1 --rangers 0", *options, "--", *command],
            capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def indexer(self, name, *options, code):
        return self.chaos(options, sys.executable, "-B", REPOSITORY / "samples/indexer/check.py", name, code=code)

    def test_it_returns_the_exit_code_and_removes_the_network(self):
        directory = self.chaos([], "sh", "-c", 'test -f "$CHAOS_DIR/.env" && echo "$CHAOS_DIR" && exit 7', code=7).splitlines()[0]
        self.assertFalse(Path(directory).exists())
        self.chaos(["--up", "--validators 0"], "true", code=125)

    def test_shrinking_names_the_cause(self):
        ask = 'curl -sf --noproxy "*" -H content-type:application/json -d \'{"id":1,"method":"eth_chainId"}\' $RPC_URL'
        faults = ["--fault", "latency delay=1ms", "--fault", "bad-gateway rate=50%", "--fault", "lag"]
        output = self.chaos([*faults, "--seed", "1", "--shrink"], "sh", "-c", f"{ask}; {ask}; {ask}; {ask}; {ask} && {ask} && {ask}", code=22)
        self.assertIn("--seed 1 --fault 'bad-gateway rate=50%'\n", output)
        self.assertRegex(output, r"--fault 'bad-gateway methods=eth_chainId at=[567]'\n")

    def test_naive_indexer_is_right_only_without_faults(self):
        self.indexer("naive", code=0)
        for profile in ("lagging", "reorgs"):
            self.assertIn("the indexer says", self.indexer("naive", "--profile", profile, "--seed", "1", "--seeds", "10", code=1))

    def test_careful_indexer_passes_all_profiles_together(self):
        profiles = [word for name in ("flaky", "rate-limited", "lagging", "reorgs") for word in ("--profile", name)]
        self.indexer("careful", *profiles, code=0)
