"""Holds the nodes to what docs/features/klaytn.md says of JSON-RPC, with transactions that firetower.klaytn encodes.

The laws run side by side, each with new accounts. A development account gives them KLAY, and nothing stays in the pool.
A failure names each law that is broken.
"""

import base64
import json
import pathlib
import secrets
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import requests
import rlp
from eth_account import Account
from eth_keys.datatypes import PrivateKey
from eth_utils import decode_hex, encode_hex, keccak
from firetower import klaytn
from firetower.fee_delegation import send_as_fee_payer, sign_as_sender
from firetower.klaytn import ANCHOR, CANCEL, DELEGATED, DEPLOY, EXECUTE, MEMO, SHARED, TRANSFER, UPDATE
from websockets.sync.client import connect

from nodes import DEADLINE, Difference, expect, fees, rangers, same, validated
from support.client_network import ClientNetwork
from support.web3_helpers import equal

NAMES = {
    TRANSFER: "ValueTransfer", MEMO: "ValueTransferMemo", UPDATE: "AccountUpdate", DEPLOY: "SmartContractDeploy",
    EXECUTE: "SmartContractExecution", CANCEL: "Cancel", ANCHOR: "ChainDataAnchoring"}
# By who pays.
TITLES = ("TxType{}", "TxTypeFeeDelegated{}", "TxTypeFeeDelegated{}WithRatio")
SURCHARGES = (0, 10_000, 15_000)
GAS = 300_000
UNKNOWN = "0x" + "ab" * 32
# Gives its input to vmLog, and answers what feePayer does.
PROBE = bytes.fromhex("365f5f37" "5f5f365f5f6103fd5af150" "60145f5f5f6103fe5afa50" "60145ff3")
# Deployments by their txError: memory beyond all gas, REVERT, INVALID, 24,577 bytes of code.
FAILING = {7: "63ffffffff51", 9: "5f5ffd", 2: "fe", 6: "6160015ff3"}


def has(what, found, expected):
    wrong = [name for name in expected if found.get(name, "missing") != expected[name]]
    equal(what, {name: found.get(name, "missing") for name in wrong}, {name: expected[name] for name in wrong})


def once_each(members):
    expect(len(dict(members)) == len(members), f"an object has a member twice: {sorted(name for name, _ in members)}")
    return dict(members)


def post(node, *calls):
    """The answers to a batch of (method, parameter, ...). No object in them has a member twice."""
    batch = [{"jsonrpc": "2.0", "id": id, "method": call[0], "params": call[1:]} for id, call in enumerate(calls)]
    answers = requests.post(node.url, json=batch, timeout=DEADLINE).json(object_pairs_hook=once_each)
    return sorted(answers, key=lambda answer: answer["id"])


def results(node, *calls):
    answers = post(node, *calls)
    for call, answer in zip(calls, answers, strict=True):
        expect("result" in answer, f"{node.url}: {call}: {answer.get('error')}")
    return [answer["result"] for answer in answers]


def shown(value):
    return value if isinstance(value, bool) else hex(value) if isinstance(value, int) else encode_hex(value)


def signatures(triples):
    return [dict(zip("VRS", map(hex, triple))) for triple in triples]


def request(transaction, *without):
    """The object by which a node is asked to sign it."""
    fields = {name: shown(value) for name, value in transaction.fields.items() if name not in without}
    return {"typeInt": transaction.type} | fields | ({"to": None} if transaction.kind == DEPLOY else {})


def deployment(code):
    return bytes([0x60, len(code)]) + bytes.fromhex("8060095f395ff3") + code


class Person:
    def __init__(self, secret=None):
        self.key = PrivateKey(secret or secrets.token_bytes(32))
        self.public, self.nonce = self.key.public_key, 0
        self.address, self.bytes = self.public.to_address(), self.public.to_canonical_address()


