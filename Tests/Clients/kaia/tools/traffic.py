"""Blocks to export: all 21 of Klaytn's types and an ERC-20. Signed here, since none of the tools signs a fee ratio."""

import rlp
from eth_abi import encode
from eth_account import Account
from eth_utils import keccak, to_bytes, to_hex

from nodes import expect, fees
from support.compiler import compile_code
from support.paths import REPOSITORY

SOURCE = REPOSITORY / "Tests/Clients/Token.vy"
NAMES = {
    0x08: "ValueTransfer", 0x10: "ValueTransferMemo", 0x20: "AccountUpdate", 0x28: "SmartContractDeploy",
    0x30: "SmartContractExecution", 0x38: "Cancel", 0x48: "ChainDataAnchoring",
}
# What is added to the number of a type, by who pays.
SENDER, PAYER, BOTH = range(3)
SUPPLY, RATIO, GAS = 10**6, 30, 1_000_000


class Traffic:
    """Sends from a fresh account, and keeps what was sent under the names of klaytn-etl's columns."""

    def __init__(self, node, sender, payer):
        self.node, self.sender, self.payer = node, sender, payer
        self.chain_id, self.price = node.eth.chain_id, 2 * node.eth.gas_price
        self.transactions, self.tokens, self.transfers = [], [], []
        compiled = compile_code(SOURCE.read_text(encoding="utf-8"), output_formats=["bytecode", "bytecode_runtime"])
        self.code = compiled["bytecode_runtime"]
        arguments = encode(["string", "string", "uint256"], ["Ember", "EMB", SUPPLY])
        for paying in SENDER, PAYER, BOTH:
            self.each_type(paying, to_bytes(hexstr=compiled["bytecode"]) + arguments)
        self.ethereum_transfer()
        receipts = [node.receipt(one["hash"]) for one in self.transactions]
        expect(all(one.status == 1 for one in receipts), "a transaction to export has failed")
        self.heights = range(receipts[0].blockNumber, receipts[-1].blockNumber + 1)

    def each_type(self, paying, deployment):
        me, friend = to_bytes(hexstr=self.sender.address), to_bytes(hexstr=Account.create().address)
        token = keccak(rlp.encode([me, len(self.transactions)]))[12:]
        self.tokens.append(to_hex(token))
        self.send(0x28, paying, [b"", 0, me, deployment, 0], behind_ratio=[0])
        self.moved(bytes(20), me, SUPPLY)
        call = keccak(text="transfer(address,uint256)")[:4] + encode(["address", "uint256"], [friend, 7])
        self.send(0x30, paying, [token, 0, me, call])
        self.moved(me, friend, 7)
        self.send(0x08, paying, [friend, 1, me], value=1)
        self.send(0x10, paying, [friend, 2, me, b"hello"], value=2)
        self.send(0x20, paying, [me, b"\x01\xc0"])
        self.send(0x38, paying, [me])
        self.send(0x48, paying, [me, b"anchor"])

    def moved(self, source, target, value):
        self.transfers.append({
            "transaction_hash": self.transactions[-1]["hash"], "token_address": self.tokens[-1],
            "from_address": to_hex(source), "to_address": to_hex(target), "value": value})

    def signatures(self, account, *parts):
        signed = account.unsafe_sign_hash(keccak(rlp.encode([*parts, self.chain_id, 0, 0])))
        return [[35 + 2 * self.chain_id + signed.v - 27, signed.r, signed.s]]

    def send(self, base, paying, fields, behind_ratio=(), value=0):
        kind, payer = base + paying, to_bytes(hexstr=self.payer.address)
        fields = [len(self.transactions), self.price, GAS, *fields, *([RATIO] if paying == BOTH else []), *behind_ratio]
        content = rlp.encode([kind, *fields])
        fields.append(self.signatures(self.sender, content))
        handed = bytes([kind]) + rlp.encode(fields)
        if paying != SENDER:
            fields += [payer, self.signatures(self.payer, content, payer)]
        name = ["TxType{}", "TxTypeFeeDelegated{}", "TxTypeFeeDelegated{}WithRatio"][paying].format(NAMES[base])
        self.submit(bytes([kind]) + rlp.encode(fields), handed, paying, tx_type=name, tx_type_int=kind, value=value)

    def ethereum_transfer(self):
        fields = {"to": self.payer.address, "value": 3, "gas": GAS, "nonce": len(self.transactions)}
        raw = self.sender.sign_transaction(fields | fees(self.node) | {"chainId": self.chain_id}).raw_transaction
        self.submit(raw, raw, SENDER, tx_type="TxTypeEthereumDynamicFee", tx_type_int=0x7802, value=3)

    def submit(self, raw, handed, paying, **columns):
        self.node.ask("klay_sendRawTransaction", to_hex(raw))
        self.transactions.append(columns | {
            "hash": to_hex(keccak(raw)), "sender_tx_hash": to_hex(keccak(handed)),
            "from_address": self.sender.address.lower(), "nonce": len(self.transactions), "gas": GAS,
            "fee_payer": None if paying == SENDER else self.payer.address.lower(),
            "fee_ratio": [0, 100, RATIO][paying]})
