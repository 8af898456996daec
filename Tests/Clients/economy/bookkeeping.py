"""Drives the contracts of a running network with an economy through their ABIs, with stock web3.py, and keeps books.

An investor puts KLAY at stake and takes it back, a ranger registers, claims and resigns, and an author has services
written in Vyper that people use. Each run does so with new accounts, and an account of network.json pays for it. The
network's manifest has "economy": {"epochLength": 20, "withdrawalDelay": 10}, or little more.
Fails if in any block somebody has got another amount than fees, stakes and contributions lead to, if what must
fail does not or gives no reason, or if Klaytn's methods say something else than the contracts.
"""

import json
import pathlib
import time
from collections import Counter
from fractions import Fraction

from eth_account import Account
from eth_utils import keccak, to_checksum_address
from web3.exceptions import ContractLogicError
from web3.logs import DISCARD

from nodes import expect, fees, rangers, same, validated
from support.compiler import compile_code
from support.constants import KLAY, NOBODY
from support.web3_helpers import equal

NAMES = ("Council", "Rewards", "Staking", "Rangers", "Contributions")
# More than any call here uses that is to fail.
CALL_GAS = 500_000
# Calls in one request.
BATCH = 100
# Whom an epoch pays, in the order of their shares.
OPERATORS, SERVICES, INVESTORS, RANGERS = range(4)

SOURCE = """
interface Contributions:
    def registerMyself(payee: address): nonpayable

interface Staking:
    def totalStaking() -> uint256: view

visits: public(uint256)

@external
def visit():
    self.visits += 1

@external
def join(payee: address):
    extcall Contributions(0x0000000000000000000000000000000000000405).registerMyself(payee)

@external
@view
def staked() -> uint256:
    return staticcall Staking(0x0000000000000000000000000000000000000403).totalStaking()
"""