class Chain:
    """The network as one law sees it: through one node, with a sender and a fee payer of its own."""

    funding = threading.Lock()

    def __init__(self, nodes, node, network, folder):
        self.nodes, self.node, self.folder = nodes, node, folder
        self.entry = next(entry for entry in network["nodes"] if entry["rpcUrl"] == node.url)
        # Those whose keys the nodes have.
        self.known = [Person(decode_hex(account["privateKey"])) for account in network["accounts"][:3]]
        self.id, self.price = node.eth.chain_id, 2 * node.eth.gas_price
        self.sender, self.payer, self.friend = Person(), Person(), Person()
        self.probe = keccak(rlp.encode([self.payer.bytes, 0]))[12:]
        gift = {"from": self.known[0].address, "value": hex(100 * GAS * self.price)}
        with self.funding:
            sent = [nodes[0].ask("eth_sendTransaction", gift | {"to": one.address}) for one in (self.sender, self.payer)]
        self.sealed(*sent)

    def ask(self, *call):
        return results(self.node, call)[0]

    def agreed(self, *calls):
        return same(self.nodes, calls[0][0], lambda node: results(node, *calls))

    def refuse(self, words, *call):
        (answer,) = post(self.node, call)
        error = answer.get("error")
        expect(error and words in error["message"], f"{call} is answered with {answer}, expected an error about {words!r}")
        return error

    def draft(self, number, person=None, **fields):
        """An unsigned transaction with the next nonce, which it does not use up."""
        person, kind = person or self.sender, number & ~7
        usual = {
            "nonce": person.nonce, "gasPrice": self.price, "gas": GAS, "from": person.bytes, "value": 1, "feeRatio": 30,
            "to": {DEPLOY: b"", EXECUTE: self.probe}.get(kind, self.friend.bytes), "humanReadable": False,
            "input": deployment(PROBE) if kind == DEPLOY else b"hello", "codeFormat": 0,
            "key": klaytn.encode_key(klaytn.LEGACY)}
        return klaytn.Transaction(number, {name: usual[name] for name in klaytn.field_names(number)} | fields)

    def next(self, number, person=None, **fields):
        person = person or self.sender
        signed = self.draft(number, person, **fields).signed(self.id, person.key)
        person.nonce += 1
        return signed.paid_by(self.payer.bytes, self.id, self.payer.key) if signed.is_delegated else signed

    def update(self, key, person=None):
        return self.next(UPDATE, person, key=klaytn.encode_key(key))

    def deploy_probe(self):
        self.send(self.next(DEPLOY, self.payer))

    def send(self, *transactions):
        hashes = self.ask("klay_sendRawTransactions", [encode_hex(one.raw) for one in transactions])
        equal("the hashes of what was sent", hashes, [one.hash for one in transactions])
        return self.sealed(*hashes)

    def sealed(self, *hashes):
        """Their receipts, once every node has them."""
        height = max(self.node.receipt(hash)["blockNumber"] for hash in hashes)
        for node in self.nodes:
            node.reach(height)
        return results(self.node, *(("klay_getTransactionReceipt", hash) for hash in hashes))


# Reading


def all_types_are_read(chain):
    chain.deploy_probe()
    sent = [chain.next(number) for number in klaytn.TYPES]
    for place, one in enumerate(sent):
        method = ("eth", "klay")[place % 2] + "_sendRawTransaction"
        equal(method, chain.ask(method, encode_hex(one.raw)), one.hash)
    receipts = chain.sealed(*(one.hash for one in sent))
    equal("the receipts", chain.agreed(*(("kaia_getTransactionReceipt", one.hash) for one in sent)), receipts)
    for one, receipt in zip(sent, receipts):
        read_as_klaytn(chain, one, receipt)
        read_by_sender_hash(chain, one, receipt)
        read_with_web3(chain, one, receipt)
        trace(chain, one, receipt)
    used = {one.type: int(receipt["gasUsed"], 16) for one, receipt in zip(sent, receipts)}
    for kind in NAMES:
        equal(f"the surcharges of {NAMES[kind]}", tuple(used[kind + who] - used[kind] for who in range(3)), SURCHARGES)
    read_consensus_info(chain, receipts)


