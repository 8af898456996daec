"""Holds the task market to its laws, before the chain's own Court.

No solver and no challenger may run beside it, so the network needs `"rangersChallenge": false`: its claims are made up,
and stand or fall as it chooses. Blocks come only when it asks, and in the end the chain goes back to where it was. Prints
each law that holds. Fails at the first that does not.
"""

from web3 import Web3

from court.market import CANCELLABLE, CANCELLED, CLAIMED, FINISHABLE, FINISHED, REWARD, WAITING, Market
from court.networks import court_network
from nodes import expect, fees, rangers, validated

TRANSACTION_GAS_MAX = 2**24
LISTENS, REVERTS, BURNS_GAS, FLOODS, COMES_BACK = range(5)

PARTY = """
# A giver or solver that takes no money, and has five ways to hear a result.

manner: uint8
errand: Bytes[512]
gasGiven: public(uint256)
heard: public(bytes32)
errandSucceeded: public(bool)

@external
def behave(manner: uint8, errand: Bytes[512]):
    self.manner = manner
    self.errand = errand

@external
@payable
def forward(market: address, data: Bytes[512]):
    raw_call(market, data, value=msg.value)

@external
def onResult(task: uint64, status: uint8, output: Bytes[1024]):
    self.gasGiven = msg.gas
    self.heard = keccak256(abi_encode(task, status, output))
    assert self.manner != 1
    assert self.manner != 2, UNREACHABLE
    if self.manner == 3:
        raw_revert(abi_encode(empty(uint256[10_000])))
    if self.manner == 4:
        self.errandSucceeded = raw_call(msg.sender, self.errand, revert_on_failure=False)
"""


def pay_the_solver(m):
    """A claim that stands earns the reward once, and becomes the result."""
    task = m.post()
    m.expect_state(task, WAITING)
    m.expect_state(m.solve(task), CLAIMED)
    m.pass_window()
    m.expect_state(task, FINISHABLE)
    m.finish(task)
    m.expect_state(task, FINISHED)
    expect(tuple(m.calls.result(task).call()) == (0, b"answer"), "the result is not what was claimed")


def tell_twins_apart(m):
    """Two equal tasks have two ids and two rewards; in Truebit they shared one id."""
    call = m.posting()
    first, second = (m.posted(m.send(m.owner, call, REWARD)) for _ in range(2))
    expect(second == first + 1 == m.calls.count().call(), f"the ids are {first} and {second}")
    for task in (first, second):
        m.expect_state(task, WAITING)
        m.solve(task)
        m.pass_window()
        m.finish(task)
    for absent in (0, second + 1):
        m.refuse("no such task", m.calls.cancel(absent), m.stranger)


def refuse_terms(m):
    """Terms that the Court would refuse, or that would lock the reward, are not posted."""
    now = m.eth.block_number
    for name, values in {
        "program": [bytes(32)], "stepsMax": [0, 2**40 + 1], "deposit": [0], "window": [1, 1_000_001],
        "deadline": [now - 1, now + 10_000_002], "callbackGas": [5_000_001],
    }.items():
        for value in values:
            m.refuse(name, m.posting(**{name: value}), m.owner)


def refuse_claims(m):
    """A claim has the task's input and deposit, and as many checkpoints as its stride asks."""
    task = m.post(stride=100, stepsMax=10**6)
    for value in (m.deposit - 1, m.deposit + 1):
        m.refuse("task's deposit", m.solving(task), m.friend, value)
    m.refuse("input", m.solving(task, input=b"an easier question"), m.friend, m.deposit)
    for steps in (0, 10**6 + 1):
        m.refuse("stepsMax", m.solving(task, steps=steps), m.friend, m.deposit)
    for steps, right, wrong in [(100, 0, 1), (101, 1, 0), (10**6, 1023, 1022)]:
        m.refuse("stride", m.solving(task, wrong, steps=steps), m.friend, m.deposit)
        m.solving(task, right, steps=steps).call({"from": m.friend.address, "value": m.deposit})


def open_again(m):
    """After a fallen claim the task waits again, and the next solver's ending counts, be it a trap."""
    task = m.solve(m.post(), m.party, steps=2, output=b"a lie")
    m.topple(task)
    m.expect_state(task, WAITING)
    m.solve(task, status=1, output=b"")
    m.pass_window()
    m.finish(task)
    expect(tuple(m.calls.result(task).call()) == (1, b""), "the lie has stayed")


