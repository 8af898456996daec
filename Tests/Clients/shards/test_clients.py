"""Uses real shards through their router with stock web3.py: across shards, during moves, and after crashes and rollbacks."""

import asyncio
import fcntl
import itertools
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from eth_abi import decode, encode
from eth_account import Account
from web3 import AsyncWeb3, Web3, WebSocketProvider
from web3.exceptions import ContractLogicError, Web3RPCError

from nodes import Difference, Node, expect
from support.bridge_case import TOKEN
from support.client import poll_command
from support.constants import KLAY, MAILBOX
from support.dashboard import PICTURES, Dashboard
from support.explorer import check_other_chain, check_transactions
from support.paths import REPOSITORY
from support.sharded import REGISTRY, SHARDS, ShardedNetwork, view
from support.vyper_contracts import compiled, deploy

PROBE = """
slots: public(HashMap[uint256, uint256])
seen: transient(uint256)

@external
def call(target: address) -> Bytes[32]:
    return raw_call(target, method_id("totalSupply()"), max_outsize=32)

@external
def read_balance(account: address):
    self.slots[0] = account.balance

@external
@payable
def pass_on(account: address):
    send(account, msg.value)

@external
def fill(first: uint256):
    for index: uint256 in range(300):
        self.slots[first + index] = first + index + 1

@external
def once():
    assert self.seen == 0 and msg.sender == tx.origin
    self.seen = 1

@external
@view
def surroundings() -> (uint256, uint256):
    return chain.id, block.number
"""


def accounts_apart(network):
    """The first account, one on its shard, and one on another."""
    first, *others = network.router.eth.accounts
    near = [account for account in others if network.home(account) == network.home(first)]
    return first, near[0], next(account for account in others if account not in near)


def other_shard(network, account):
    return network.home(account) % len(network.ids) + 1


def failure(call, kind=ContractLogicError):
    try:
        call()
    except kind as error:
        return str(error)
    raise Difference("it has succeeded")


def transfers_arrive(network):
    router = network.router
    (sender, near, far), stranger = accounts_apart(network), Account.create()
    before = {account: router.eth.get_balance(account) for account in (sender, near, far, stranger.address)}
    sent = [router.eth.send_transaction({"from": sender, "to": to, "value": KLAY, "gas": 21_000})
            for to in (near, far, stranger.address)]
    receipts = [router.receipt(one) for one in sent]
    expect(all((one["status"], one["gasUsed"], one["logs"]) == (1, 21_000, []) for one in receipts), f"{receipts}")
    changes = [router.eth.get_balance(account) - balance for account, balance in before.items()]
    expect(changes == [-3 * KLAY, KLAY, KLAY, KLAY], f"{changes}")
    expect(router.eth.get_balance(far, receipts[1]["blockNumber"] - 1) == before[far], "it had arrived earlier")
    block = router.eth.get_block(receipts[1]["blockHash"], full_transactions=True)
    expect(block["transactions"][receipts[1]["transactionIndex"]] == router.eth.get_transaction(sent[1]), f"{block}")
    fields = {"to": far, "value": 1, "gas": 21_000, "gasPrice": 0, "nonce": 0, "chainId": router.eth.chain_id}
    expect(router.receipt(router.eth.send_raw_transaction(stranger.sign_transaction(fields).raw_transaction))["status"], "")
    for wrong in [{"nonce": 0, "value": 2}, {"nonce": 1, "value": 2 * KLAY}, {"nonce": 1, "chainId": network.root.eth.chain_id}]:
        raw = stranger.sign_transaction(fields | wrong).raw_transaction
        failure(lambda raw=raw: router.eth.send_raw_transaction(raw), Web3RPCError)
    expect(router.eth.get_transaction_count(stranger.address, "pending") == 1, "a refused transaction has a nonce")