def as_legacy(one):
    v, r, s = map(hex, one.signatures[0])
    to = one.fields.get("to", one.fields["from"])
    return {"type": "0x0", "hash": one.hash, "to": encode_hex(to) if to else None, "v": v, "r": r, "s": s}


def read_as_klaytn(chain, one, receipt):
    """In a batch each call is answered in the manner of its own family."""
    place = receipt["transactionIndex"]
    klay, eth, raw, *others = results(
        chain.node, ("klay_getTransactionByHash", one.hash), ("eth_getTransactionByHash", one.hash),
        ("eth_getRawTransactionByHash", one.hash), ("kaia_getTransactionByHash", one.hash),
        ("klay_getTransactionByBlockNumberAndIndex", receipt["blockNumber"], place),
        ("klay_getTransactionByBlockHashAndIndex", receipt["blockHash"], place))
    title = TITLES[one.type - one.kind].format(NAMES[one.kind])
    has(title, klay, request(one) | {"type": title, "signatures": signatures(one.signatures), "senderTxHash": one.sender_hash})
    if one.is_delegated:
        has(title, klay, {"feePayer": chain.payer.address, "feePayerSignatures": signatures(one.fee_payer_signatures)})
    equal(f"{title} by other methods", others, [klay] * 3)
    has(f"the receipt of {title}", receipt, klay | {"hash": "missing", "transactionHash": one.hash, "status": "0x1", "txError": "missing"})
    has(f"{title} in eth_x", eth, as_legacy(one) | {"typeInt": "missing"})
    equal(f"the bytes of {title}", klaytn.decode(decode_hex(raw)), one)


def read_by_sender_hash(chain, one, receipt):
    told, outcome, *strangers = results(chain.node, *((method, one.sender_hash) for method in (
        "klay_getTransactionBySenderTxHash", "klay_getTransactionReceiptBySenderTxHash", "klay_getTransactionByHash",
        "eth_getTransactionByHash", "eth_getTransactionReceipt", "klay_getTransactionReceipt")))
    equal("what a senderTxHash finds", (told and told["hash"], outcome), (one.hash, receipt))
    if one.is_delegated:
        equal("what it finds in the place of a transaction's hash", strangers, [None] * 4)


def read_with_web3(chain, one, receipt):
    eth = chain.node.eth
    told, outcome = eth.get_transaction(one.hash), eth.get_transaction_receipt(one.hash)
    height, place = told["blockNumber"], told["transactionIndex"]
    equal("a transaction in its block", eth.get_block(height, True)["transactions"][place], told)
    equal("a receipt in its block", eth.get_block_receipts(height)[place], outcome)
    has("a receipt in web3.py", outcome, {
        "type": 0, "to": told["to"], "gasUsed": int(receipt["gasUsed"], 16), "effectiveGasPrice": chain.price})
    equal(f"whether type {one.type} has made a contract", bool(outcome["contractAddress"]), one.kind == DEPLOY)


def trace(chain, one, receipt):
    call = ("debug_traceTransaction", one.hash)
    steps, calls = results(chain.node, call, (*call, {"tracer": "callTracer"}))
    has(f"the trace of type {one.type}", steps, {"failed": False, "gas": int(receipt["gasUsed"], 16)})
    has(f"the calls of type {one.type}", calls, {"from": receipt["from"], "gasUsed": receipt["gasUsed"]})
    if one.kind == EXECUTE:
        equal("the fee payer in a trace", steps["returnValue"], encode_hex(one.fee_payer or one.fields["from"]))


def read_consensus_info(chain, receipts):
    method = "klay_getBlockWithConsensusInfoBy"
    for height, hash in {(one["blockNumber"], one["blockHash"]) for one in receipts}:
        before = hex(int(height, 16) - 1)
        block, by_hash, span, committee, listed = results(
            chain.node, (method + "Number", height), (method + "Hash", hash), (method + "NumberRange", before, height),
            ("klay_getCommittee", height), ("klay_getBlockReceipts", hash))
        equal("the heights of a range", set(span), {before, height})
        equal("a block by hash and in a range", [by_hash, span[height]], [block] * 2)
        equal("its committee", sorted(block["committee"]), sorted(committee))
        expect(block["proposer"] in committee, f"{block['proposer']} has proposed, and is not in the committee")
        for receipt in (one for one in receipts if one["blockHash"] == hash):
            place = int(receipt["transactionIndex"], 16)
            equal("a receipt in its block", [block["transactions"][place], listed[place]], [receipt] * 2)
    chain.refuse("1 to 64", method + "NumberRange", "0x2", "0x1")
    chain.node.reach(0x41)
    chain.refuse("1 to 64", method + "NumberRange", "0x1", "0x41")


