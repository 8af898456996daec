"""The task market through web3.py."""

import collections
import re
import subprocess

from web3 import Web3
from web3.logs import DISCARD

from nodes import expect
from support.chain_pair import Chain
from support.constants import KLAY
from support.court_programs import compiled

WAITING, CLAIMED, FINISHABLE, FINISHED, CANCELLABLE, CANCELLED = range(1, 7)
REWARD = KLAY // 10
Task = collections.namedtuple(
    "Task", "state giver program reward deposit stepsMax stride window deadline postedAt solver claim")


class Market(Chain):
    """A network with the market that the program deploys, and Dogecoin's check before its Court."""

    def __init__(self, options):
        super().__init__(options.network)
        self.options = options
        # It asks twice for the chain id with each call, and these scripts make a thousand.
        self.node.web3.middleware_onion.remove("validation")
        told = subprocess.run(self.command("task", "market"), capture_output=True, text=True, check=False)
        expect(told.returncode == 0, f"there is no market: {told.stderr}")
        address = Web3.to_checksum_address(re.search(r"0x[0-9a-fA-F]{40}", told.stdout)[0])
        self.market = self.eth.contract(address=address, abi=compiled("TaskMarket.json")["abi"])
        self.calls, self.court = self.market.functions, self.contract("Court")
        # Twice the least, which rises with the fees.
        self.deposit = 2 * self.court.functions.depositMin().call()
        self.program = self.install(compiled("dogecoin.json")["module"])

    def command(self, *words):
        return [self.options.program, *words, "--rpc-url", self.node.url]

    def install(self, module):
        call = self.court.functions.deploy(1, module)
        self.send(self.deployer, call)
        return call.call()

    def posting(self, **terms):
        return self.calls.post(**{
            "program": self.program, "input": b"question", "stepsMax": 2**24, "stride": 0, "deposit": self.deposit,
            "window": self.options.window, "deadline": self.eth.block_number + 10_000, "callbackGas": 0} | terms)

    def solving(self, task, checkpoints=0, **claim):
        return self.calls.solve(**{
            "task": task, "input": b"question", "steps": 1, "status": 0, "output": b"answer",
            "checkpoints": [b"\7" * 32] * checkpoints} | claim)

    def task(self, task):
        return Task(*self.calls.task(task).call())

    def posted(self, receipt):
        return self.market.events.Posted().process_receipt(receipt, DISCARD)[0]["args"]["task"]

    def through(self, party, call):
        """The call as a contract makes it, if there is one."""
        return party.functions.forward(self.market.address, self.data(call)) if party else call

    def data(self, call):
        return self.market.encode_abi(call.fn_name, call.args, call.kwargs)

    def post(self, party=None, **terms):
        return self.posted(self.send(self.owner, self.through(party, self.posting(**terms)), REWARD))

    def solve(self, task, party=None, **claim):
        self.send(self.friend, self.through(party, self.solving(task, **claim)), self.deposit)
        return task

    def pass_window(self):
        self.node.ask("evm_increaseTime", self.options.window + 1)
        self.node.ask("hardhat_mine", hex(self.options.window + 1))

    def ripe(self, party=None, **terms):
        task = self.solve(self.post(party, **terms))
        self.pass_window()
        return task

    def topple(self, task):
        """The solver is challenged, and stays silent."""
        court, claim = self.court.functions, self.task(task).claim
        *_, steps, _, states = court.move(claim).call()[0]
        statement = Web3.keccak(b"".join([self.program, steps.to_bytes(32, "big"), *states]))
        self.send(self.stranger, court.challenge(claim, 0, statement, 2), self.deposit)
        self.pass_window()
        self.expect_state(task, CLAIMED)
        self.send(self.stranger, court.finalize(court.count().call()))

    def expect_state(self, task, state):
        """And that nothing can be done but what belongs to it."""
        found = self.task(task).state
        expect(found == state, f"task {task} has state {found}, not {state}")
        for allowed, words, call, value in [
            (WAITING, "does not wait", self.solving(task), self.deposit),
            (FINISHABLE, "cannot be finished", self.calls.finish(task), 0),
            (FINISHED, "not finished", self.calls.result(task), 0),
            (CANCELLABLE, "cannot be cancelled", self.calls.cancel(task), 0),
        ]:
            if state != allowed:
                self.refuse(words, call, self.stranger, value)

    def expect_gain(self, who, amount, call):
        before = self.eth.get_balance(who.address)
        receipt = self.send(self.stranger, call)
        gain = self.eth.get_balance(who.address) - before
        expect(gain == amount, f"{call} brings {who.address} {gain}, not {amount}")
        return receipt

    def finish(self, task, solver=None):
        return self.expect_gain(solver or self.friend, REWARD + self.deposit, self.calls.finish(task))