def keep_the_deadline(m):
    """After the deadline the reward goes back once, unless a claim is open or upheld."""
    task = m.solve(m.post(deadline=m.eth.block_number + 2), steps=2)
    m.topple(task)
    m.expect_state(task, CANCELLABLE)
    m.expect_gain(m.owner, REWARD, m.calls.cancel(task))
    m.expect_state(task, CANCELLED)
    task = m.ripe(deadline=m.eth.block_number + 2)
    m.expect_gain(m.friend, m.deposit, m.court.functions.finalize(m.task(task).claim))
    m.expect_state(task, FINISHABLE)
    m.expect_gain(m.friend, REWARD, m.calls.finish(task))


def pay_the_unwilling(m):
    """Givers and solvers whose code refuses money get it all the same."""
    unsolved, solved = m.post(m.party, deadline=m.eth.block_number + 1), m.solve(m.post(), m.party)
    m.pass_window()
    m.expect_gain(m.party, REWARD, m.calls.cancel(unsolved))
    m.finish(solved, m.party)


def finishes_with(m, task, gas, block=None):
    call = {"to": m.market.address, "data": m.data(m.calls.finish(task)), "gas": hex(gas)}
    return "result" in m.node.web3.provider.make_request("eth_call", [call, "latest", {}, block or {}])


def feed_the_callback(m):
    """The callback hears the result with all its gas, however little the finisher brings."""
    task = m.ripe(m.party, callbackGas=5_000_000)
    expect(finishes_with(m, task, 2_000_000, {"gasLimit": hex(2_000_000)}), "smaller blocks would lock the reward")
    short, enough = 0, TRANSACTION_GAS_MAX
    while enough - short > 1:
        middle = (short + enough) // 2
        short, enough = (short, middle) if finishes_with(m, task, middle) else (middle, enough)
    m.sign(m.stranger, m.calls.finish(task).build_transaction({"gas": enough} | fees(m.node)))
    given = m.party.functions.gasGiven().call()
    expect(4_999_000 < given <= 5_000_000, f"the callback began with {given} gas")
    said = m.node.web3.codec.encode(["uint64", "uint8", "bytes"], [task, 0, b"answer"])
    expect(m.party.functions.heard().call() == Web3.keccak(said), "the callback has heard something else")


def survive_the_callback(m):
    """A callback that reverts, burns its gas or answers with a flood costs the solver nothing."""
    heard = m.party.functions.heard().call()
    for manner in (REVERTS, BURNS_GAS, FLOODS):
        m.send(m.owner, m.party.functions.behave(manner, b""))
        m.finish(m.ripe(m.party, callbackGas=2_000_000))
    expect(m.party.functions.heard().call() == heard, "a callback has not failed")


def resist_reentry(m):
    """A callback can post the next task, but neither finish nor cancel its own."""
    for errand, succeeds in [(m.calls.finish, False), (lambda _: m.posting(), True), (m.calls.cancel, False)]:
        task = m.ripe(m.party, callbackGas=1_000_000, deadline=m.eth.block_number + 2)
        m.send(m.owner, m.party.functions.behave(COMES_BACK, m.data(errand(task))))
        m.finish(task)
        expect(m.party.functions.errandSucceeded().call() == succeeds, f"{errand(task)} in a callback: not {succeeds}")


def carry_the_largest(m):
    """The largest input, output, list of checkpoints and callback fit into transactions."""
    data, output = b"\xab" * 65_536, b"\xcd" * 1_024
    task = m.post(input=data, stepsMax=2**40, callbackGas=5_000_000)
    m.solve(task, input=data, output=output, steps=2**40, checkpoints=1_023)
    m.pass_window()
    expect(m.finish(task)["gasUsed"] <= 250_000, "finishing takes more gas than a solver reckons with")
    expect(m.calls.result(task).call()[1] == output, "the output has changed")


def add_up(m):
    """The market holds the rewards of open tasks, and nothing else."""
    tasks = [m.task(task + 1) for task in range(m.calls.count().call())]
    owed = sum(task.reward for task in tasks if task.state not in (FINISHED, CANCELLED))
    held = m.eth.get_balance(m.market.address)
    expect(held == owed > 0, f"the market holds {held} and owes {owed}")


LAWS = (
    pay_the_solver, tell_twins_apart, refuse_terms, refuse_claims, open_again, keep_the_deadline, pay_the_unwilling,
    feed_the_callback, survive_the_callback, resist_reentry, carry_the_largest, add_up,
)


def try_laws(m):
    snapshot = m.node.ask("evm_snapshot")
    try:
        # So no window or deadline passes while a slow machine thinks.
        m.node.ask("evm_setAutomine", True)
        m.party = m.deploy(PARTY)
        for law in LAWS:
            law(m)
            print(law.__doc__, flush=True)
        validated(rangers(m.nodes, m.network), m.eth.block_number)
    finally:
        m.node.ask("evm_revert", snapshot)


def test_market(option):
    with court_network(option) as options:
        try_laws(Market(options))