def what_waits_looks_like_legacy(chain):
    first, second = chain.next(TRANSFER), chain.next(CANCEL + DELEGATED)
    with connect(chain.entry["wsUrl"], open_timeout=DEADLINE, max_queue=None) as socket:
        socket.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_subscribe", "params": ["newPendingTransactions", True]}))
        socket.recv(DEADLINE)
        chain.ask("klay_sendRawTransaction", encode_hex(second.raw))
        pool, early = results(
            chain.node, ("txpool_contentFrom", chain.sender.address), ("klay_getTransactionBySenderTxHash", second.sender_hash))
        chain.send(first)
        chain.sealed(second.hash)
        heard = {}
        while heard.get("hash") != second.hash:
            heard = json.loads(socket.recv(DEADLINE), object_pairs_hook=once_each)["params"]["result"]
    has("a transaction in a subscription", heard, as_legacy(second))
    has("a transaction in the pool", pool["queued"]["1"], as_legacy(second))
    equal("what a senderTxHash finds before it is sealed", early, None)
    equal("whether such hashes are indexed", chain.ask("klay_isSenderTxHashIndexingEnabled"), True)
    equal("the receipt of an unknown one", chain.ask("klay_getTransactionReceiptBySenderTxHash", UNKNOWN), None)


def failures_have_numbers(chain):
    # Enough to pay for the long code, which would else be out of gas as well.
    sent = [chain.next(DEPLOY + DELEGATED, gas=6_000_000, input=bytes.fromhex(code)) for code in FAILING.values()]
    for number, receipt in zip(FAILING, chain.send(*sent)):
        has("a receipt of a failure", receipt, {"status": "0x0", "txError": hex(number)})
        has("the same in eth_x", chain.ask("eth_getTransactionReceipt", receipt["transactionHash"]), {"txError": "missing"})


def anchors_are_decoded(chain):
    method = "klay_getDecodedAnchoringTransactionByHash"
    roots = {name: keccak(text=name) for name in ("blockHash", "transactionsRoot", "parentHash", "receiptsRoot", "stateRoot")}
    counts = {"blockNumber": 500, "blockCount": 6, "txCount": 7}
    data = rlp.encode([0, rlp.encode([*roots.values(), *counts.values()])])
    good, garbled, memo = chain.next(ANCHOR + SHARED, input=data), chain.next(ANCHOR), chain.next(MEMO, input=data)
    chain.send(good, garbled, memo)
    equal("an anchor", chain.agreed((method, good.hash)), [{name: shown(root) for name, root in roots.items()} | counts])
    chain.refuse("not in a known anchoring format", method, garbled.hash)
    chain.refuse("type", method, memo.hash)


def contracts_write_to_the_log(chain):
    chain.deploy_probe()
    tried, sealed, beyond = (secrets.token_hex(8) for _ in range(3))
    chain.ask("klay_call", {"to": shown(chain.probe), "input": shown(tried.encode())}, "latest")
    chain.send(chain.next(EXECUTE, input=(sealed.rjust(1024, ".") + beyond).encode()))
    log = chain.folder / chain.entry["log"]
    chain.node.wait("the text of vmLog is in the log", lambda: sealed.encode() in log.read_bytes())
    counts = [log.read_bytes().count(text.encode()) for text in (sealed, tried, beyond)]
    equal("how often the log has a sealed text, that of a call, and what is beyond 1,024 bytes", counts, [1, 0, 0])


# Sending


