"""The measured times of parts, by which runs are scheduled and divided."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path

RECORDED: Path = Path(__file__).with_name("costs.tsv")
HEADING: str = "part\tseconds\tCPU seconds"
# Even a part that mostly waits has bursts of work, and its deadlines must hold during them.
CORES_MIN: float = 0.3
# A recorded duration includes waiting for a core. Overbooking also adds work, because timed blocks continue meanwhile.
HEADROOM: float = 2
# A part counts as hung after this many times its recorded duration, but not before the minimum.
HANG_FACTOR: float = 5
HANG_SECONDS_MIN: float = 600


@dataclass(frozen=True)
class Cost:
    seconds: float
    cpu_seconds: float

    @property
    def cores(self) -> float:
        return min(1, max(CORES_MIN, HEADROOM * self.cpu_seconds / self.seconds)) if self.seconds else 1

    @property
    def seconds_max(self) -> float:
        return max(HANG_SECONDS_MIN, HANG_FACTOR * self.seconds)


UNKNOWN: Cost = Cost(60, 60)


def read_costs(file: Path = RECORDED) -> dict[str, Cost]:
    rows = [line.split() for line in file.read_text(encoding="utf-8-sig").splitlines()[1:] if line.strip()]
    return {name: Cost(float(seconds), float(cpu_seconds)) for name, seconds, cpu_seconds in rows}


def write_costs(costs: Mapping[str, Cost], file: Path) -> None:
    rows = [f"{name}\t{cost.seconds:.0f}\t{cost.cpu_seconds:.0f}" for name, cost in sorted(costs.items())]
    file.write_text("".join(f"{line}\n" for line in [HEADING, *rows]), encoding="utf-8")


def divide(parts: Iterable[tuple[str, Cost]], count: int) -> list[list[str]]:
    """Shares of about the same duration."""
    shares: list[dict[str, float]] = [{} for _ in range(count)]
    for name, cost in sorted(parts, key=lambda part: (-part[1].seconds, part[0])):
        min(shares, key=lambda share: sum(share.values()))[name] = cost.seconds
    return [sorted(share) for share in shares]
