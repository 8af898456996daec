# pragma version 0.4.3
# A market for computations: a giver offers a reward, a solver claims a result before the Court, and is paid once the
# claim is upheld (docs/tasks.md). After a change, run samples/court/build.py.
#
# It holds the rewards of open tasks and nothing else; deposits are with the Court. Foreign code runs in one place only,
# the callback, when all else is done. So there is no lock, and a callback may post the next task.
#
# Vyper lays out memory for the longest input, and memory is paid by its square. So inputs and checkpoints are never
# copied into a variable or handed to an internal function.

interface Court:
    def isProgram(program: bytes32) -> bool: view
    def depositMin() -> uint256: view
    def verdict(id: uint64) -> uint8: view
    def claim(
        program: bytes32, input: Bytes[INPUT_MAX], steps: uint64, status: uint8, output: Bytes[OUTPUT_MAX],
        checkpoints: DynArray[bytes32, CHECKPOINTS_MAX], window: uint64, owner: address) -> uint64: payable
    def finalize(id: uint64): nonpayable

struct Task:
    state: uint8
    giver: address
    program: bytes32
    reward: uint256
    deposit: uint256
    stepsMax: uint64
    stride: uint64
    window: uint64
    deadline: uint64
    postedAt: uint64
    solver: address
    claim: uint64

struct Ending:
    status: uint8
    output: Bytes[OUTPUT_MAX]

event Posted:
    task: indexed(uint64)
    giver: indexed(address)
    program: indexed(bytes32)
    input: Bytes[INPUT_MAX]

event Solved:
    task: indexed(uint64)
    solver: indexed(address)
    claim: indexed(uint64)

event Finished:
    task: indexed(uint64)
    status: uint8
    output: Bytes[OUTPUT_MAX]

event Cancelled:
    task: indexed(uint64)

# The Court, its limits and its verdicts.
COURT: constant(address) = 0x0000000000000000000000000000000000000409
INPUT_MAX: constant(uint256) = 65_536
OUTPUT_MAX: constant(uint256) = 1_024
CHECKPOINTS_MAX: constant(uint256) = 1_023
STEPS_MAX: constant(uint64) = 2**40
WINDOW_MIN: constant(uint64) = 2
WINDOW_MAX: constant(uint64) = 1_000_000
OPEN: constant(uint8) = 1
UPHELD: constant(uint8) = 2
RIPE: constant(uint8) = 4

# States of a task.
WAITING: constant(uint8) = 1
CLAIMED: constant(uint8) = 2
FINISHABLE: constant(uint8) = 3
FINISHED: constant(uint8) = 4
CANCELLABLE: constant(uint8) = 5
CANCELLED: constant(uint8) = 6

STRIDE_USUAL: constant(uint64) = 16_384
# In blocks. A time mistaken for a block would lock the reward of an unsolved task for decades.
WAIT_MAX: constant(uint256) = 10_000_000
CALLBACK_GAS_MAX: constant(uint256) = 5_000_000
# More than the call itself costs, even to a cold account that delegates to another (EIP-7702).
CALL_GAS: constant(uint256) = 10_000

count: public(uint64)
# A state is stored only when it is the last. Until then it is 0, and `_state` works it out.
tasks: HashMap[uint64, Task]
inputHashes: HashMap[uint64, bytes32]
callbackGases: HashMap[uint64, uint256]
endings: HashMap[uint64, Ending]


@internal
@view
def _state(task: uint64) -> uint8:
    assert task >= 1 and task <= self.count, "there is no such task"
    if self.tasks[task].state != 0:
        return self.tasks[task].state
    if self.tasks[task].claim != 0:
        verdict: uint8 = staticcall Court(COURT).verdict(self.tasks[task].claim)
        if verdict == OPEN:
            return CLAIMED
        if verdict in [UPHELD, RIPE]:
            return FINISHABLE
    return WAITING if block.number <= convert(self.tasks[task].deadline, uint256) else CANCELLABLE


@internal
def _pay(receiver: address, amount: uint256):
    """Runs none of the receiver's code, as the Court does not: nobody can refuse, or come back in."""
    if amount == 0:
        return
    if receiver.is_contract:
        # PUSH20 receiver, SELFDESTRUCT: the EVM's only way to pay without calling.
        courier: address = raw_create(concat(x"73", convert(receiver, bytes20), x"ff"), value=amount)
    else:
        send(receiver, amount)