def the_node_signs_as_we_do(chain):
    sender, payer = chain.known[:2]
    for number in klaytn.TYPES:
        ours = chain.draft(number, sender).signed(chain.id, sender.key)
        theirs = chain.ask("klay_signTransaction", request(ours))
        equal(f"type {number} as the node signs it", theirs["raw"], shown(ours.sender_raw))
        equal("its senderTxHash", theirs["tx"]["senderTxHash"], ours.sender_hash)
        if ours.is_delegated:
            paid = ours.paid_by(payer.bytes, chain.id, payer.key)
            for form in ({"senderRawTransaction": theirs["raw"]}, request(ours) | {"signatures": signatures(ours.signatures)}):
                found = chain.ask("klay_signTransactionAsFeePayer", form | {"feePayer": payer.address})
                equal(f"type {number} as the node pays it", (found["raw"], found["tx"]["hash"]), (shown(paid.raw), paid.hash))


def fields_are_those_of_the_type(chain):
    sign, sender = "klay_signTransaction", chain.known[0]
    for number, name in [(TRANSFER, "to"), (TRANSFER, "value"), (MEMO, "input"), (UPDATE, "key"), (CANCEL + SHARED, "feeRatio")]:
        chain.refuse(name, sign, request(chain.draft(number, sender), name))
    cancel = request(chain.draft(CANCEL, sender))
    for name, value in {
        "to": sender.address, "value": "0x1", "input": "0x01", "key": "0x01c0", "feeRatio": "0x1", "feePayer": sender.address,
        "maxFeePerGas": "0x1", "accessList": [], "codeFormat": "0x0",
    }.items():
        chain.refuse(name, sign, cancel | {name: value})
    for ratio in ("0x0", "0x64"):
        chain.refuse("atio", sign, cancel | {"typeInt": CANCEL + SHARED, "feeRatio": ratio})
    chain.refuse("type", sign, cancel | {"typeInt": 0x18})
    chain.refuse("unknown account", sign, request(chain.draft(CANCEL)))
    chain.refuse("feePayer", "eth_sendTransaction", {"from": sender.address, "to": sender.address, "feePayer": sender.address})
    signed = chain.draft(CANCEL + DELEGATED).signed(chain.id, chain.sender.key)
    chain.refuse("feePayer", sign + "AsFeePayer", {"senderRawTransaction": shown(signed.raw)})
    chain.refuse("unknown account", sign + "AsFeePayer", {"senderRawTransaction": shown(signed.raw), "feePayer": chain.payer.address})
    chain.refuse("invalid fee payer", "klay_sendRawTransaction", shown(signed.raw))
    for name in ("nonce", "gasPrice", "gas"):
        rest = {"signatures": signatures(signed.signatures), "feePayer": sender.address}
        chain.refuse(name, sign + "AsFeePayer", request(signed, name) | rest)


def the_node_signs_for_those_who_name_its_keys(chain):
    one, two, three = (person.public for person in chain.known)
    own = klaytn.public(chain.payer.public)
    chain.send(
        chain.update(klaytn.multisig(2, (1, one), (1, chain.sender.public), (1, two))),
        chain.update(klaytn.roles(own, own, klaytn.public(three)), chain.payer))

    def bare(number, **fields):
        return request(chain.draft(number, **fields), "nonce", "gas", "gasPrice")

    payer = {"feePayer": chain.payer.address}
    sent = [chain.ask("klay_sendTransaction", form) for form in (bare(TRANSFER), bare(MEMO, input=b"x" * 3000))]
    signed = chain.ask("klay_signTransaction", bare(TRANSFER + DELEGATED))
    sent.append(chain.ask("klay_sendTransactionAsFeePayer", payer | {"senderRawTransaction": signed["raw"]}))
    # The fee payer may also be the first to sign.
    promise = chain.ask("klay_signTransactionAsFeePayer", bare(CANCEL + SHARED) | payer)["tx"]
    known = {name: promise[name] for name in ("nonce", "gas", "gasPrice", "feePayer", "feePayerSignatures")}
    sent.append(chain.ask("klay_sendTransaction", bare(CANCEL + SHARED) | known))
    plain, long, paid, shared = chain.sealed(*sent)
    has("a transfer with two signatures", plain, {"nonce": "0x1", "gas": hex(90_000), "gasUsed": hex(36_000)})
    expect(long["status"] == "0x1" and int(long["gas"], 16) > 90_000, f"a long memo is given {long['gas']} gas")
    has("the transfer with a fee payer", paid, payer | {"gasUsed": hex(46_000), "senderTxHash": signed["tx"]["senderTxHash"]})
    has("what the fee payer has signed first", shared, known)
    chain.refuse("unknown account", "klay_signTransaction", request(chain.draft(CANCEL, chain.payer)))


