"""Draws scenarios from a seed. A small model of the network says which steps must be refused, and how the run ends."""

import json
import random
import sys
from collections.abc import Callable, Sequence
from typing import Any

Step = dict[str, Any]
Move = tuple[int, Callable[[], None]]

COMMITTEE_MAX: int = 22
LARGE_SEED: int = 30
MOVES: int = 6
RANGERS: list[str] = ["rn1", "rn2"]
# Only a run that fails waits so long.
DEADLINE: str = "120s"


def quorum(validators: int) -> int:
    return validators if validators < 4 else (2 * validators + 2) // 3


def survives(council: Sequence[str], absent: set[str]) -> bool:
    """Whether every committee that can be drawn has a quorum."""
    committee = min(len(council), COMMITTEE_MAX)
    return committee > 0 and committee - len(absent.intersection(council)) >= quorum(committee)


def see(what: str, **keys: Any) -> Step:
    return {"see": what, "within": DEADLINE, **keys}


class DrawnScenario:
    """`cases` names the situation of each step, so that a test can check what a range of seeds covers."""

    def __init__(self, seed: int) -> None:
        self.seed: int = seed
        self.random: random.Random = random.Random(seed)
        self.size: int = COMMITTEE_MAX + 2 if seed == LARGE_SEED else self.random.choice([4, 4, 4, 5])
        self.council: list[str] = [f"cn{number + 1}" for number in range(self.size)]
        # It runs from the start, and joins the council with the first `add` that names no node.
        self.newcomer: str | None = f"cn{self.size + 1}" if seed % 3 == 1 else None
        self.validators: list[str] = self.council + ([self.newcomer] if self.newcomer else [])
        self.killed: set[str] = set()
        self.cut_off: set[str] = set()
        self.convicted: set[str] = set()
        self.steps: list[Step] = []
        self.cases: list[str] = []
        if seed == LARGE_SEED:
            self.lose_a_third_of_a_large_council()
        while seed != LARGE_SEED and len(self.steps) < MOVES:
            self.draw(self.moves())
        self.reconnect()
        if self.newcomer:
            self.add(self.newcomer)
        self.step("watch", {"do": "nothing"}, see("progress", blocks=2))

    @property
    def file(self) -> dict[str, Any]:
        # Without a reward, no voter waits for its turn to earn the fee. Faster blocks would keep two cores busy.
        pace = {"blockTime": "3s", "blockReward": 0} if self.seed == LARGE_SEED else {"blockTime": "200ms"}
        return {"name": f"seed-{self.seed}", "summary": "A drawn scenario.", "seed": self.seed, "validators": self.size,
                "timeout": "400s", **pace, "steps": self.steps}

    @property
    def result(self) -> dict[str, Any]:
        """The fields of `--json` that both runners must print."""
        refused = [index for index, step in enumerate(self.steps) if step.get("refused")]
        return {"reasons": [], "refusedSteps": refused, "council": sorted(self.council), "convicted": sorted(self.convicted)}

    @property
    def absent(self) -> set[str]:
        return self.killed | self.cut_off

    @property
    def present(self) -> list[str]:
        return [name for name in self.council if name not in self.absent]

    @property
    def is_live(self) -> bool:
        return survives(self.council, self.absent)

    def step(self, case: str, action: Step, *expectations: Step) -> None:
        self.cases.append(case)
        self.steps.append(action | {"expect": list(expectations)})

    def refused(self, case: str, action: Step) -> None:
        """A scenario tries each kind of refusal once, apart from the step that names its newcomer."""
        if case not in self.cases or action == {"do": "add"}:
            self.step(case, action | {"refused": True})

    def draw(self, moves: Sequence[Move]) -> None:
        self.random.choices([move for _, move in moves], [weight for weight, _ in moves])[0]()

    def moves(self) -> list[Move]:
        """A weight of 0 rules a move out."""
        choice = self.random.choice
        is_whole = not self.absent
        others = [name for name in self.validators if name not in self.council]
        can_lose_one = self.is_live and len(self.present) > 1
        return [
            (5 * can_lose_one, lambda: self.kill([choice(self.present)])),
            (5 * (can_lose_one and not self.cut_off), lambda: self.partition([choice(self.present)])),
            (1 if self.is_live else 6 if self.absent else 0, self.reconnect),
            (3 if is_whole else 12, lambda: self.remove(choice(self.validators))),
            (3 * bool(others and self.is_live and not self.killed), lambda: self.kill(others[:1])),
            ((3 if is_whole else 12) * bool(others), lambda: self.add(others[0])),
            (1, lambda: self.add(choice(self.council))),
            (1, lambda: self.refused("recover without a fault", {"do": "recover"})),
            (3 * bool(self.killed), lambda: self.use_killed_node(choice(sorted(self.killed)))),
            (2 * (self.is_live and len(self.council) > 1), lambda: self.vote_twice(choice(self.present))),
            (4 * (self.is_live and len(self.council) > 1), self.seal_invalid_block),
            (8 * (is_whole and len(self.council) >= 4), self.fork),
        ]

    def kill(self, names: list[str]) -> None:
        self.killed.update(names)
        self.step("kill", {"do": "kill", "nodes": names}, *self.effects())

    def partition(self, names: list[str]) -> None:
        self.cut_off = set(names)
        rest = [name for name in self.validators if name not in names] + RANGERS
        self.step("partition", {"do": "partition", "sides": [rest, names]}, *self.effects())

    def effects(self) -> list[Step]:
        """The blocks that show that the nodes have noticed the latest change, if the chain can produce any."""
        nodes = [name for name in self.validators if name not in self.absent] + RANGERS
        return [see("progress", blocks=2, by=nodes)] if self.is_live else []

    def reconnect(self, has_halted: bool = False) -> None:
        if self.killed:
            names = sorted(self.killed)
            self.killed = set()
            self.step("start", {"do": "start", "nodes": names}, *([] if has_halted else self.effects()))
        if self.cut_off:
            self.cut_off = set()
            self.step("heal", {"do": "heal"}, *([] if has_halted else self.effects()))

    def remove(self, name: str) -> None:
        action = {"do": "remove", "node": name}
        rest = [other for other in self.council if other != name]
        if name not in self.council:
            self.refused("remove a node that is no member", action)
        elif not rest:
            self.refused("remove the last validator", action)
        elif not self.is_live:
            self.refused("remove without a quorum", action)
        elif not survives(rest, self.absent):
            self.refused("remove, with a validator cut off" if self.cut_off else "remove, leaving no quorum", action)
        else:
            self.council = rest
            self.step("remove an absent validator" if name in self.absent else "remove", action, *self.effects())

    def add(self, name: str) -> None:
        action = {"do": "add"} if name == self.newcomer else {"do": "add", "node": name}
        if name == self.newcomer:
            self.newcomer = None
        if name in self.council:
            self.refused("add a member", action)
        elif not self.is_live:
            self.refused("add without a quorum", action)
        elif not survives([*self.council, name], self.absent):
            self.refused("add, leaving no quorum", action)
        else:
            self.council = [*self.council, name]
            self.step("add", action, *self.effects())

    def use_killed_node(self, name: str) -> None:
        if self.random.random() < 0.5:
            self.refused("inject into a killed node", {"do": "inject", "fault": "double-commit", "by": name})
        else:
            self.refused("twin of a killed node", {"do": "partition", "sides": [["rn1"], ["rn2"]], "colluders": [name]})

    def vote_twice(self, name: str) -> None:
        self.convicted.add(name)
        self.step("inject a double vote", {"do": "inject", "fault": "double-commit", "by": name}, see("detected"))

    def inject_invalid_block(self, signers: list[str], *expectations: Step) -> None:
        self.convicted.update(signers)
        action = {"do": "inject", "fault": "hidden-mint", "level": "S", "colluders": signers}
        self.step("inject an invalid block", action, *expectations)

    def seal_invalid_block(self) -> None:
        signers = self.random.sample(self.present, quorum(len(self.council)))
        self.inject_invalid_block(signers, see("flagged", kinds=["EXEC"], guilty="sealers"), see("notice", notice="stopped-following"))
        self.reconnect(has_halted=True)
        self.draw([
            (1, lambda: self.refused("prefer without a fork", {"do": "recover", "prefer": "rn1"})),
            (1, lambda: self.refused("remove after a halt", {"do": "remove", "node": signers[0]})),
            (1, lambda: self.refused("twin after a halt", {"do": "partition", "sides": [["rn1"], ["rn2"]], "colluders": signers[:1]})),
        ])
        self.recover("recover from an invalid block", signers)

    def fork(self) -> None:
        """Each side has exactly a quorum, so every colluder signs both branches."""
        order = self.random.sample(self.council, len(self.council))
        honest = len(order) - quorum(len(order))
        first = order[:honest]
        second = order[honest:2 * honest]
        colluders = order[2 * honest:]
        observers = [name for name in self.validators if name not in self.council]
        action = {"do": "partition", "sides": [[*first, *observers, "rn1"], [*second, "rn2"]], "colluders": colluders}
        self.convicted.update(colluders)
        self.step("fork", action, see("fork"), see("progress", blocks=3, by=RANGERS))
        if self.random.random() < 0.3:
            self.refused("recover while twins run", {"do": "recover"})
        if self.random.random() < 0.4:
            self.inject_invalid_block(first + colluders, see("notice", notice="stopped-following", by=["rn1"]))
            self.step("heal", {"do": "heal"}, see("notice", notice="stopped-following", by=["rn2"]))
            self.refused("prefer despite an invalid block", {"do": "recover", "prefer": "rn2"})
            self.recover("recover from a fork with an invalid block", first + colluders)
            return
        proof = see("flagged", kinds=["FORK", "PAIR"], guilty={"together": len(colluders)})
        self.step("heal", {"do": "heal"}, see("notice", notice="stopped-following"), proof)
        if self.random.random() < 0.5:
            self.recover("recover on one branch", colluders, prefer=self.random.choice(RANGERS))
        else:
            self.recover("recover from a fork", colluders)

    def recover(self, case: str, guilty: list[str], **keys: str) -> None:
        action = {"do": "recover", **keys}
        rest = [name for name in self.council if name not in guilty]
        if not rest:
            self.refused("recover, leaving no validator", action)
        if rest and self.random.random() < 0.75:
            self.council = rest
            self.step(case, action, *self.effects())
        else:
            self.step("recover and keep the validators", action | {"keep": True}, *self.effects())

    def lose_a_third_of_a_large_council(self) -> None:
        """Seven absent validators leave every committee a quorum. With eight, that depends on the draw."""
        order = self.random.sample(self.council, len(self.council))
        self.kill(order[:1])
        self.partition(order[1:8])
        self.remove(order[8])
        self.reconnect()
        self.remove(order[8])
        self.vote_twice(order[9])


if __name__ == "__main__":
    print(json.dumps(DrawnScenario(int(sys.argv[1])).file, indent=1))
