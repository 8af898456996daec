"""Turns the declared parts into a run: their commands, their order, and the builds and installations that they need."""

import math
import os
import re
import shutil
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import swift_parts
from catalog import Catalog, Declaration
from costs import UNKNOWN, Cost, divide, read_costs
from pythons import NoSuitablePythonError, Python, python_for
from scheduler import Lane, Part
from swift_parts import STEPS, is_swift

# In a command, until the part's Python is known.
PYTHON: str = "{python}"
# CI runs one of so many shares of the parts that only `all` has.
SHARES: int = 18
# The test tools that `all` builds with optimization.
OPTIMIZED_TOOLS: list[str] = ["conformance", "wasm-trial"]


class UnknownNameError(Exception):
    """A name is no feature, group or part."""


class Plan:
    """Lists parts in the order in which they should start."""

    def __init__(self, directory: Path, is_full: bool = False) -> None:
        """`directory` is for the run's temporary files. Every user must be able to read it.

        A full run has every part, searches all seeds, and tests the optimized program instead of the quick one.
        """
        self.catalog: Catalog = Catalog()
        self._costs: dict[str, Cost] = read_costs()
        self._directory: Path = directory
        # The directories that parts have first on their PATH, for `python3`. Some tests hide the repository.
        self._launchers: dict[Path, Python] = {}
        self._program: str = str(directory / "node")
        self._dist: str = str(directory / "dist")
        self._is_full: bool = is_full
        # Builds do not get these variables: SwiftPM's caches depend on the environment.
        self._environment: dict[str, str] = {"FIRETOWER_NODE": self._program, "TMPDIR": str(directory)}
        if is_full:
            self._environment["FIRETOWER_FULL_SEARCH"] = "1"

    def default(self) -> list[Part]:
        return self._with_needs([swift_parts.core(), *map(self._part, self.tier("default"))])

    def more(self) -> list[Part]:
        return self._with_needs([*swift_parts.all_but_core(), *map(self._part, self.tier("more"))], builds_all=True)

    def everything(self) -> list[Part]:
        names = self.tier("default", "more", "all") if self._is_full else self.tier("default", "more")
        return self._with_needs([swift_parts.core(), *swift_parts.all_but_core(), *map(self._part, names)], builds_all=True)

    def tier(self, *tiers: str) -> list[str]:
        return [part.name for part in self.catalog.parts.values() if part.tier in tiers]

    def shares(self) -> list[list[str]]:
        """The parts of `all` that CI can run, divided by their cost."""
        parts = [self.catalog.parts[name] for name in self.tier("all")]
        names = [part.name for part in parts if not part.unshared and "packages" not in part.builds]
        return divide(((name, self._costs.get(name, UNKNOWN)) for name in names), SHARES)

    def left_out(self, names: Sequence[str]) -> list[str]:
        """The parts that `all` would add to these names."""
        features = self.catalog.features
        named = self._expanded([name for name in names if name not in features or features[name].is_group])
        return [] if self._is_full else [name for name in self._expanded(names) if name in self.tier("all") and name not in named]

    def selection(self, names: Sequence[str]) -> list[Part]:
        left_out = self.left_out(names)
        return self.parts_of([entry for entry in self._expanded(names) if entry not in left_out])

    def parts_of(self, entries: Sequence[str]) -> list[Part]:
        """Each entry is the name of a part, or selects Swift tests."""
        swift = swift_parts.selection([entry for entry in entries if is_swift(entry)])
        return self._with_needs(swift + [self._part(entry) for entry in entries if not is_swift(entry)])

    def write_launchers(self) -> None:
        """Call this before the parts run."""
        for directory, python in self._launchers.items():
            python.write_launcher(directory)

    def _expanded(self, names: Sequence[str]) -> list[str]:
        entries = []
        for name in names:
            if name in self.catalog.features:
                entries += self.catalog.entries(name)
            elif name in self.catalog.parts:
                entries.append(name)
            elif name == swift_parts.core().name:
                entries += swift_parts.CORE_MODULES
            else:
                raise UnknownNameError(name)
        return list(dict.fromkeys(entries))

    def _part(self, name: str) -> Part:
        declared = self.catalog.parts[name]
        values = {
            "program": self._program, "python": PYTHON, "steps": STEPS, "dist": self._dist, "size": declared.sizes[self._is_full],
            "tools": ".build/scripts/release" if self._is_full else ".build/scripts/debug",
        }
        command = [word.format_map(values) for word in declared.command] or [PYTHON, "-m", "pytest", "-s", *declared.test_ids]
        own_builds = ["program", "packages", *(OPTIMIZED_TOOLS if self._is_full else [])]
        return Part(
            name, Lane.TIMED if declared.deadlines else Lane.CPU, command,
            needs=[f"build-{build if build in own_builds else 'tests'}" for build in declared.builds],
            targets=[build for build in declared.builds if build not in own_builds], installs=declared.installs,
            pins=declared.pins,
            environment={key: value.format_map(values) for key, value in declared.environment.items()},
            uses_swiftpm=declared.swiftpm, is_large=declared.large, skip_reason=unmet_requirement(declared))

    def _with_needs(self, tests: list[Part], builds_all: bool = False) -> list[Part]:
        """The installations, the builds, and then the tests."""
        tests = [
            replace(
                part, environment={**self._environment, **part.environment}, cost=self._costs.get(part.name),
                reports_crashes="build-program" in part.needs, seconds_max=self._seconds_max(part))
            for part in tests]
        # Large parts run alone, so they come while CPU-bound parts can still use the time that they wait.
        tests.sort(key=lambda part: (not part.is_large, -(part.cost or UNKNOWN).seconds))
        needed = {name for part in tests for name in part.needs}
        targets = [] if builds_all else sorted({name for part in tests for name in part.targets})
        parts = [part for part in self._builds(targets) if part.name in needed] + tests
        installations: dict[str, Part] = {}
        parts = [part if part.skip_reason else self._with_python(part, installations) for part in parts]
        return [*(installations[name] for name in sorted(installations)), *parts]

    def _seconds_max(self, part: Part) -> float:
        """The record says little about a full run, which does more work, or about a part that runs at the lowest priority."""
        cost = self._costs.get(part.name)
        return cost.seconds_max if cost and part.lane is Lane.TIMED and not self._is_full else math.inf

    def _with_python(self, part: Part, installations: dict[str, Part]) -> Part:
        """Gives the part a Python that has its packages, or skips it. Adds the installations that it needs."""
        try:
            python = python_for(*(name for name in part.installs if name.endswith(".txt")), *part.pins)
        except NoSuitablePythonError as error:
            return replace(part, skip_reason=str(error))
        needed = {one.name: one for one in (installation(name, python) for name in part.installs)}
        installations.update(needed)
        environment = dict(part.environment)
        if part.lane is not Lane.SETUP:
            # Otherwise a script that the part starts would take the part's `python3` for the main one, and replace .venv.
            environment["FIRETOWER_PYTHON"] = python_for().executable
            if not python.is_python3:
                launcher = self._directory / f"python{python.version}"
                self._launchers[launcher] = python
                environment["PATH"] = f"{launcher}{os.pathsep}{os.environ['PATH']}"
        command = [f"{python.venv}/bin/python" if word == PYTHON else word for word in part.command]
        return replace(part, command=command, environment=environment, needs=[*part.needs, *needed])

    def _builds(self, targets: Sequence[str]) -> list[Part]:
        provide = "provide_release" if self._is_full else "provide_quick"
        builds = [
            # It includes the quick program.
            Part("build-tests", Lane.SETUP, [STEPS, "build_tests", *targets]),
            Part("build-program", Lane.SETUP, [STEPS, provide, self._program]),
            Part(
                "build-packages", Lane.SETUP, ["scripts/package", "--output", self._dist],
                installs=["packaging/requirements.txt"], skip_reason=unless_debian()),
            *(Part(f"build-{tool}", Lane.SETUP, [STEPS, "build_product", tool]) for tool in OPTIMIZED_TOOLS),
        ]
        return [replace(part, uses_swiftpm=True) for part in builds]


def installation(dependency: str, python: Python) -> Part:
    """Each dependency has a part of its own, so that a failed installation skips only the parts that need it."""
    name = re.sub(r"[/-]requirements\.txt$", "", dependency).rpartition("/")[2].lower()
    if not dependency.endswith(".txt"):
        return Part(f"install-{name}", Lane.INSTALL, [STEPS, "install_programs", dependency])
    suffix = "" if python == python_for() else f"-{python.version}"
    return Part(f"install-{name}{suffix}", Lane.INSTALL, [STEPS, "install_requirements", python.executable, python.venv, dependency])


def unless_debian() -> str | None:
    return None if shutil.which("dpkg") else "requires Debian or Ubuntu"


def unmet_requirement(part: Declaration) -> str | None:
    if "debian" in part.requires and (reason := unless_debian()):
        return reason
    return "requires root" if "root" in part.requires and os.geteuid() != 0 else None