def the_node_adds_its_signature_to_ours(chain):
    chain.send(chain.update(klaytn.multisig(2, (1, chain.sender.public), (1, chain.known[0].public))))
    half = chain.next(TRANSFER)
    chain.refuse("invalid sender", "klay_sendRawTransaction", shown(half.raw))
    (receipt,) = chain.sealed(chain.ask("klay_sendTransaction", request(half) | {"signatures": signatures(half.signatures)}))
    equal("the signatures", receipt["signatures"], signatures(half.signed(chain.id, chain.known[0].key).signatures))


def one_refusal_does_not_stop_the_others(chain):
    first, last = chain.next(TRANSFER), chain.next(CANCEL)
    error = chain.refuse("transaction 1", "klay_sendRawTransactions", [shown(first.raw), "0x08c0", shown(last.raw)])
    equal("the hashes of the others", error["data"], [first.hash, None, last.hash])
    chain.sealed(first.hash, last.hash)


def ethereum_comes_in_an_envelope(chain):
    fields = {"to": chain.friend.bytes, "gas": 21_000, "chainId": chain.id} | fees(chain.node)
    for nonce, prefix in enumerate((b"\x78", b"")):
        signed = Account.sign_transaction(fields | {"nonce": nonce}, chain.sender.key)
        hash = chain.ask("klay_sendRawTransaction", shown(prefix + bytes(signed.raw_transaction)))
        equal("the hash of Ethereum's transaction", hash, shown(signed.hash))
        has("its receipt", chain.sealed(hash)[0], {"type": "TxTypeEthereumDynamicFee", "typeInt": 0x7802})


def estimates_are_enough(chain):
    chain.deploy_probe()
    key, sent = klaytn.encode_key(klaytn.public(chain.sender.public)), []
    for number in klaytn.TYPES:
        fields = {"key": key} if number & ~7 == UPDATE else {}
        gas = chain.ask("klay_estimateGas", request(chain.draft(number, **fields), "nonce", "gas", "gasPrice"))
        sent.append(chain.next(number, gas=int(gas, 16), **fields))
    for receipt in chain.send(*sent):
        gas, used = int(receipt["gas"], 16), int(receipt["gasUsed"], 16)
        expect(receipt["status"] == "0x1" and gas < 1.1 * used, f"{receipt['type']} has used {used} of {gas} estimated gas")
    call = {"from": Person().address, "to": shown(chain.probe), "gasPrice": hex(chain.price), "gas": hex(GAS)}
    chain.refuse("funds", "eth_call", call, "latest")
    equal("a call for which the fee is lent", chain.ask("klay_call", call, "latest"), call["from"])
    call["feePayer"] = chain.payer.address
    equal("the fee payer that a call sees", chain.ask("klay_call", call, "latest"), chain.payer.address)
    chain.ask("klay_estimateGas", call | {"typeInt": EXECUTE + DELEGATED, "input": "0x", "value": "0x0"})


