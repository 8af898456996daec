"""Ranks the measurements, as tables or as JSON."""

import json
from collections.abc import Callable
from typing import Any

from breadth.runner import LARGE, SMALL, Figures, Measurement, Runner

# Below this many milliseconds, a difference in CPU time is noise.
CPU_FLOOR = 0.5
# A row is marked if it grows more than so many times as fast as its job.
EXCESS_MAX = 2
ROWS_RANKED_BY_TIME = 20
TIMES = ("cpu", "wall", "waiting")


def title(measurement: Measurement) -> str:
    return f"{measurement.group}: {measurement.row.name}"


def largest(measurement: Measurement) -> str:
    return LARGE if LARGE in measurement.figures else SMALL


def at_largest(measurement: Measurement) -> Figures:
    return measurement.figures[largest(measurement)]


def growth(measurement: Measurement) -> float | None:
    if len(measurement.figures) < 2:
        return None
    small, large = (max(measurement.figures[size]["cpu"], CPU_FLOOR) for size in (SMALL, LARGE))
    return large / small


def excess(measurement: Measurement) -> float | None:
    """The growth of the CPU time, divided by that of the job."""
    if (found := growth(measurement)) is None:
        return None
    return found / (measurement.sizes[LARGE] / measurement.sizes[SMALL]) ** measurement.row.job.value


def is_too_steep(measurement: Measurement) -> bool:
    return (excess(measurement) or 0) > EXCESS_MAX and not measurement.row.reason


def ratios(measurement: Measurement) -> Figures | None:
    """This build against the baseline, at the largest size."""
    if not (baseline := measurement.baseline.get(largest(measurement))):
        return None
    return {key: value / baseline[key] for key, value in at_largest(measurement).items() if baseline.get(key)}


def ranked(runner: Runner, key: Callable[[Measurement], float]) -> list[Measurement]:
    return sorted((one for one in runner.measurements if one.figures), key=key, reverse=True)


def by_growth(runner: Runner) -> list[Measurement]:
    return ranked(runner, lambda one: excess(one) or 0)


def cell(value: float | None, width: int, decimals: int = 1) -> str:
    return f"{'-':>{width}}" if value is None else f"{value:{width}.{decimals}f}"


def comparison(runner: Runner, measurement: Measurement) -> str:
    if not runner.options.baseline:
        return ""
    if (found := ratios(measurement)) is None:
        return "  the baseline failed" if measurement.group in runner.failed_baselines else "  the baseline lacks it"
    return cell(found.get("cpu"), 11, 3) + cell(found.get("wall"), 11, 3)


def notes(measurement: Measurement) -> str:
    found, against = [], ratios(measurement) or {}
    for key, value in at_largest(measurement).items():
        if key not in TIMES:
            found.append(f"{value:,.0f} {key}" + (f", ratio {against[key]:.3f}" if key in against else ""))
    if is_too_steep(measurement):
        found.append("GROWS TOO FAST")
    if measurement.row.reason:
        found.append(f"may grow faster: {measurement.row.reason}")
    return "  " + "; ".join(found) if found else ""


def print_ranking(runner: Runner, heading: str, measurements: list[Measurement]) -> None:
    width = max(len(title(one)) for one in measurements)
    print(f"\n{heading}\n{'':{width}}{'CPU ms':>19}{'':16}{'wall ms':>19}{'waiting':>10}")
    print(
        f"{'':{width}}{SMALL:>9}{LARGE:>10}{'growth':>8}{'excess':>8}{SMALL:>9}{LARGE:>10}{'ms':>10}"
        + (f"{'CPU ratio':>11}{'wall ratio':>11}" if runner.options.baseline else ""))
    for one in measurements:
        cpu, wall = (
            cell(one.figures.get(SMALL, {}).get(key), 9) + cell(one.figures.get(LARGE, {}).get(key), 10) for key in ("cpu", "wall"))
        print(
            f"{title(one):{width}}{cpu}{cell(growth(one), 8)}{cell(excess(one), 8, 2)}{wall}{cell(at_largest(one)['waiting'], 10)}"
            + comparison(runner, one) + notes(one))


def print_tables(runner: Runner) -> None:
    if everything := by_growth(runner):
        print_ranking(runner, "All rows, by excess: the growth of the CPU time, divided by that of the job", everything)
        for heading, key in (("The most CPU time", "cpu"), ("The most waiting", "waiting")):
            print_ranking(runner, heading, ranked(runner, lambda one: at_largest(one)[key])[:ROWS_RANKED_BY_TIME])
    print(
        f"\nRows: {len(everything)}. Growing more than {EXCESS_MAX} times as fast as their job without a reason: "
        f"{sum(map(is_too_steep, everything))}. Failures: {len(runner.failures)}.")
    for failure in runner.failures:
        print(f"FAILED: {failure}")


def print_json(runner: Runner) -> None:
    def entry(one: Measurement) -> dict[str, Any]:
        return {
            "group": one.group, "name": one.row.name, "job": one.row.job.name.lower(), "reason": one.row.reason,
            "sizes": one.sizes if SMALL in one.sizes else None, "figures": one.figures, "growth": growth(one),
            "excess": excess(one), "growsTooFast": is_too_steep(one), "baseline": one.baseline or None, "ratios": ratios(one)}

    print(json.dumps({"rows": [entry(one) for one in by_growth(runner)], "failures": runner.failures}, indent=1))