def token_works_while_it_moves(network):
    router = network.router
    owner, near, far = accounts_apart(network)
    token = deploy(router, compiled(TOKEN), "Token", "TOK", 0, 1_000_000)
    router.receipt(token.functions.transfer(far, 1_000).transact({"from": owner}))

    async def transfer_and_listen():
        async with AsyncWeb3(WebSocketProvider(router.url.replace("http", "ws"))) as socket:
            await socket.eth.subscribe("logs", {"address": token.address})
            moves = [network.start("shards", "move", one, "--to", other_shard(network, one)) for one in (token.address, far)]
            sent = []
            for sender in itertools.cycle([owner, far]):
                if all(move.poll() is not None for move in moves):
                    break
                sent.append(token.functions.transfer(near, 1).transact({"from": sender, "gas": 100_000}))
                await asyncio.sleep(0.05)
            expect([move.returncode for move in moves] == [0, 0], f"{[move.communicate() for move in moves]}")
            heard = []
            async for message in socket.socket.process_subscriptions():
                heard.append(message["result"]["transactionHash"])
                if len(heard) == len(sent):
                    break
            return sent, heard

    sent, heard = asyncio.run(asyncio.wait_for(transfer_and_listen(), 120))
    expect(sorted(sent) == sorted(heard) and all(router.receipt(one)["status"] for one in sent), "a transfer is missing")
    expect(token.functions.balanceOf(near).call() == len(sent), "a transfer was lost or doubled")
    expect(len(token.events.Transfer().get_logs(from_block=0)) == len(sent) + 2, "the logs differ")
    expect(network.home(token.address) == network.home(owner), "the token has left its creator")


def failures_have_reasons(network):
    router = network.router
    owner, _, far = accounts_apart(network)
    probe = deploy(router, compiled(PROBE))
    sent = router.eth.contract(**compiled(TOKEN)).constructor("Far", "FAR", 0, 1).transact({"from": far})
    token = router.receipt(sent)["contractAddress"]
    expect("0x040a" in failure(probe.functions.call(token).call), "a synchronous call does not say what to do")
    reason = failure(lambda: probe.functions.read_balance(far).estimate_gas({"from": owner}))
    expect(far.lower() in reason, reason)
    before = router.eth.get_balance(far)
    calls = [probe.functions.read_balance(far).build_transaction({"from": sender, "gas": 100_000}) for sender in (owner, far)]
    # The second transaction fails on the probe's shard, and so does this one, which has no function to take its KLAY.
    calls.append({"from": far, "to": probe.address, "value": KLAY, "gas": 100_000})
    receipts = [router.receipt(sent) for sent in [router.eth.send_transaction(call) for call in calls]]
    expect([one["status"] for one in receipts] == [0, 0, 0] and router.eth.get_balance(far) == before, f"{receipts}")
    expect(far.lower() in decode(["string"], bytes.fromhex(receipts[1]["revertReason"][10:]))[0], f"{receipts[1]}")
    router.receipt(probe.functions.pass_on(far).transact({"from": owner, "value": KLAY}))
    expect(router.eth.get_balance(far) == before + KLAY, "a contract's payment has not arrived")
    sent = [probe.functions.once().transact({"from": far, "gas": 100_000}) for _ in range(4)]
    expect(all(router.receipt(one)["status"] for one in sent), "messages share their transient storage")
    chain, number = probe.functions.surroundings().call()
    expect(chain == router.eth.chain_id and 0 <= router.eth.block_number - number < 30, f"{chain}, {number}")


def large_storage_moves(network):
    router = network.router
    owner = router.eth.accounts[0]
    probe = deploy(router, compiled(PROBE))
    for sent in [probe.functions.fill(300 * index).transact({"from": owner}) for index in range(6)]:
        router.receipt(sent)
    source, code, filled = network.home(owner), router.eth.get_code(probe.address), router.eth.block_number
    report = network.json("shards", "move", probe.address, "--to", other_shard(network, owner), "--pin")
    expect(report["isPinned"] and report["shard"] != source, f"{report}")
    expect(router.eth.get_code(probe.address) == code, "the code has changed")
    for block in ["latest", filled]:
        expect(all(probe.functions.slots(slot).call(block_identifier=block) == slot + 1 for slot in range(0, 1800, 97)), block)
    counts = [int(network.ranger(shard).ask("shard_slotCount", probe.address), 16) for shard in (source, report["shard"])]
    expect(counts == [0, 1800], f"{counts}")
    for sent in [probe.functions.fill(300 * index).transact({"from": owner}) for index in range(6, 34)]:
        router.receipt(sent)
    network.json("shards", "move", 0, "--to", source, code=1)
    expect(network.home(owner) == report["shard"], "a group of more than 10,000 slots has moved")


def sample_books_a_room(network):
    done = subprocess.run(
        [sys.executable, REPOSITORY / "samples/shards/book.py", network.router.url], capture_output=True, text=True, check=False)
    expect("room 1, and has paid 1 KLAY" in done.stdout and "paid 0 KLAY: the hotel is full" in done.stdout, f"{done}")


