"""A walk on a chain tree under load, which checks the invariants against all its blocks and receipts."""

import itertools
import random
import time

import combination
import invariants
from console import say
from history import History
from operations import OPERATIONS
from rpc import Callers
from solvers import Solvers
from traffic import KLAY, PROBER, USERS, TestMessage, Traffic
from transactions import account
from tree import DEADLINE_SECONDS, Tree, poll, wait_until
from walk import Walk

# What each user gets on a child. The prober gets enough to pass the same amounts on to a grandchild.
DEPOSIT = 1_000 * KLAY
# A failure must show in `status` 15 seconds and five block times after work is due.
REPORT_SECONDS = 120


class TreeRun(Walk):
    operations = OPERATIONS

    def __init__(self, options, seed, features, folder, tally):
        super().__init__(options, seed, features, tally)
        self.tree, self.patient_callers = Tree(options.node, folder, features), Callers(DEADLINE_SECONDS)
        self.users = {account(seed, name).address.lower() for name in USERS}
        self.traffic, self.solvers, self.histories, self.states = None, None, [], []
        self.probes, self.probe_numbers = [], itertools.count()
        # The names of the chains that may discard blocks in this step.
        self.rolled_back = set()
        # `rewind` keeps this block, after which the previous step had restored all councils.
        self.rollback_floor = 0

    def steps(self):
        return combination.steps(self.seed, self.kinds)

    def finish(self):
        if self.solvers:
            self.wait_for_verdicts()

    def start(self):
        chains = self.tree.chains
        for chain in chains:
            manifest = combination.manifest(self.seed, self.features, self.options.block_time, chain.child)
            chain.start(manifest, None if chain.child else self.options.base_port)
        self.histories = [History(chain, child) for chain, child in zip(chains, [*chains[1:], None])]
        for parent, child in itertools.pairwise(chains):
            deposits = [
                TestMessage(
                    self.seed, parent, child, account(self.seed, name).address,
                    DEPOSIT * (2 * len(USERS) if name == PROBER and parent is self.tree.root else 1))
                for name in USERS]
            wait_until(lambda: not undelivered(deposits), lambda: f"the first deposits have not reached {child.label}")
        self.traffic = Traffic(self.tree, self.seed, self.options.rate, "klaytn" in self.features)
        self.traffic.start()
        if "court" in self.features:
            self.solvers = Solvers(self.tree.root, self.seed)
            self.solvers.start()

    def stop(self):
        for part in (self.traffic, self.solvers):
            if part:
                part.stop()
        self.count_activity()
        self.tree.root.stop()

    def prepare_step(self, dice):
        self.traffic.is_paused = False
        if self.solvers:
            self.solvers.post(random.Random(f"{self.seed} task {self.step}"))
        # The operation shall find messages in transit.
        time.sleep(dice.uniform(1, 3))

    def perform_nested(self, dice):
        """Returns the kind of the operation, and what it did."""
        if not (kind := combination.draw_nested(dice, self.kinds)):
            return None, None
        say(f"  first: {kind}")
        return kind, self.perform(kind, random.Random(dice.random()), self.kind)

    def test_messages(self):
        return [
            TestMessage(self.seed, source, target, account(self.seed, "probe", next(self.probe_numbers)).address)
            for source, target in invariants.directions(self.tree.chains)]

    def record(self, messages, reported=False):
        self.probes += [
            invariants.Probe(message.source.label, message.target.label, message.is_delivered, reported)
            for message in messages]

    def probe_during_failure(self):
        """While the root's `status` finds no problem, messages must get through, or it must soon find one."""
        if len(self.tree.chains) == 1 or not self.tree.root.health().is_healthy:
            return
        messages, end, is_healthy = self.test_messages(), time.monotonic() + REPORT_SECONDS, True
        while undelivered(messages) and is_healthy and time.monotonic() < end:
            time.sleep(1)
            is_healthy = self.tree.root.health().is_healthy
        self.record(messages, reported=not is_healthy)

    def check(self):
        self.tree.restore()
        self.traffic.is_paused = True
        self.rollback_floor = self.tree.root.head()
        messages = self.test_messages()
        # If the test messages are stuck, so are the others.
        if poll(lambda: not undelivered(messages)):
            poll(self.are_messages_settled)
        self.record(messages)
        self.judge()
        if self.solvers:
            self.solvers.require_running()
        if self.traffic.error:
            raise self.traffic.error

    def are_messages_settled(self):
        for history in self.histories:
            history.update()
        return invariants.messages_arrive_once([history.bare_state() for history in self.histories]).holds

    def judge(self):
        if not all(probe.delivered or probe.reported for probe in self.probes):
            self.are_messages_settled()
        tree = self.states = [history.state() for history in self.histories]
        messages = invariants.messages_arrive_once(tree)
        supply = invariants.supply_is_constant(tree)
        if not messages.holds:
            supply = supply._replace(holds=None, evidence="not checked, because messages are in transit", details=())
        discarded = {history.chain.label: history.discarded for history in self.histories}
        self.laws = [
            supply, invariants.balances_add_up(tree, self.users), invariants.honest_parties_are_safe(tree),
            invariants.no_forgery_is_final(tree), messages, invariants.healthy_links_work(self.probes),
            invariants.blocks_stay(discarded, self.rolled_back), self.same_blocks()]
        self.tally.checks += 1
        self.rolled_back = set()
        for history in self.histories:
            history.discarded = 0

    def same_blocks(self):
        """Every node must have the last block that was judged."""
        hashes = {}
        for history in self.histories:
            chain, height = history.chain, len(history.blocks) - 1
            for node in chain.nodes:
                caller = self.patient_callers(node["rpcUrl"])
                block = wait_until(
                    lambda: caller.ask("eth_getBlockByNumber", hex(height), False),
                    lambda: f"{node['name']} of {chain.label} does not have block {height}")
                hashes[f"block {height} of {chain.label} on {node['name']}"] = block["hash"], history.blocks[-1].hash
        return invariants.nodes_agree(hashes)

    def wait_for_verdicts(self):
        """Until a false claim is decided, it is unknown whether it will be refuted."""
        self.kind = "the last claims"

        def are_decided():
            self.histories[0].update()
            claims = self.histories[0].state().claims
            return all(claim.is_true or claim.verdict != invariants.OPEN for claim in claims)

        wait_until(are_decided, lambda: "a false claim is still open")
        self.check()

    def count_activity(self):
        """Counts what the final chains contain, which shows that the invariants had something to judge."""
        activity = self.tally.activity
        for state in self.states:
            activity["blocks"] += len(state.blocks) - 1
            activity["transactions"] += len(state.transactions)
            activity["feeDelegated"] += sum(bool(transaction.fee_payer) for transaction in state.transactions)
            activity["deliveries"] += len(state.events("Delivered", succeeded=True))
            activity["refunds"] += len(state.events("Returned"))
            activity["slashings"] += len(state.events("StakeLost"))
            activity["refutedCheckpoints"] += len(state.events("WentBack"))
            activity["revealedDrills"] += len(state.events("DrillOpened"))
            activity["trueClaims"] += sum(claim.is_true for claim in state.claims)
            activity["falseClaims"] += sum(not claim.is_true for claim in state.claims)
        activity["testMessages"] += len(self.probes)


def undelivered(messages):
    return [message for message in messages if not message.poll()]
