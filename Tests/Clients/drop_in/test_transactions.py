"""Tests how the program sends, pools, mines and signs transactions in anvil's place."""

import http.client
import json
import time
from concurrent.futures import ThreadPoolExecutor

import rlp
from eth_abi import encode
from eth_account import Account
from eth_account.messages import encode_typed_data
from eth_utils import keccak, to_checksum_address

from support.anvil import ONE_NODE, start_anvil
from support.bytecode import DEPLOYMENT, REGISTER, REVERTER
from support.client import DEADLINE, Client, mined, refusal, request, wait_until, word
from support.constants import CONTRACT, DEV0, DEV1, GWEI, KLAY, PAYMENT, STRANGER
from support.shared_anvil import SharedNetwork
from support.signing import KEYS, signed


def post_at_once(rpc, *bodies):
    """Sends each body on a connection of its own before it reads any response."""
    connections = [http.client.HTTPConnection(rpc.url.removeprefix("http://"), timeout=DEADLINE) for _ in bodies]
    try:
        for connection, body in zip(connections, bodies, strict=True):
            connection.request("POST", "/", json.dumps(body), {"content-type": "application/json"})
        return [json.load(connection.getresponse()) for connection in connections]
    finally:
        for connection in connections:
            connection.close()


def send_batch(rpc, *transactions):
    return post_at_once(rpc, [request("eth_sendTransaction", transaction) for transaction in transactions])[0]


def heights(rpc, answers):
    return [int(mined(rpc, answer["result"])["blockNumber"], 16) for answer in answers]