def calls_and_traces_know_the_types(chain):
    chain.deploy_probe()
    equal("an anchor as a call", chain.ask("klay_call", request(chain.draft(ANCHOR, input=b"\xfe"), "gasPrice"), "latest"), "0x")
    call = request(chain.draft(EXECUTE + DELEGATED, chain.friend, value=0))
    equal("a call by somebody without KLAY", chain.ask("klay_call", call, "latest"), chain.friend.address)
    (block,) = chain.ask("eth_simulateV1", {"blockStateCalls": [{"calls": [call | {"feePayer": chain.payer.address}]}]})
    equal("who pays in a simulation", block["calls"][0]["returnData"], chain.payer.address)
    update = chain.update(klaytn.FAIL)
    chain.send(update)
    trace = chain.ask("debug_traceTransaction", update.hash, {"tracer": "prestateTracer", "tracerConfig": {"diffMode": True}})
    expect(trace["post"].get(f"0x{0x408:040x}", {}).get("storage"), f"the trace of an update lacks the key: {trace}")


def what_cannot_be_sent_has_no_estimate(chain):
    unreachable = chain.draft(UPDATE, key=klaytn.encode_key(klaytn.multisig(5, (1, chain.friend.public))))
    chain.deploy_probe()
    for draft in (chain.draft(TRANSFER, to=chain.probe), chain.draft(EXECUTE, to=chain.friend.bytes), unreachable):
        chain.refuse("", "klay_sendRawTransaction", shown(draft.signed(chain.id, chain.sender.key).raw))
        chain.refuse("", "klay_estimateGas", request(draft, "nonce", "gas", "gasPrice"))


# Keys


def keys_are_encoded(chain):
    one, two = (person.public for person in chain.known[:2])
    simple = [klaytn.NIL, klaytn.LEGACY, klaytn.FAIL, klaytn.public(one), klaytn.multisig(3, (1, one), (2, two))]
    for key in [*simple, klaytn.roles(*simple[2:]), klaytn.roles(klaytn.NIL, simple[3])]:
        raw = klaytn.encode_key(key)
        equal("a key that the sample decodes", klaytn.decode_key(raw), key)
        equal("an encoded key", chain.ask("klay_encodeAccountKey", key), shown(raw))
        equal("a decoded key", chain.ask("klay_decodeAccountKey", shown(raw)), key)
    for raw in ("0x", "0x06c0", "0x02c0", "0x01c000"):
        chain.refuse("invalid account key", "klay_decodeAccountKey", raw)
    for key in ({}, {"keyType": 6, "key": {}}, {"keyType": 2, "key": {"x": "0x1", "y": "0x1"}}):
        chain.refuse("invalid argument", "klay_encodeAccountKey", key)


def an_update_holds_at_once(chain):
    sender, old, new = chain.sender, chain.sender.key, chain.known[1]
    key = klaytn.public(new.public)
    update = chain.update(key)
    sender.key = new.key
    height = int(chain.send(update, chain.next(TRANSFER))[0]["blockNumber"], 16)
    for block, expected in [(hex(height - 1), klaytn.LEGACY), (hex(height), key), ("latest", key)]:
        told, account = chain.agreed(("klay_getAccountKey", sender.address, block), ("klay_getAccount", sender.address, block))
        equal(f"the key at {block}", (told, account["account"]["key"]), (expected, expected))
    chain.refuse("invalid sender", "klay_sendRawTransaction", shown(chain.draft(TRANSFER).signed(chain.id, old).raw))
    fields = {"to": sender.bytes, "gas": 21_000, "chainId": chain.id, "nonce": sender.nonce, "gasPrice": chain.price}
    chain.refuse("key", "eth_sendRawTransaction", shown(Account.sign_transaction(fields, old).raw_transaction))
    for block, right, wrong in [(hex(height - 1), old, new.key), ("latest", new.key, old)]:
        recover(chain, block, right, wrong)


def recover(chain, block, right, wrong):
    address, draft = chain.sender.address, chain.draft(TRANSFER + DELEGATED)
    signed = draft.signed(chain.id, right)
    # Kaia's libraries put a blank in the place of a fee payer that has not signed.
    blank = replace(signed, fee_payer=bytes(20), fee_payer_signatures=((1, 0, 0),))
    for one in (signed, blank, signed.paid_by(chain.payer.bytes, chain.id, chain.payer.key)):
        equal("the sender", chain.ask("klay_recoverFromTransaction", shown(one.raw), block), address)
    chain.refuse("invalid sender", "klay_recoverFromTransaction", shown(draft.signed(chain.id, wrong).raw), block)
    for prefix in (b"Ethereum", b"Klaytn"):
        made = (key.sign_msg(b"\x19" + prefix + b" Signed Message:\n5hello") for key in (right, wrong))
        good, bad = (shown(one.to_bytes()[:64] + bytes([27 + one.v])) for one in made)
        call = ("klay_recoverFromMessage", address, shown(b"hello"))
        equal("who has signed a text", chain.ask(*call, good, block), right.public_key.to_address())
        chain.refuse("invalid signature", *call, bad, block)