@internal
@view
def _callbackGasMax() -> uint256:
    return min(CALLBACK_GAS_MAX, block.gaslimit // 2)


@internal
def _callBack(task: uint64, ending: Ending):
    # Less than was asked only where the council has made blocks so small since that the solver could never be paid.
    allowance: uint256 = min(self.callbackGases[task], self._callbackGasMax())
    giver: address = self.tasks[task].giver
    data: Bytes[OUTPUT_MAX + 132] = abi_encode(
        task, ending.status, ending.output, method_id=method_id("onResult(uint64,uint8,bytes)"))
    # A call gets at most 63/64 of what is left (EIP-150): whoever finishes could starve it unnoticed.
    assert msg.gas >= allowance * 64 // 63 + CALL_GAS, "too little gas for the callback"
    succeeded: bool = raw_call(giver, data, gas=allowance, revert_on_failure=False)


@external
@payable
def post(
    program: bytes32, input: Bytes[INPUT_MAX], stepsMax: uint64, stride: uint64, deposit: uint256, window: uint64,
    deadline: uint64, callbackGas: uint64
) -> uint64:
    """Offers the value for the result. Terms under which nobody could solve or finish are refused."""
    assert staticcall Court(COURT).isProgram(program), "the court has no such program"
    assert stepsMax >= 1 and stepsMax <= STEPS_MAX, "stepsMax must be 1 to 2^40"
    assert deposit >= staticcall Court(COURT).depositMin(), "the deposit is below the court's depositMin"
    assert window >= WINDOW_MIN and window <= WINDOW_MAX, "the window must be 2 to 1,000,000"
    assert convert(deadline, uint256) >= block.number, "the deadline has passed"
    assert convert(deadline, uint256) <= block.number + WAIT_MAX, "the deadline is over 10,000,000 blocks away"
    assert convert(callbackGas, uint256) <= self._callbackGasMax(), "callbackGas is over 5,000,000 or half a block"
    task: uint64 = self.count + 1
    self.count = task
    self.tasks[task] = Task(
        state=0, giver=msg.sender, program=program, reward=msg.value, deposit=deposit, stepsMax=stepsMax,
        stride=stride if stride > 0 else STRIDE_USUAL, window=window, deadline=deadline,
        postedAt=convert(block.number, uint64), solver=empty(address), claim=0)
    self.inputHashes[task] = keccak256(input)
    self.callbackGases[task] = convert(callbackGas, uint256)
    log Posted(task=task, giver=msg.sender, program=program, input=input)
    return task


@external
@payable
def solve(
    task: uint64, input: Bytes[INPUT_MAX], steps: uint64, status: uint8, output: Bytes[OUTPUT_MAX],
    checkpoints: DynArray[bytes32, CHECKPOINTS_MAX]
) -> uint64:
    """Claims a result in the sender's name, with the value as deposit."""
    assert self._state(task) == WAITING, "the task does not wait for a solver"
    assert msg.value == self.tasks[task].deposit, "the value is not the task's deposit"
    assert keccak256(input) == self.inputHashes[task], "the input is not the task's"
    assert steps >= 1 and steps <= self.tasks[task].stepsMax, "the steps must be 1 to the task's stepsMax"
    # With fewer, a liar could make segments too long to be refuted in one transaction.
    needed: uint256 = min(convert((steps - 1) // self.tasks[task].stride, uint256), CHECKPOINTS_MAX)
    assert len(checkpoints) == needed, "the checkpoints do not fit the task's stride"
    claim: uint64 = extcall Court(COURT).claim(
        self.tasks[task].program, input, steps, status, output, checkpoints, self.tasks[task].window, msg.sender,
        value=msg.value)
    self.tasks[task].solver = msg.sender
    self.tasks[task].claim = claim
    self.endings[task].status = status
    self.endings[task].output = output
    log Solved(task=task, solver=msg.sender, claim=claim)
    return claim


@external
def finish(task: uint64):
    """Pays the solver and tells the giver. Anybody may."""
    assert self._state(task) == FINISHABLE, "the task cannot be finished"
    self.tasks[task].state = FINISHED
    if staticcall Court(COURT).verdict(self.tasks[task].claim) == RIPE:
        extcall Court(COURT).finalize(self.tasks[task].claim)
    self._pay(self.tasks[task].solver, self.tasks[task].reward)
    ending: Ending = self.endings[task]
    log Finished(task=task, status=ending.status, output=ending.output)
    if self.callbackGases[task] > 0:
        self._callBack(task, ending)


@external
def cancel(task: uint64):
    """Gives back the reward of a task that nobody has solved in time. Anybody may."""
    assert self._state(task) == CANCELLABLE, "the task cannot be cancelled"
    self.tasks[task].state = CANCELLED
    self._pay(self.tasks[task].giver, self.tasks[task].reward)
    log Cancelled(task=task)


@external
@view
def task(task: uint64) -> Task:
    """Solver and claim are the latest, even where that claim has fallen."""
    found: Task = self.tasks[task]
    found.state = self._state(task)
    return found


@external
@view
def result(task: uint64) -> (uint8, Bytes[OUTPUT_MAX]):
    assert self.tasks[task].state == FINISHED, "the task is not finished"
    return self.endings[task].status, self.endings[task].output