class Sending(SharedNetwork):
    def test_a_payment_changes_only_the_latest_state(self):
        rpc, funds = self.rpc, int(self.rpc("eth_getBalance", DEV0), 16)
        receipt = mined(rpc, rpc.pay(to=DEV1, value=hex(funds // 2)))
        self.assertEqual([receipt[name] for name in ("blockNumber", "transactionIndex", "to")], ["0x1", "0x0", DEV1])
        self.assertEqual([rpc("eth_getTransactionCount", DEV0, block) for block in ("0x0", "latest")], ["0x0", "0x1"])
        self.assertEqual([rpc("eth_getBalance", DEV0, "0x0"), rpc("eth_getBalance", DEV1)], [hex(funds), hex(funds * 3 // 2)])
        self.assertLess(int(rpc("eth_getBalance", DEV0), 16), funds // 2)

    def test_a_contract_is_deployed_changed_and_read_in_the_past(self):
        raw = ("eth_sendRawTransaction", signed(KEYS[0], **DEPLOYMENT))
        for rpc, deployment in [(self.rpc, raw), (self.socket(), ("eth_sendTransaction", DEPLOYMENT))]:
            receipt = mined(rpc, rpc(*deployment))
            call = {"to": receipt["contractAddress"]}
            self.assertEqual((receipt["to"], rpc("eth_getCode", call["to"])), (None, "0x" + REGISTER))
            rpc("eth_sendTransactionSync", call | {"data": word(8), "gasPrice": hex(GWEI + 1)})
            rpc("evm_mine")
            blocks = ["latest", receipt["blockNumber"], {"blockHash": receipt["blockHash"]}]
            self.assertEqual([rpc("eth_call", call, block) for block in blocks], [word(8), word(7), word(7)])

    def test_a_revert_fails_a_call_and_is_mined_in_a_transaction(self):
        rpc, creation = self.rpc, {"data": "0x5f80fd"}
        self.assertEqual(refusal(rpc, "eth_call", creation), "execution reverted")
        receipt = rpc("eth_sendTransactionSync", creation)
        address = "0x" + keccak(rlp.encode([bytes.fromhex(DEV0[2:]), 0]))[12:].hex()
        self.assertEqual([receipt[name] for name in ("status", "to", "contractAddress")], ["0x0", None, address])
        rpc("anvil_setCode", CONTRACT, REVERTER)
        for data, reason in [("08c379a0" + encode(["string"], ["Sold out"]).hex(), "Sold out"), ("ab" * 36, "custom error")]:
            for sender in ({}, PAYMENT):
                self.assertIn(f"execution reverted: {reason}", refusal(rpc, "eth_call", sender | {"to": CONTRACT, "data": data}))

    def test_one_of_several_parallel_transactions_gets_a_nonce(self):
        sockets = [self.socket() for _ in range(10)]
        for nonce, kinds in enumerate([[PAYMENT] * 2, [DEPLOYMENT] * 2, [PAYMENT, DEPLOYMENT]]):
            transactions = [kind | {"nonce": nonce, "gas": 200_000} for kind in kinds * 5]
            with ThreadPoolExecutor(10) as threads:
                answers = list(threads.map(lambda rpc, sent: rpc.answer("eth_sendTransaction", sent), sockets, transactions))
            self.assertEqual(heights(self.rpc, [answer for answer in answers if "result" in answer]), [nonce + 1])
            self.assertEqual(self.rpc("eth_getTransactionCount", DEV0), hex(nonce + 1))

    def test_invalid_transactions_are_refused_with_their_cause(self):
        rpc = self.rpc
        for fields, text in [
                ({"gas": 20_999}, "intrinsic gas too low"), ({"chainId": 5}, "chain id")]:
            self.assertIn(text, refusal(rpc, "eth_sendTransaction", PAYMENT | fields))
        for raw, text in [("0x", "Empty"), ("0x02c1", "decode"), (signed(KEYS[0], chainId=5), "invalid chain id")]:
            self.assertIn(text, refusal(rpc, "eth_sendRawTransaction", raw))
        for gas in (2**24 - 1, 2**24, 2**24 + 1, 30_000_000):
            self.assertEqual(mined(rpc, rpc.pay(gas=gas))["status"], "0x1")
        rpc("anvil_setBalance", DEV0, hex(2**256 - 1))
        self.assertEqual(mined(rpc, rpc.pay(gas=30_000_000))["status"], "0x1")

    def test_a_transaction_is_signed_even_with_impossible_fees(self):
        fields = {"to": STRANGER, "nonce": 4, "value": 9, "maxFeePerGas": 20, "maxPriorityFeePerGas": 30}
        self.assertEqual(self.rpc("eth_signTransaction", fields), signed(KEYS[0], gas=21_000, **fields))

    def test_typed_data_may_have_decimal_strings_and_undeclared_fields(self):
        members = {
            "EIP712Domain": {"name": "string", "version": "string", "chainId": "uint256", "verifyingContract": "address"},
            "Basket": {"first": "Item", "rest": "Item[]", "tag": "bytes32", "note": "string"},
            "Item": {"kind": "uint8", "seller": "address", "price": "uint256"}}
        item = {"kind": "2", "seller": KEYS[1].address, "price": str(2**255 + 1)}
        for chain in (10, "10"):
            data = {
                "types": {name: [{"name": key, "type": kind} for key, kind in row.items()] for name, row in members.items()},
                "primaryType": "Basket", "domain": {"name": "Shop", "version": "2", "chainId": chain, "verifyingContract": STRANGER},
                "message": {"first": item, "rest": [item, item], "tag": word(3), "note": "Thanks", "undeclared": "1"}}
            expected = KEYS[0].sign_message(encode_typed_data(full_message=data)).signature.to_0x_hex()
            self.assertEqual(self.rpc("eth_signTypedData_v4", DEV0, data), expected)

    def authorization(self, key):
        nonce = int(self.rpc("eth_getTransactionCount", key.address), 16)
        entry = key.sign_authorization({"chainId": 31337, "address": CONTRACT, "nonce": nonce})
        numbers = {"chainId": 31337, "nonce": nonce, "yParity": entry.y_parity, "r": entry.r, "s": entry.s}
        return entry, {"address": CONTRACT} | {name: hex(value) for name, value in numbers.items()}

    def test_a_delegated_account_runs_code_and_only_an_existing_one_earns_a_refund(self):
        rpc = self.rpc
        # Logs the first word of its call data.
        rpc("anvil_setCode", CONTRACT, "0x5f355f5260205fa0")
        for key, gas in [(Account.from_key(word(99)), 46_000), (KEYS[1], 46_000 * 4 // 5)]:
            self.assertEqual(mined(rpc, rpc.pay(authorizationList=[self.authorization(key)[1]]))["gasUsed"], hex(gas))
        first, second = Account.from_key(word(100)), Account.from_key(word(101))
        raw = signed(KEYS[0], nonce=2, to=first.address, data=word(5), authorizationList=[self.authorization(first)[0]])
        rpc("anvil_impersonateAccount", DEV0)
        self.addCleanup(rpc, "anvil_stopImpersonatingAccount", DEV0)
        for key, sent in [
                (first, rpc("eth_sendRawTransaction", raw)),
                (second, rpc.pay(to=second.address, type="0x4", data=word(5), authorizationList=[self.authorization(second)[1]]))]:
            [log] = mined(rpc, sent)["logs"]
            self.assertEqual((log["address"], log["topics"], log["data"]), (key.address.lower(), [], word(5)))

    def test_an_impersonated_signature_authorizes_a_delegation(self):
        rpc = self.rpc
        rpc("anvil_setCode", CONTRACT, "0x5f5fa0")
        rpc("anvil_impersonateSignature", "0x" + "00" * 64 + "1c", DEV1)
        entry = {"chainId": 31337, "address": to_checksum_address(CONTRACT), "nonce": 0, "yParity": 1, "r": 0, "s": 0}
        receipt = mined(rpc, rpc("eth_sendRawTransaction", signed(KEYS[0], to=KEYS[1].address, authorizationList=[entry])))
        self.assertEqual([log["address"] for log in receipt["logs"]], [DEV1])


class Pool(SharedNetwork):
    def setUp(self):
        super().setUp()
        self.rpc("evm_setAutomine", False)

    def test_its_views_separate_pending_from_queued(self):
        rpc, pending = self.rpc, []
        for nonce in range(10):
            for sender in (DEV0, DEV1):
                self.assertEqual(rpc("eth_getTransactionCount", sender, "pending"), hex(nonce))
                pending.append(rpc.pay(sender, gasPrice=GWEI))
        rpc.pay(nonce=11, gasPrice=GWEI)
        self.assertEqual(self.counts(), (20, 1))
        self.assertCountEqual([entry["hash"] for entry in rpc("eth_pendingTransactions")], pending)
        for part, nonces in [("pending", [str(nonce) for nonce in range(10)]), ("queued", ["11"])]:
            summaries = rpc("txpool_inspect")[part][to_checksum_address(DEV0)]
            self.assertEqual(summaries, dict.fromkeys(nonces, f"{STRANGER}: 1 wei + 21000 gas \u00d7 {GWEI} wei"))
            own = rpc("txpool_contentFrom", DEV0)[part]
            self.assertEqual({nonce: entry["from"] for nonce, entry in own.items()}, dict.fromkeys(nonces, DEV0))
            self.assertEqual(rpc("txpool_content")[part][to_checksum_address(DEV0)], own)
        self.assertEqual(rpc("txpool_contentFrom", STRANGER), {"pending": {}, "queued": {}})
        self.assertEqual((self.mine(), rpc("eth_getTransactionCount", DEV1, "pending")), (pending, "0xa"))
        rpc.pay(DEV1)
        self.assertEqual((rpc("debug_clearTxpool"), self.counts()), (None, (0, 0)))

    def test_the_highest_tip_comes_first(self):
        base = int(self.rpc("eth_baseFee"), 16)
        fees = [{"gasPrice": base + 1}, {"gasPrice": base + 3}, {"maxFeePerGas": 9 * GWEI, "maxPriorityFeePerGas": 2}]
        sent = [self.rpc.pay(sender, **fee) for sender, fee in zip(self.rpc("eth_accounts"), fees, strict=False)]
        self.assertEqual(self.mine(), [sent[1], sent[2], sent[0]])

    def test_only_a_higher_price_replaces_a_transaction(self):
        rpc, kept = self.rpc, []
        for nonce, counts in [(1, (0, 1)), (0, (2, 0))]:
            sent = [rpc.pay(nonce=nonce, gasPrice=GWEI + more) for more in range(3)]
            message = refusal(rpc, "eth_sendTransaction", PAYMENT | {"nonce": nonce, "gasPrice": GWEI + 1})
            self.assertEqual(message, "replacement transaction underpriced")
            self.assertEqual((self.known(*sent), self.counts()), ([False, False, True], counts))
            kept.insert(0, sent[-1])
        self.assertEqual(self.mine(), kept)

    def test_resending_needs_a_pending_nonce_and_a_higher_price(self):
        rpc, payment = self.rpc, PAYMENT | {"nonce": 0, "gasPrice": 2 * GWEI}
        self.assertIn("missing transaction nonce", refusal(rpc, "eth_resend", PAYMENT, None, None))
        self.assertIn("transaction not found", refusal(rpc, "eth_resend", payment, None, None))
        rpc("eth_sendTransaction", payment)
        self.assertIn("replacement transaction underpriced", refusal(rpc, "eth_resend", payment, hex(2 * GWEI - 1), None))
        sent = rpc("eth_resend", payment, hex(3 * GWEI), hex(25_000))
        found = rpc("eth_getTransactionByHash", sent)
        self.assertEqual((self.mine(), found["gas"], found["gasPrice"]), ([sent], hex(25_000), hex(3 * GWEI)))

    def test_a_drop_takes_the_successors_up_to_a_gap(self):
        sent = [self.rpc.pay(nonce=nonce) for nonce in (0, 1, 2, 3, 5, 6, 7, 9)]
        for index, counts in [(1, (1, 4)), (4, (1, 1)), (7, (1, 0))]:
            self.assertEqual((self.rpc("anvil_dropTransaction", sent[index]), self.counts()), (sent[index], counts))
        self.assertEqual(self.known(*sent), [True] + [False] * 7)

    def test_a_skipped_nonce_loses_no_successor_and_a_low_gas_limit_blocks_no_sender(self):
        rpc = self.rpc
        skipped, small, large = rpc.pay(gas=40_000), rpc.pay(gas=21_000), rpc.pay(gas=40_000)
        rpc("anvil_setNonce", DEV0, 1)
        rpc("evm_setBlockGasLimit", 21_000)
        self.assertEqual((self.mine(), self.counts(), self.known(skipped, large)), ([small], (0, 0), [False, False]))
        later = rpc.pay(gas=21_000)
        self.assertEqual((self.mine(), rpc("eth_getBalance", STRANGER)), ([later], "0x2"))

    def test_a_transaction_that_cannot_run_gives_up_its_nonce(self):
        rpc = self.rpc
        changes = [("evm_setBlockGasLimit", hex(1_000_000)), ("anvil_setBalance", DEV0, hex(KLAY)),
                   ("anvil_setNextBlockBaseFeePerGas", hex(10 * GWEI))]
        for change in changes:
            with self.subTest(change):
                snapshot, stuck = rpc("evm_snapshot"), rpc.pay(gas=hex(20_000_000), value=hex(2 * KLAY))
                rpc(*change)
                found, later = rpc("eth_getTransactionCount", DEV0, "pending"), rpc.pay()
                found = (found, self.mine(), self.known(stuck))
                rpc("evm_revert", snapshot)
                self.assertEqual(found, ("0x0", [later], [False]))

    def test_an_overdraft_takes_its_successors_with_it_unless_it_is_replaced(self):
        rpc, large = self.rpc, {"value": hex(6000 * KLAY), "gas": hex(21_000)}
        sent = [rpc.pay(nonce=0, **large), rpc.pay(nonce=1, **large), rpc.pay(nonce=2)]
        self.assertEqual((self.mine(), self.known(*sent), self.counts()), (sent[:1], [True, False, False], (0, 0)))
        sent = [rpc.pay(DEV1, **large), rpc.pay(DEV1, **large)]
        self.assertIn("Insufficient funds", refusal(rpc, "eth_sendTransaction", PAYMENT | large | {"from": DEV1, "to": DEV0}))
        later = rpc.pay(DEV1)
        self.assertEqual(self.mine(), [sent[0], later])

    def test_a_revert_restores_it(self):
        rpc = self.rpc
        pending, queued, snapshot, later = rpc.pay(), rpc.pay(nonce=2), rpc("evm_snapshot"), rpc.pay()
        self.assertEqual((self.mine(), rpc("evm_revert", snapshot)), ([pending, later, queued], True))
        self.assertEqual((self.counts(), self.known(pending, queued, later)), ((1, 1), [True, True, False]))

    def test_costs_beyond_256_bits_are_refused(self):
        self.rpc("anvil_setBalance", DEV0, hex(2**256 - 1))
        payment = PAYMENT | {"value": hex(2**255), "gas": 21_000}
        self.rpc("eth_sendTransaction", payment)
        self.assertIn("Insufficient funds", refusal(self.rpc, "eth_sendTransaction", payment))
        replacement = self.rpc("eth_sendTransaction", payment | {"nonce": 0, "gasPrice": 3 * GWEI})
        self.assertEqual(self.mine(), [replacement])

    def test_a_request_or_automine_mines_what_is_pending(self):
        rpc = self.rpc
        sent = [rpc("eth_sendTransaction", fields) for fields in ({"from": DEV0}, {"from": DEV0}, DEPLOYMENT)]
        self.assertEqual(self.mine(), sent)
        call = {"to": mined(rpc, sent[2])["contractAddress"]}
        change = rpc("eth_sendTransaction", call | {"data": word(8)})
        self.assertEqual(rpc("eth_call", call), word(7))
        rpc("evm_setAutomine", True)
        self.assertEqual((mined(rpc, change)["blockNumber"], rpc("eth_call", call)), ("0x2", word(8)))

    def test_filters_and_subscriptions_report_new_transactions(self):
        rpc, sockets = self.rpc, [self.socket(), self.socket()]
        filters = [rpc("eth_newPendingTransactionFilter", full) for full in (False, True)]
        for socket, full in zip(sockets, (False, True), strict=True):
            socket("eth_subscribe", "newPendingTransactions", full)
        answers = post_at_once(rpc, *[request("eth_sendTransaction", PAYMENT | {"nonce": nonce}) for nonce in range(5)])
        sent = [answer["result"] for answer in answers]
        expected = [sent, [rpc("eth_getTransactionByHash", entry) for entry in sent]]
        self.assertEqual([[socket.receive()["params"]["result"] for _ in sent] for socket in sockets], expected)
        self.assertEqual([rpc("eth_getFilterChanges", entry) for entry in filters], expected)

    def test_lookups_and_encodings_agree_before_and_after_mining(self):
        rpc = self.rpc
        sent = [rpc.pay(), rpc.pay()]
        for _ in range(2):
            raw = [rpc("debug_getRawTransaction", entry) for entry in sent]
            self.assertEqual(["0x" + keccak(hexstr=entry).hex() for entry in raw], sent)
            found = [rpc("eth_getTransactionBySenderAndNonce", *key) for key in [(DEV0, 0), (DEV0, 1), (DEV0, 2), (DEV1, 0)]]
            self.assertEqual(found, [rpc("eth_getTransactionByHash", entry) for entry in sent] + [None, None])
            self.assertEqual(self.known(*sent), [True, True])
            self.mine()
        block_hash = rpc("eth_getBlockByNumber", 1, False)["hash"]
        for block in ("0x1", {"blockHash": block_hash}):
            self.assertEqual(rpc("debug_getRawTransactions", block), raw)
            receipts = [rlp.decode(bytes.fromhex(entry[4:]))[:2] for entry in rpc("debug_getRawReceipts", block)]
            self.assertEqual(receipts, [[b"\x01", gas.to_bytes(2)] for gas in (21_000, 42_000)])
            header, transactions, *_ = rlp.decode(bytes.fromhex(rpc("debug_getRawBlock", block)[2:]))
            self.assertEqual(rpc("debug_getRawHeader", block), "0x" + rlp.encode(header).hex())
            self.assertEqual(("0x" + keccak(rlp.encode(header)).hex(), header[8], len(transactions)), (block_hash, b"\x01", 2))
        self.assertEqual(rpc("debug_getRawTransactions", "0x99"), [])


class Automine(SharedNetwork):
    options = ("--port", "0")

    def test_a_batch_shares_a_block_whichever_node_gets_it(self):
        nodes = [Client(node["url"]) for node in self.rpc("testnet_network")["nodes"]]
        for height, rpc in enumerate([nodes[0], nodes[0], nodes[-1]], 1):
            wait_until("the previous block", lambda rpc=rpc, height=height: rpc.head("number") == height - 1)
            first, refused, *others = send_batch(rpc, PAYMENT, PAYMENT | {"gas": 1}, PAYMENT, PAYMENT | {"from": DEV1})
            self.assertEqual(("error" in refused, heights(rpc, [first, *others])), (True, [height] * 3))
        self.assertEqual(nodes[-1]("ranger_getFaults"), [])

    def test_a_batch_can_fund_its_own_sender(self):
        key = Account.from_key(word(99))
        batch = [signed(KEYS[0], to=key.address, value=10**18), signed(key), signed(key, nonce=1)]
        [answers] = post_at_once(self.rpc, [request("eth_sendRawTransaction", raw) for raw in batch])
        self.assertEqual(heights(self.rpc, answers), [1, 2, 2])

    def test_parallel_requests_share_a_block(self):
        def share_a_block():
            bodies = [request("eth_sendTransaction", PAYMENT | {"from": sender}) for sender in self.rpc("eth_accounts")]
            return len(set(heights(self.rpc, post_at_once(self.rpc, *bodies)))) == 1

        # On a busy machine, a request can miss the window.
        wait_until("ten parallel transactions in one block", share_a_block)

    def test_consecutive_requests_get_a_block_each_unless_a_nonce_is_missing(self):
        answers = [self.rpc.answer("eth_sendTransaction", PAYMENT | {"nonce": nonce}) for nonce in (1, 0, 2, 3)]
        self.assertEqual(heights(self.rpc, answers), [1, 1, 2, 3])


class Options(SharedNetwork):
    options = ("--port", "0", "--disable-pool-balance-checks", "--max-transactions", "2", "--auto-impersonate")

    def test_a_transaction_waits_for_its_funds(self):
        rpc = self.rpc
        spending = rpc.pay(STRANGER, to=DEV0, value=10**18 - 21_000 * GWEI, gasPrice=GWEI)
        self.assertEqual(rpc.head("number"), 0)
        rpc("evm_setAutomine", False)
        funding = rpc.pay(value=10**18, gasPrice=2 * GWEI)
        self.assertEqual((self.counts(), self.mine(), rpc("eth_getBalance", STRANGER)), ((2, 0), [funding, spending], "0x0"))

    def test_an_unaffordable_transaction_keeps_its_nonce_only_while_funds_are_pending(self):
        rpc = self.rpc
        for is_automine in (True, False):
            rpc("evm_setAutomine", is_automine)
            stuck, later = rpc.pay(value=hex(10**30), gas=hex(21_000)), rpc.pay()
            if not is_automine:
                self.mine()
            self.assertEqual((self.known(stuck, later), self.counts()), ([False, True], (0, 0)))
        sent = [rpc.pay(value=10**18, gasPrice=3 * GWEI)] + [rpc.pay(STRANGER, to=DEV0, gas=21_000, gasPrice=2 * GWEI) for _ in range(2)]
        self.assertEqual(self.mine(), sent)

    def test_a_block_drops_what_it_cannot_pay_for_or_hold(self):
        rpc = self.rpc
        rpc("evm_setAutomine", False)
        dropped = [rpc.pay(value=hex(10**30), gas=hex(21_000)), rpc.pay(nonce=1), rpc.pay(DEV1, gas=hex(20_000_000))]
        rpc("evm_setBlockGasLimit", hex(10_000_000))
        self.assertEqual((self.mine(), [rpc("eth_getTransactionByHash", sent) for sent in dropped]), ([], [None] * 3))
        later = [rpc.pay(sender, value="0x2") for sender in (DEV0, DEV1)]
        self.assertCountEqual(self.mine(), later)

    def test_the_number_of_transactions_is_limited_only_under_automine(self):
        self.assertEqual(heights(self.rpc, send_batch(self.rpc, *[PAYMENT] * 5)), [1, 1, 2, 2, 3])
        self.rpc("evm_setAutomine", False)
        self.assertEqual([self.rpc.pay() for _ in range(3)], self.mine())

    def test_a_long_window_collects_consecutive_requests(self):
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--transaction-coalescing-window", "2000")
        start = time.monotonic()
        self.assertEqual(heights(rpc, [rpc.answer("eth_sendTransaction", PAYMENT) for _ in range(2)]), [1, 1])
        self.assertGreaterEqual(time.monotonic() - start, 2)