def accounts_are_described(chain):
    chain.deploy_probe()
    methods = ("klay_accountCreated", "klay_isContractAccount", "klay_getAccount")
    for address, kind, code in [(chain.payer.address, 1, b""), (shown(chain.probe), 2, PROBE)]:
        exists, is_contract, told = chain.agreed(*((method, address) for method in methods))
        equal(f"what {address} is", (exists, is_contract, told["accType"]), (True, kind == 2, kind))
        balance = chain.ask("eth_getBalance", address, "latest")
        has("its account", told["account"], {"nonce": 1, "balance": balance, "codeHash": base64.b64encode(keccak(code)).decode()})
    nobody = chain.agreed(*((method, chain.friend.address) for method in (*methods, "klay_getAccountKey")))
    equal("an account that is not there", nobody, [False, False, None, None])


def the_package_sponsors_users(chain):
    """firetower.fee_delegation picks the type and estimates enough gas, for a sender who has no KLAY."""
    web3, user, friend = chain.node.web3, Person(), chain.friend.address

    def sponsor(number, request, sender=user):
        raw = sign_as_sender(web3, request | {"gasPrice": chain.price}, sender.key)
        receipt = send_as_fee_payer(web3, raw, chain.payer.key, timeout=DEADLINE)
        has("a sponsored transaction", chain.ask("klay_getTransactionReceipt", shown(receipt["transactionHash"])), {
            "typeInt": number, "status": "0x1", "from": sender.address, "feePayer": chain.payer.address})
        return receipt

    sponsor(TRANSFER + DELEGATED, {"to": friend})
    sponsor(MEMO + DELEGATED, {"to": friend, "data": b"hello" * 100})
    probe = sponsor(DEPLOY + DELEGATED, {"data": deployment(PROBE)})["contractAddress"]
    sponsor(EXECUTE + DELEGATED, {"to": probe, "data": "0x1234", "feePayer": chain.payer.address})
    sponsor(TRANSFER + SHARED, {"to": friend, "value": 1, "feeRatio": 30}, chain.sender)
    equal("the user's balance", chain.ask("eth_getBalance", user.address, "latest"), "0x0")


LAWS = [
    all_types_are_read, estimates_are_enough, what_waits_looks_like_legacy, failures_have_numbers, anchors_are_decoded,
    contracts_write_to_the_log, the_node_signs_as_we_do, fields_are_those_of_the_type,
    the_node_signs_for_those_who_name_its_keys, the_node_adds_its_signature_to_ours, one_refusal_does_not_stop_the_others,
    ethereum_comes_in_an_envelope, keys_are_encoded, an_update_holds_at_once, accounts_are_described,
    what_cannot_be_sent_has_no_estimate, calls_and_traces_know_the_types, the_package_sponsors_users]


def run(nodes, network, options):
    def breach(place, law):
        try:
            law(Chain(nodes, nodes[place % len(nodes)], network, pathlib.Path(options.network).parent))
        except Difference as difference:
            return f"{law.__name__}: {difference}"
        return None

    with ThreadPoolExecutor(4) as pool:
        broken = [words for words in pool.map(breach, range(len(LAWS)), LAWS) if words]
    expect(not broken, "\n".join(broken))
    validated(rangers(nodes, network), max(node.eth.block_number for node in nodes))
    print(f"klaytn_rpc: {len(LAWS)} laws hold for {len(klaytn.TYPES)} types on {len(nodes)} nodes")


def test_klaytn_rpc():
    with ClientNetwork() as network:
        network.check(run)
