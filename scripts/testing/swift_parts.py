"""Divides the Swift tests into parts. An entry is a module, a suite, or a pattern for the tests of one file."""

import re
from collections.abc import Sequence
from dataclasses import replace

from scheduler import Lane, Part

STEPS: str = "scripts/testing/steps.sh"
# The modules of the default run. It compiles no others.
CORE_MODULES: list[str] = ["ConsensusTests", "ValidationTests", "EVMTests", "FaultProofsTests", "StorageTests", "NodeTests"]
# Modules with deadlines, which must not compete with CPU-bound tests. All other modules are CPU-bound.
SOCKET_MODULES: list[str] = ["NetworkTests", "RPCTests", "LauncherTests", "ConformanceTests"]
PROCESS_MODULES: list[str] = ["ProcessTests"]
# Exit tests with deadlines. They must not share a process with tests that start children: Swift Testing waits for any
# child, and never gets past a zombie that is not its own.
SIGNAL_MODULES: list[str] = ["SignalTests"]
# Process tests start one network at a time. The full run gives each of these groups a process, and the rest another.
PROCESS_SHARDS: list[list[str]] = [
    [
        "ProcessTests.Processes/`A chain below another one`", "ProcessTests.Processes/`A network with an economy`",
        "ProcessTests.Processes/`A network that goes back`",
    ],
    [
        "ProcessTests.Processes/`A stored network`", "ProcessTests.Processes/`An answer for a test`",
        "ProcessTests.Processes/`A council that votes`", "ProcessTests.Processes/`A chain tree`",
    ],
]
# With more tests in flight, each waits so long for a thread that its peers time out.
SOCKET_TESTS_AT_ONCE_MAX: int = 8
# A test that expects a crash must not spend seconds on a backtrace. These parts start no nodes.
NO_BACKTRACES: dict[str, str] = {"SWIFT_BACKTRACE": "enable=no"}


def core() -> Part:
    return replace(cpu(options("--filter", CORE_MODULES)), name="swift-core", targets=CORE_MODULES)


def all_but_core() -> list[Part]:
    sharded = [suite for shard in PROCESS_SHARDS for suite in shard]
    return [
        cpu(options("--skip", CORE_MODULES + SOCKET_MODULES + SIGNAL_MODULES + PROCESS_MODULES)),
        processes("rest", options("--filter", PROCESS_MODULES) + options("--skip", sharded)),
        *(processes(str(number), options("--filter", shard)) for number, shard in enumerate(PROCESS_SHARDS, 1)),
        sockets(options("--filter", SOCKET_MODULES)),
        signals(options("--filter", SIGNAL_MODULES)),
    ]


def without_subsets(entries: Sequence[str]) -> list[str]:
    return [entry for entry in entries if entry == module_of(entry) or module_of(entry) not in entries]


def selection(entries: Sequence[str]) -> list[Part]:
    entries = without_subsets(entries)
    with_processes = [entry for entry in entries if module_of(entry) in PROCESS_MODULES]
    with_sockets = [entry for entry in entries if module_of(entry) in SOCKET_MODULES]
    with_signals = [entry for entry in entries if module_of(entry) in SIGNAL_MODULES]
    others = [entry for entry in entries if entry not in with_processes + with_sockets + with_signals]
    parts = [cpu(options("--filter", others))] if others else []
    parts += [sockets(options("--filter", with_sockets))] if with_sockets else []
    parts += [signals(options("--filter", with_signals))] if with_signals else []
    if any(entry.endswith(":") for entry in with_processes):
        # Files and suites overlap, and one process runs each test only once.
        parts.append(processes("affected", options("--filter", with_processes)))
    else:
        parts += [processes(short_name(entry), options("--filter", [entry])) for entry in with_processes]
    # Some process tests run the program that has the sample feature.
    targets = [*map(module_of, entries), *(["SampleNode"] if with_processes else [])]
    return [replace(part, targets=targets) for part in parts]


def cpu(filters: list[str]) -> Part:
    return Part("swift-cpu", Lane.CPU, [STEPS, "swift_tests", *filters], needs=["build-tests"], environment=NO_BACKTRACES)


def sockets(filters: list[str]) -> Part:
    return Part(
        "swift-sockets", Lane.TIMED, [STEPS, "swift_tests", *filters], needs=["build-tests"], installs=["lsof"],
        environment=NO_BACKTRACES | {"SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH": str(SOCKET_TESTS_AT_ONCE_MAX)})


def signals(filters: list[str]) -> Part:
    return Part("swift-signals", Lane.TIMED, [STEPS, "swift_tests", *filters], needs=["build-tests"], environment=NO_BACKTRACES)


def processes(name: str, filters: list[str]) -> Part:
    return Part(f"swift-processes-{name}", Lane.TIMED, [STEPS, "swift_tests", *filters], needs=["build-tests", "build-program"])


def is_swift(entry: str) -> bool:
    return entry[0].isupper()


def module_of(entry: str) -> str:
    return entry.partition(".")[0]


def tests_of_file(module: str, name: str) -> str:
    """The id of a test ends with its file, line and column."""
    return f"{module}..*/{re.escape(name)}:"


def short_name(entry: str) -> str:
    """`a-stored-network` for the suite "A stored network"."""
    return "-".join(re.findall(r"\w+", re.split(r"[./]", entry)[-1])).lower()


def options(option: str, entries: Sequence[str]) -> list[str]:
    """A `--filter` or `--skip` for each entry."""
    patterns = [f"^{entry}" if "." in entry else rf"^{entry}\." for entry in entries]
    return [word for pattern in patterns for word in (option, pattern)]