def klay_leaves_from_any_shard(network):
    router, root = network.router, network.root
    sender, stranger = router.eth.accounts[3], Account.create().address

    def message(chain, amount):
        data = Web3.keccak(text="send(uint64,address,uint64,bytes)")[:4]
        data += encode(["uint64", "address", "uint64", "bytes"], [chain, stranger, 0, b""])
        return {"from": sender, "to": MAILBOX, "value": amount, "data": data}

    escrow = root.eth.get_balance(SHARDS)
    root.eth.send_transaction(message(network.ids[other_shard(network, stranger)], 5 * KLAY))
    router.eth.send_transaction(message(root.eth.chain_id, 2 * KLAY))
    router.wait("the deposit", lambda: router.eth.get_balance(stranger) == 5 * KLAY)
    root.wait("the withdrawal", lambda: root.eth.get_balance(stranger) == 2 * KLAY)
    expect(root.eth.get_balance(SHARDS) == escrow + 3 * KLAY, "the escrow is wrong")


def history(router, last):
    return [router.eth.get_block(number)["transactions"] for number in range(last + 1)]


def router_survives_a_crash(network):
    router, sender = network.router, network.router.eth.accounts[4]
    last, stranger = router.eth.block_number, Account.create().address
    before, nonce = history(router, last), router.eth.get_transaction_count(sender)
    # It waits for its predecessor, in the pool of a shard that the sender then leaves.
    waiting = router.eth.send_transaction({"from": sender, "to": stranger, "value": 2, "nonce": nonce + 1})
    network.run("shards", "move", 4, "--to", other_shard(network, sender))
    network.run("shards", "kill-router")
    expect("shard.routerDown router" in network.health()[1], f"{network.health()}")
    network.run("up")
    expect(history(router, last) == before, "the rebuilt index differs")
    router.eth.send_transaction({"from": sender, "to": stranger, "value": 1, "nonce": nonce})
    expect(router.receipt(waiting)["status"] and router.eth.get_balance(stranger) == 3, "the accepted transaction is lost")


def replaced_transactions_stay_replaced(network):
    router, sender = network.router, network.router.eth.accounts[7]
    nonce, cancelled, paid = router.eth.get_transaction_count(sender), Account.create().address, Account.create().address
    # They wait for their predecessor. The sender's next shard does not know which of two came later.
    sent = [router.eth.send_transaction({"from": sender, "to": to, "value": 1, "nonce": nonce + step})
            for to in (cancelled, paid) for step in range(1, 11)]
    network.run("shards", "move", 7, "--to", other_shard(network, sender))
    router.eth.send_transaction({"from": sender, "to": sender, "nonce": nonce})
    router.wait("all nonces to be used", lambda: router.eth.get_transaction_count(sender) == nonce + 11)
    revived = [one for one in sent[:10] if router.ask("eth_getTransactionByHash", one.to_0x_hex())]
    expect(not revived, f"{len(revived)} replaced transactions have run")
    expect(all(router.receipt(one)["status"] for one in sent[10:]), "a replacement has failed")
    expect([router.eth.get_balance(to) for to in (cancelled, paid)] == [0, 10], "the wrong account was paid")


def pay_everywhere(router, accounts):
    for sent in [router.eth.send_transaction({"from": one, "to": other, "value": index * KLAY})
                 for index, (one, other) in enumerate(itertools.pairwise(accounts), 1)]:
        expect(router.receipt(sent)["status"], "a transfer has failed")
    return [router.eth.get_balance(account) for account in accounts]


def all_shards_roll_back(network):
    router, accounts = network.router, network.router.eth.accounts
    before, home = [router.eth.get_balance(account) for account in accounts], network.home(accounts[5])
    snapshot = router.ask("evm_snapshot")
    after = pay_everywhere(router, accounts)
    network.run("shards", "move", 5, "--to", other_shard(network, accounts[5]))
    network.run("down", "--child", "shard3")
    expect("error" in router.web3.provider.make_request("evm_revert", [snapshot]), "a revert with a stopped shard was not refused")
    expect(not Node(network.url).ask("council_decision", "latest"), "the refused revert has happened")
    network.run("up")
    expect(router.ask("evm_revert", snapshot) is True, "the revert has failed")
    expect([router.eth.get_balance(account) for account in accounts] == before and network.home(accounts[5]) == home, "")
    expect(pay_everywhere(router, accounts) == after, "the same transfers have another result")
    network.run("snapshot", "save", "paid")
    pay_everywhere(router, accounts)
    network.run("snapshot", "restore", "paid")
    expect([router.eth.get_balance(account) for account in accounts] == after, "the snapshot has other balances")
    for words in [("rollback", 3, "--keep-transactions"), ("rollback", 3, "--child", "shard1"), ("reset", "--child", "shard1")]:
        process = network.start(*words)
        expect(process.communicate() and process.returncode == 1, f"{words} was not refused")
    network.run("rollback", 0)
    expect(pay_everywhere(router, accounts)[0] == 9_999 * KLAY, "the shards have not returned to their genesis")