class Economy:
    """The contracts by the ABIs that the network gives out, and people who use them."""

    def __init__(self, nodes, network, genesis):
        self.nodes, self.node, self.eth = nodes, nodes[0], nodes[0].eth
        self.genesis, self.rules = genesis, genesis["rules"]["economy"]
        self.chain_id = same(nodes, "the chain id", lambda node: node.eth.chain_id)
        listed = same(nodes, "the list of contracts", lambda node: node.ask("council_contracts"))
        self.contracts = {
            entry["name"]: self.eth.contract(address=to_checksum_address(entry["address"]), abi=entry["abi"])
            for entry in listed
        }
        for name in NAMES:
            expect(name in self.contracts, f"there is no contract {name}: the network has no economy")
        self.council, self.rewards, self.staking, self.rangers, self.contributions = (
            self.contracts[name].functions for name in NAMES)
        epoch, last = self.contributions.epoch().call()
        self.length = last // (epoch + 1)
        # Hundredths: of blocks for proposer and funds, of epochs for groups.
        self.split = self.rewards.split().call()
        self.ratio = [int(share) for share in self.node.ask("governance_getParams")["poc.ratio"].split("/")]
        # What contracts have paid when they were called: (height, payer, receiver, peb).
        self.paid = []
        # Who is paid for which contract.
        self.services = {}
        self.fund([Account.from_key(account["privateKey"]) for account in network["accounts"]])

    def fund(self, rich):
        self.investor, self.ranger, self.author, *self.users = people = [Account.create() for _ in range(6)]
        self.heir, self.payee = Account.create().address, Account.create().address
        payer = next((a for a in rich if self.eth.get_balance(a.address) > 200 * KLAY), None)
        expect(payer, "no account of the network has 200 KLAY left")
        nonce = self.eth.get_transaction_count(payer.address, "pending")
        sent = [
            self.eth.send_raw_transaction(payer.sign_transaction({
                "to": account.address, "value": 30 * KLAY, "gas": 21_000, "nonce": nonce + index,
                "chainId": self.chain_id} | fees(self.node)).raw_transaction)
            for index, account in enumerate(people)
        ]
        for hash in sent:
            expect(self.node.receipt(hash)["status"] == 1, f"{payer.address} cannot pay")

    def address(self, name):
        return self.contracts[name].address

    def dispatch(self, account, call, value=0, gas=None):
        """Signs and sends a call; with the gas that web3.py estimates unless `gas` is given."""
        fields = {
            "from": account.address, "value": value, "chainId": self.chain_id,
            "nonce": self.eth.get_transaction_count(account.address, "pending")}
        transaction = call.build_transaction(fields | fees(self.node) | ({"gas": gas} if gas else {}))
        return self.eth.send_raw_transaction(account.sign_transaction(transaction).raw_transaction)

    def send(self, account, call, value=0, gas=None, status=1):
        receipt = self.node.receipt(self.dispatch(account, call, value, gas))
        limit = self.eth.get_transaction(receipt["transactionHash"])["gas"]
        expect(
            receipt["status"] == status,
            f"{call} by {account.address} has status {receipt['status']}, and has used {receipt['gasUsed']} of {limit} "
            f"gas{'' if gas else ', as much as was estimated'}")
        return receipt

    def refuse(self, words, call, account, value=0, block="latest"):
        """Whoever tries a call that must fail is told why."""
        try:
            found = call.call({"from": getattr(account, "address", account), "value": value}, block_identifier=block)
        except ContractLogicError as error:
            expect(words in str(error.message), f"{call} says {error.message!r}, and nothing of {words!r}")
        else:
            expect(False, f"{call} is not refused, but answers {found}; expected {words!r}")

    def told(self, receipt, name, event, **expected):
        """Holds the one event of that kind in a receipt to `expected`, and returns all it says."""
        found = getattr(self.contracts[name].events, event)().process_receipt(receipt, errors=DISCARD)
        expect(len(found) == 1, f"{len(found)} events {event} in block {receipt['blockNumber']}, expected 1")
        arguments = dict(found[0]["args"])
        expect(arguments | expected == arguments, f"the event {event} says {arguments}, expected {expected}")
        return arguments

    def views(self, call, heights):
        """What a view answers after each of these blocks."""
        with self.node.web3.batch_requests() as batch:
            for height in heights:
                batch.add(call.call(block_identifier=height))
            return batch.execute()

    def many(self, method, parameters):
        """The results of a method for each of `parameters`, in few requests."""
        found = []
        for start in range(0, len(parameters), BATCH):
            part = [(method, list(each)) for each in parameters[start:start + BATCH]]
            for (_, each), answer in zip(part, self.node.web3.provider.make_batch_request(part)):
                expect("result" in answer, f"{method}{each}: {answer.get('error')}")
                found.append(answer["result"])
        return found

    def balances(self, address, heights):
        return [int(found, 16) for found in self.many("eth_getBalance", [(address, hex(h)) for h in heights])]

    def last(self, height):
        """The block with which the epoch of a block ends."""
        return -(-height // self.length) * self.length


# The council and the parameters


def compare_council(chain):
    """The contracts, and the methods that operators of Klaytn know, tell the same of members and parameters."""
    height = chain.eth.block_number
    for node in chain.nodes:
        node.reach(height)
    nodes, contracts, owners, poc, kir = chain.council.getAllAddressInfo().call(block_identifier=height)
    equal("the council's nodes", chain.council.nodes().call(block_identifier=height), nodes)
    equal("the count of members", chain.council.count().call(block_identifier=height), len(nodes))
    equal("the funds", chain.rewards.funds().call(), [poc, kir])
    equal("the shares of a block", sum(chain.rewards.shares().call()), chain.rewards.blockReward().call())
    for position, seat in enumerate(zip(nodes, contracts, owners)):
        equal(f"getCnInfo of {seat[0]}", tuple(chain.council.getCnInfo(seat[0]).call()), seat)
        equal(f"member {position}", chain.council.member(position).call()[:2], [seat[0], seat[2]])
        expect(chain.council.isMember(seat[0]).call(), f"{seat[0]} is a member and is none")
    expect(not chain.council.isMember(chain.heir).call(), f"{chain.heir} is no member and is one")
    chain.refuse("is no member", chain.council.getCnInfo(chain.heir), chain.heir)
    chain.refuse("there is no member", chain.council.member(len(nodes)), chain.heir)
    chain.refuse("votes for no member", chain.council.voteToRemove(nodes[0], True), chain.investor)
    info = same(chain.nodes, "klay_getStakingInfo", lambda node: node.ask("klay_getStakingInfo", hex(height)))
    stakes = [
        chain.staking.staking(node, owner).call(block_identifier=info["blockNum"]) // KLAY for node, owner in zip(nodes, owners)]
    told = zip(info["councilNodeAddrs"], info["councilRewardAddrs"], info["councilStakingAmounts"])
    equal(
        "klay_getStakingInfo", sorted(told), sorted(zip(map(str.lower, nodes), map(str.lower, owners), stakes)))
    equal("the staking contracts", {*contracts}, {chain.address("Staking")})
    equal("the funds of klay_getStakingInfo", [info["kifAddr"], info["kefAddr"]], [poc.lower(), kir.lower()])
    parameters = same(chain.nodes, "governance_getParams", lambda node: node.ask("governance_getParams", hex(height)))
    for name, found in {
        "reward.minimumstake": str(chain.staking.minimumStake().call() // KLAY),
        "ranger.bond": str(chain.rangers.bond().call() // KLAY),
        "reward.mintingamount": str(chain.rewards.blockReward().call()),
        "reward.ratio": "/".join(map(str, chain.rewards.split().call())),
    }.items():
        equal(name, parameters[name], found)
    # Members are told why, too: a call needs no key.
    chain.refuse(
        "a member keeps", chain.staking.approveStakingWithdrawal(nodes[0], chain.heir, min(stakes[0], 1) * KLAY),
        owners[0])


def refuse_strangers(chain):
    """What only the chain itself may do."""
    for call in (
        chain.council.succession(), chain.council.replace(b""), chain.council.beginEra(b"", 1, bytes(32)),
        chain.council.beginRecovery(b"", 1, bytes(32), bytes(32)),
        chain.rewards.distribute(chain.heir), chain.rewards.settle(chain.heir, 0), chain.contributions.closeEpoch(),
        chain.contributions.pay(OPERATORS),
    ):
        chain.refuse("only the chain itself", call, chain.investor)


# An investor


def invest(chain):
    """Puts KLAY at stake for no node, and wants some of it back."""
    owner, staking = chain.investor, chain.staking
    chain.refuse("a stake is more than nothing", staking.delegate(NOBODY), owner)
    receipt = chain.send(owner, staking.delegate(NOBODY), value=20 * KLAY)
    chain.told(receipt, "Staking", "DelegateKaia", **{"node": NOBODY, "from": owner.address, "value": 20 * KLAY})
    height = receipt["blockNumber"]
    before, after = chain.views(staking.totalStaking(), [height - 1, height])
    equal("the growth of all stakes", after - before, 20 * KLAY)
    wish = staking.approveStakingWithdrawal
    chain.refuse("has 20 KLAY at stake, and not 21 KLAY", wish(NOBODY, chain.heir, 21 * KLAY), owner)
    chain.refuse("nothing is to be withdrawn", wish(NOBODY, chain.heir, 0), owner)
    first = approve(chain, 5 * KLAY)
    chain.refuse(f"withdrawal {first} is due at", staking.withdrawApprovedStaking(first), owner)
    chain.refuse(f"has no withdrawal {first}", staking.withdrawApprovedStaking(first), chain.author)
    chain.send(owner, staking.withdrawApprovedStaking(first), gas=CALL_GAS, status=0)
    second = approve(chain, 3 * KLAY)
    equal("what is unstaking", staking.unstaking(NOBODY, owner.address).call(), 8 * KLAY)
    chain.send(owner, staking.cancelApprovedStakingWithdrawal(second))
    equal("the state of what was cancelled", staking.getApprovedStakingWithdrawalInfo(second).call()[3], 2)
    chain.refuse(f"withdrawal {second} was cancelled", staking.withdrawApprovedStaking(second), owner)
    equal("what is at stake", staking.staking(NOBODY, owner.address).call(), 15 * KLAY)
    equal("what is unstaking", staking.unstaking(NOBODY, owner.address).call(), 5 * KLAY)
    equal("what can be lost", staking.seizable(NOBODY, owner.address, height).call(), 20 * KLAY)
    return height, first


def approve(chain, value):
    """Returns the number of the withdrawal."""
    receipt = chain.send(chain.investor, chain.staking.approveStakingWithdrawal(NOBODY, chain.heir, value))
    due = chain.eth.get_block(receipt["blockNumber"])["timestamp"] + chain.rules["withdrawalDelay"]
    id = chain.told(
        receipt, "Staking", "ApproveStakingWithdrawal", to=chain.heir, value=value, withdrawableFrom=due)["id"]
    found = chain.staking.getApprovedStakingWithdrawalInfo(id).call()
    equal(f"withdrawal {id}", found, [chain.heir, value, due, 0])
    return id


def withdraw(chain, id):
    to, value, due, _ = chain.staking.getApprovedStakingWithdrawalInfo(id).call()
    chain.node.wait(f"withdrawal {id} is due", lambda: chain.eth.get_block("latest")["timestamp"] >= due)
    receipt = chain.send(chain.investor, chain.staking.withdrawApprovedStaking(id))
    chain.told(receipt, "Staking", "WithdrawApprovedStaking", id=id, to=to, value=value)
    chain.paid.append((receipt["blockNumber"], chain.address("Staking"), to, value))
    chain.refuse(f"withdrawal {id} was paid", chain.staking.withdrawApprovedStaking(id), chain.investor)


def collect(chain, since):
    """An epoch pays each peb alike for each block at whose end it was at stake."""
    owner, contract = chain.investor.address, chain.address("Staking")
    receipt = chain.send(chain.investor, chain.staking.collect(NOBODY))
    height = receipt["blockNumber"]
    before, after = chain.balances(owner, [height - 1, height])
    found = after - before + receipt["gasUsed"] * receipt["effectiveGasPrice"]
    chain.paid.append((height, contract, owner, found))
    ends = range(chain.last(since), height, chain.length)
    expected = Fraction()
    for end in ends:
        heights = range(end - chain.length + 1, end + 1)
        own = sum(chain.views(chain.staking.staking(NOBODY, owner), heights))
        everybody = sum(chain.views(chain.staking.totalStaking(), heights))
        expected += Fraction(chain.contributions.pots().call(block_identifier=end)[INVESTORS] * own, everybody)
    # Each change of the stake may leave a fraction of a peb.
    expect(0 <= expected - found < 8, f"the stake has brought {found} peb, expected {int(expected)}")
    equal("what is left to collect", chain.staking.earned(NOBODY, owner).call(block_identifier=height), 0)
    return found


# A ranger


def watch(chain):
    """Registers, and claims what shows nothing."""
    ranger, calls = chain.ranger, chain.rangers
    bond = calls.bond().call()
    chain.refuse("is no ranger", calls.commit(bytes(32)), ranger)
    chain.refuse("the bond of a ranger is", calls.register(), ranger, value=bond - 1)
    receipt = chain.send(ranger, calls.register(), value=bond)
    chain.told(receipt, "Rangers", "Registered", ranger=ranger.address, bond=bond)
    equal("the ranger", calls.ranger(ranger.address).call(), [bond, receipt["blockNumber"], 0])
    chain.refuse("is a ranger already", calls.register(), ranger, value=bond)
    proof = b"nothing"
    hash = keccak(bytes.fromhex(ranger.address[2:]) + keccak(proof))
    chain.refuse("has not committed to this proof", calls.claim(proof, b""), ranger)
    committed = chain.send(ranger, calls.commit(hash))
    chain.told(committed, "Rangers", "Committed", ranger=ranger.address, hash=hash)
    chain.refuse("has committed to that already", calls.commit(hash), ranger)
    first = committed["blockNumber"] + chain.rules["claimDelay"]
    chain.refuse(f"can be claimed from block {first} on", calls.claim(proof, b""), ranger, block=committed["blockNumber"])
    equal("the block of the commitment", calls.commitment(ranger.address, hash).call(), committed["blockNumber"])
    chain.refuse("is no member", calls.announceDrill(ranger.address, hash, b""), ranger)
    member = chain.council.nodes().call()[0]
    chain.refuse("has not signed this", calls.announceDrill(member, hash, b""), ranger)
    chain.refuse("this is not the block of the drill", calls.openDrill(member, hash, b""), ranger)
    return receipt["blockNumber"], lambda: claim(chain, proof, first)


def claim(chain, proof, first):
    chain.node.reach(first)
    chain.refuse("no fault proof", chain.rangers.claim(proof, b""), chain.ranger)
    chain.send(chain.ranger, chain.rangers.claim(proof, b""), gas=CALL_GAS, status=0)


def answer(chain, since):
    """What a ranger is asked once an epoch has passed with it follows from its address and from a hash."""
    first = chain.last(since) + chain.length + 1
    chain.node.reach(first + 1)
    ranger = chain.ranger.address
    epoch, height, draw = chain.rangers.question(ranger).call(block_identifier=first + 1)
    drawn = int.from_bytes(keccak(chain.eth.get_block(first)["hash"] + bytes.fromhex(ranger[2:])), "big")
    rest, place = divmod(drawn, chain.length)
    equal("the question", [epoch, height, draw], [(first - 2) // chain.length, first - 1 - place, rest])
    chain.refuse(
        f"this is not the header of block {height}", chain.rangers.watch(b"", b"", 1, []), chain.ranger, block=first + 1)


def resign(chain):
    receipt = chain.send(chain.ranger, chain.rangers.resign())
    due = chain.eth.get_block(receipt["blockNumber"])["timestamp"] + chain.rules["withdrawalDelay"]
    chain.told(receipt, "Rangers", "Resigned", ranger=chain.ranger.address, withdrawableFrom=due)
    chain.refuse(f"the bond is due at {due}", chain.rangers.withdrawBond(), chain.ranger)
    chain.refuse("is no ranger", chain.rangers.resign(), chain.ranger)
    return due


def leave(chain, due):
    bond = chain.rangers.ranger(chain.ranger.address).call()[0]
    chain.node.wait("the bond is due", lambda: chain.eth.get_block("latest")["timestamp"] >= due)
    height = chain.send(chain.ranger, chain.rangers.withdrawBond())["blockNumber"]
    chain.paid.append((height, chain.address("Rangers"), chain.ranger.address, bond))
    equal("who was a ranger", chain.rangers.ranger(chain.ranger.address).call(), [0, 0, 0])


# An author and its users


def serve(chain):
    """Deploys two services: one that its author registers, and one that speaks for itself."""
    author, calls = chain.author, chain.contributions
    compiled = compile_code(SOURCE, output_formats=["abi", "bytecode"])
    nonce = chain.eth.get_transaction_count(author.address)
    own, other = (
        chain.eth.contract(address=chain.send(author, chain.eth.contract(**compiled).constructor())["contractAddress"],
                           abi=compiled["abi"]) for _ in range(2))
    chain.refuse("has not deployed", calls.registerService(own.address, nonce + 1), author)
    chain.refuse("has not deployed", calls.registerService(own.address, nonce), chain.users[0])
    receipts = [
        chain.send(author, calls.registerService(own.address, nonce)),
        chain.send(author, other.functions.join(chain.payee)),
    ]
    for receipt, service, payee in zip(receipts, (own, other), (author.address, chain.payee)):
        chain.told(receipt, "Contributions", "ServiceRegistered", service=service.address, payee=payee)
        equal("who is paid for a service", calls.service(service.address).call()[0], payee)
        chain.services[service.address] = payee
    height = chain.eth.block_number
    equal(
        "what code reads of stakes", own.functions.staked().call(block_identifier=height),
        chain.staking.totalStaking().call(block_identifier=height))
    sent = [chain.dispatch(user, own.functions.visit()) for user in chain.users]
    sent.append(chain.dispatch(chain.investor, other.functions.visit()))
    heights = {chain.node.receipt(hash)["blockNumber"] for hash in sent}
    equal("how often the services were used", own.functions.visits().call() + other.functions.visits().call(), 4)
    return max(heights)


# Books


class Books:
    """What blocks have done to balances, by receipts and rules: not by what anybody says of rewards."""

    def __init__(self, chain, first, last):
        self.chain, self.heights = chain, range(first, last + 1)
        numbers = [(hex(height),) for height in self.heights]
        self.blocks = dict(zip(self.heights, chain.many("eth_getBlockByNumber", [(*n, True) for n in numbers])))
        self.receipts = dict(zip(self.heights, chain.many("eth_getBlockReceipts", numbers)))
        self.told = dict(zip(self.heights, chain.many("klay_getRewards", numbers)))
        self.growth = {height: Counter() for height in self.heights}
        self.terms = dict(zip(self.heights, chain.views(chain.rewards.blockReward(), self.heights)))
        # By height: how much was made, and how much burnt.
        self.made = {}
        for height in self.heights:
            self.transact(height)
            self.reward(height)
            if height % chain.length == 0:
                self.contribute(height)
        for height, payer, receiver, amount in chain.paid:
            self.move(height, payer, receiver, amount)

    def move(self, height, payer, receiver, amount):
        self.growth[height][payer.lower()] -= amount
        self.growth[height][receiver.lower()] += amount

    def cost(self, receipt):
        return int(receipt["gasUsed"], 16) * int(receipt["effectiveGasPrice"], 16)

    def transact(self, height):
        for transaction, receipt in zip(self.blocks[height]["transactions"], self.receipts[height]):
            self.growth[height][transaction["from"]] -= self.cost(receipt)
            if int(receipt["status"], 16) == 1 and transaction["to"]:
                self.move(height, transaction["from"], transaction["to"], int(transaction["value"], 16))

    def reward(self, height):
        """Half of the fees is burnt; the rest and what is new are divided by the ratio of the chain."""
        chain, told = self.chain, self.told[height]
        amounts = {name: told[name] for name in ("minted", "totalFee", "burntFee", "proposer", "kif", "kef")}
        paid = sum(map(self.cost, self.receipts[height]))
        equal(f"the fees of block {height}", amounts["totalFee"], paid)
        shares = told["rewards"]
        equal(f"what block {height} has given", sum(shares.values()), amounts["minted"] + paid - amounts["burntFee"])
        if paid:
            proposer = to_checksum_address(self.blocks[height]["miner"])
            minted, burnt, _, accounts, parts = chain.rewards.division(proposer, paid).call(block_identifier=height)
            found = Counter()
            for account, amount in zip(accounts, parts):
                found[account.lower()] += amount
            equal(
                f"division() in block {height}", [minted, burnt, found],
                [amounts["minted"], amounts["burntFee"], shares])
        if chain.rules.get("proposerPart") is None:
            minted = self.terms[height]
            whole = minted + paid // 2
            _, poc, kir = (whole * share // 100 for share in chain.split)
            equal(f"the division of block {height}", amounts, {
                "minted": minted, "totalFee": paid, "burntFee": paid - paid // 2, "proposer": whole - poc - kir,
                "kif": poc, "kef": kir})
        self.made[height] = (amounts["minted"], amounts["burntFee"])
        self.growth[height].update(shares)

    def contribute(self, last):
        """The epoch that ends with this block pays out of what the contract has had until then."""
        chain, contract = self.chain, self.chain.address("Contributions")
        free = chain.balances(contract, [last - 1])[0] + self.growth[last][contract.lower()]
        pots = chain.contributions.pots().call(block_identifier=last)
        expect(0 <= free - sum(pots) < len(pots), f"block {last} divides {pots} peb of {free}")
        # What finds have brought is for rangers alone, so their pot may hold more than their share.
        for pot, share in zip(pots[:RANGERS], chain.ratio):
            expect(abs(pot * chain.ratio[0] - pots[0] * share) < 100, f"block {last} has pots of {pots} peb")
        self.move(last, contract, chain.address("Staking"), pots[INVESTORS])
        for group in (OPERATORS, SERVICES, RANGERS):
            accounts, main, other, amounts = chain.contributions.payments(group).call(block_identifier=last)
            points = [sum(pair) for pair in zip(main, other)]
            if group == SERVICES:
                expected = [min(pots[group] * users // sum(main), paid // 2) for users, paid in zip(main, other)]
                self.count_users(last, dict(zip(accounts, zip(main, other))))
            else:
                expected = [pots[group] * each // max(sum(points), 1) for each in points]
            equal(f"what block {last} pays to group {group}", amounts, expected)
            for account, amount in zip(accounts, amounts):
                self.move(last, contract, account, amount)

    def count_users(self, last, told):
        """Services are paid for accounts that have used them, and for what those have paid for gas."""
        for service, payee in self.chain.services.items():
            users, paid = set(), 0
            for height in range(max(last - self.chain.length + 1, self.heights[0]), last + 1):
                for receipt in self.receipts[height]:
                    if receipt["to"] == service.lower():
                        users.add(receipt["from"])
                        paid += self.cost(receipt)
            equal(f"the users of {service} by block {last}", told.get(payee, (0, 0)), (len(users), paid))
            found = self.chain.contributions.service(service).call(block_identifier=last)
            # An epoch may have ended before it was registered.
            expected = [payee, len(users), paid] if found[0] != NOBODY else [NOBODY, 0, 0]
            equal(f"service({service}) after block {last}", found, expected)

    def compare_balances(self):
        chain, last = self.chain, self.heights[-1]
        people = [account.address for account in (chain.investor, chain.ranger, chain.author, *chain.users)]
        people += [chain.heir, chain.payee, *chain.council.getAllAddressInfo().call()[2]]
        contracts = [chain.address(name) for name in NAMES]
        for address in {*people, *contracts, *chain.rewards.funds().call()}:
            found = chain.balances(address, range(self.heights[0] - 1, last + 1))
            for height, before, after in zip(self.heights, found, found[1:]):
                equal(f"what {address} gets in block {height}", after - before, self.growth[height][address.lower()])

    def compare_supply(self):
        """After each block there is what the genesis gave out, and what was made since, less what was burnt."""
        chain, first, last = self.chain, self.heights[0], self.heights[-1]
        genesis = chain.rewards.supply().call(block_identifier=0)[0]
        given = sum(int(account["balance"], 0) for account in chain.genesis["alloc"].values())
        given += len(chain.genesis["council"]) * chain.rules["minimumStake"] * KLAY
        # A chain for development has accounts that genesis.json does not list.
        expect(
            given == genesis or "Development" in chain.contracts,
            f"the genesis gave out {given} peb, and supply() says {genesis}")
        supplies = chain.many("klay_getTotalSupply", [(hex(height),) for height in range(first - 1, last + 1)])
        supplies = [[int(each[name], 16) for name in ("totalSupply", "totalMinted", "totalBurnt")] for each in supplies]
        for height, before, after in zip(self.heights, supplies, supplies[1:]):
            equal(f"the supply after block {height}", after[0], after[1] - after[2])
            grown = (after[1] - before[1], after[2] - before[2])
            equal(f"what block {height} has made and burnt", grown, self.made[height])
        # Kaia counts the genesis balances as minted.
        total, made, destroyed = supplies[-1]
        equal("supply()", chain.rewards.supply().call(block_identifier=last), [total, made - genesis, destroyed])
        minted, burnt = (sum(column) for column in zip(*self.made.values()))
        before, after = (chain.rewards.minted(height).call() for height in (first - 1, last))
        equal("what minted() says of these blocks", after - before, minted)
        found = chain.node.ask("klay_getRewardsAccumulated", hex(first), hex(last))
        equal("klay_getRewardsAccumulated", [found["totalMinted"], found["totalBurntTxFee"]], [minted, burnt])
        shares = Counter()
        for told in self.told.values():
            shares.update(told["rewards"])
        equal("its rewards", found["rewards"], shares)


def compare_roll_call(chain, last):
    """In each epoch members show who has sealed some heights of the one before."""
    first = last - chain.length + 1
    epoch, heights = chain.contributions.calledUp().call(block_identifier=last)
    equal("the epoch that is called up", epoch, last // chain.length - 2)
    part, hash = chain.length // len(heights), chain.eth.get_block(first)["hash"]
    equal("the heights that are called up", heights, [
        first - chain.length + place * part
        + int.from_bytes(keccak(hash + place.to_bytes(32, "big")), "big") % part for place in range(len(heights))])
    answers = [chain.contributions.answered(place).call(block_identifier=last) for place in range(len(heights))]
    _, sealed, proposed, _ = chain.contributions.payments(OPERATORS).call(block_identifier=last)
    equal("the seals that members are paid for", sum(sealed), sum(answer.bit_count() for answer in answers))
    equal("the blocks that members are paid for", sum(proposed), sum(answer > 0 for answer in answers))


def run(nodes, network, options):
    began = time.monotonic()
    genesis = pathlib.Path(options.network).with_name(network["genesis"])
    chain = Economy(nodes, network, json.loads(genesis.read_text(encoding="utf-8")))
    first = chain.eth.block_number + 1
    compare_council(chain)
    refuse_strangers(chain)
    staked, withdrawal = invest(chain)
    registered, claim_nothing = watch(chain)
    used = serve(chain)
    claim_nothing()
    answer(chain, registered)
    due = resign(chain)
    rest = approve(chain, 15 * KLAY)
    withdraw(chain, withdrawal)
    earned = collect(chain, staked)
    leave(chain, due)
    withdraw(chain, rest)
    # The end of an epoch after which nobody is owed anything for the services.
    chain.node.reach(chain.last(used))
    last = chain.eth.block_number
    for node in nodes:
        node.reach(last)
    same(nodes, f"block {last}", lambda node: node.eth.get_block(last)["hash"])
    books = Books(chain, first, last)
    books.compare_balances()
    books.compare_supply()
    compare_roll_call(chain, last // chain.length * chain.length)
    paid = chain.balances(chain.payee, [last])[0]
    expect(paid > 0, "the author of a service that was used has got nothing")
    validated(rangers(nodes, network), last)
    print(
        f"{nodes[0].web3.client_version}: blocks {first} to {last}, {time.monotonic() - began:.1f} s; a stake of "
        f"15 KLAY has brought {earned / KLAY:.6f} KLAY, a service {paid} peb; each peb is accounted for")