def router_waits_for_a_shard_that_rolls_back_late(network):
    router, sender = network.router, network.router.eth.accounts[0]
    transfer, shard = {"from": sender, "to": sender, "gas": hex(21_000)}, network.home(sender)
    router.receipt(router.ask("eth_sendTransaction", transfer))
    nodes = [(node["name"], "--child", f"shard{shard}") for node in network.record(shard)["nodes"]]
    for node in nodes:
        network.run("pause", *node)
    network.run("rollback", 0)
    with ThreadPoolExecutor() as pool:
        sent = pool.submit(router.ask, "eth_sendTransaction", transfer)
        # The ranger resumes first, with the router's request waiting and the discarded nonce in its state.
        for node in reversed(nodes):
            network.run("resume", *node)
    expect(router.eth.get_transaction(sent.result())["nonce"] == 0, "the nonce is from before the rollback")
    expect(router.receipt(sent.result())["status"], "the transfer has failed")


def malicious_committee_is_replaced(network):
    router, accounts = network.router, network.router.eth.accounts
    first = router.eth.block_number
    sent = [router.eth.send_transaction({"from": one, "to": other, "value": KLAY}) for one, other in itertools.pairwise(accounts)]
    network.forge(2)
    pay_everywhere(router, accounts)
    expect(all(router.receipt(one)["status"] for one in sent), "a transfer has failed")
    network.audit(accounts, range(first, router.eth.block_number + 1))
    poll_command("the network to be healthy", lambda: network.health() == ("healthy", set()))


def handover_survives_a_snapshot_and_a_restart(network):
    router, guilty = network.router, network.validators(1)
    network.run("shards", "kill-router")
    network.run("inject", "hidden-mint", "--level", "S", "--child", "shard1")
    results = ["uint64", "uint64", "bytes32", "bytes32"]
    router.wait("the reserve to be called", lambda: not any(view(network.root, REGISTRY, "shard(uint64)", network.ids[1], results)[3]))
    # The router holds this lock while it replaces validators.
    with (network.directory / ".testnet/children/shard1/.firetower.lock").open("rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        saving = network.start("snapshot", "save", "handover")
        network.root.reach(network.root.eth.block_number + 4)
        expect(not list(network.directory.glob(".testnet/snapshots/*handover")), "a shard is copied while it changes")
    expect(saving.communicate() and saving.returncode == 0, "the snapshot has failed")
    network.run("snapshot", "restore", "handover")
    pay_everywhere(router, router.eth.accounts)
    expect(not set(guilty) & set(network.validators(1)), "the reserve has not taken over")


def dashboard_shows_them(network):
    network.run("load", "--child", "shard1", "--tps", 20, "--duration", "1s", "--senders", 4)
    network.run("shards", "move", 6, "--to", other_shard(network, network.router.eth.accounts[6]))
    with Dashboard() as page:
        page.open(network.url)
        page.go("shards")
        page.find("#shard-3")
        expect(network.router.eth.accounts[6][:8].lower() in page.find("#shard-moves").lower(), "the move is not shown")
        page.picture(PICTURES / "shards.png")
        page.open(network.router.url)
        page.find("#health[data-status=healthy]")
        page.find(".shard-diagram")
        names = page.attributes(".shard-diagram a", "data-name")
        expect(names == ["router", "shard1", "shard2", "shard3", "root"], f"the diagram shows {names}")
        hashes = check_transactions(page, network.router)
        page.open(network.url)
        check_other_chain(page, hashes[0], network.router.url)
        page.expect_clean_console()


CHECKS = [
    transfers_arrive, token_works_while_it_moves, failures_have_reasons, sample_books_a_room, large_storage_moves,
    klay_leaves_from_any_shard, router_survives_a_crash, replaced_transactions_stay_replaced, all_shards_roll_back,
    router_waits_for_a_shard_that_rolls_back_late, malicious_committee_is_replaced, handover_survives_a_snapshot_and_a_restart,
    dashboard_shows_them]


@pytest.fixture(scope="module")
def network():
    with ShardedNetwork(shards=3, rangers=1, council=1, blockTime="500ms") as network:
        network.run("shards", "balancer", "off")
        expect(Node(network.url).eth.chain_id != network.router.eth.chain_id, "root and shards share a chain id")
        yield network


@pytest.mark.series
@pytest.mark.parametrize("check", CHECKS)
def test_shards(network, check):
    network.check_services("shards", network, [check])
