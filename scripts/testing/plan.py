"""The parts of `scripts/test`: what each runs, and what it needs first."""

import os
import re
import shutil
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from features import (
    ANVIL_PARTS,
    BLOB_PARTS,
    CONTAINER_SUITES,
    FEATURES,
    GROUPS,
    RELEASED_CLIENTS,
    STORAGE_PARTS,
    TRANSCRIPTS,
)
from scheduler import Lane, Part
from tiers import CORE_MODULES, DEFAULT_COSTS, ONLY_WITH_ALL

STEPS = "scripts/testing/steps.sh"
PYTHON = ".venv/bin/python"
CLIENT_PACKAGES = "Tests/Clients/requirements.txt"
CONTAINER_PACKAGES = "Tests/Packages/requirements.txt"
CONTAINER_ENGINE: list[str] = ["ip", "podman", CONTAINER_PACKAGES]
WASM_COMPILER: list[str] = ["clang", "wasm-ld"]
EXAMPLE_TOOLS: list[str] = ["curl", "ip", "jq", *WASM_COMPILER]

# Swift test modules with deadlines, which must not compete with CPU-bound tests. All other modules are CPU-bound.
SOCKET_MODULES = ["NetworkTests", "RPCTests", "LauncherTests", "ConformanceTests"]
PROCESS_MODULES = ["ProcessTests"]
# Process tests start one network at a time. The full run gives each of these groups a process, and the rest another.
PROCESS_SHARDS = [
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
SOCKET_TESTS_AT_ONCE_MAX = 8
SIMULATIONS_DEFAULT, SIMULATIONS_SAMPLE, SIMULATIONS_FULL = 10, 30, 3000
WASM_PROGRAMS_SAMPLE, WASM_PROGRAMS_FULL = 400, 2000
# Transactions for each hardfork.
SPECIFICATION_SAMPLE, SPECIFICATION_FULL = 300, 3000
# `wheel-and-deb` runs the tutorial too, with the real wheel.
ONLY_BY_NAME: list[str] = ["tutorial"]


class UnknownNameError(Exception):
    """A name is no feature, group or part."""


class Plan:
    """Lists parts in the order in which they should start: builds first, then long parts before short ones."""

    def __init__(self, directory: Path, is_full: bool = False) -> None:
        """`directory` is for the run's temporary files. Every user must be able to read it.

        A full run has every part, searches all seeds, and tests the optimized program instead of the quick one.
        """
        self._program = str(directory / "node")
        self._dist = str(directory / "dist")
        self._is_full = is_full
        # Builds do not get these variables: SwiftPM's caches depend on the environment.
        self._environment = {"FIRETOWER_NODE": self._program, "TMPDIR": str(directory)}
        if is_full:
            self._environment["FIRETOWER_FULL_SEARCH"] = "1"

    def default(self) -> list[Part]:
        tests = [part for part in self._tests() if part.name in DEFAULT_COSTS]
        return self._with_needs(sorted(tests, key=lambda part: -DEFAULT_COSTS[part.name]))

    def more(self) -> list[Part]:
        """What CI runs after the default run."""
        return self._with_needs([part for part in self._tests() if part.name not in DEFAULT_COSTS], builds_all=True)

    def everything(self) -> list[Part]:
        return self._with_needs(self._tests(), builds_all=True)

    def _tests(self) -> list[Part]:
        sharded = [suite for shard in PROCESS_SHARDS for suite in shard]
        swift = [
            self._swift_cpu(options("--skip", CORE_MODULES + SOCKET_MODULES + PROCESS_MODULES)),
            self._swift_processes("rest", options("--filter", PROCESS_MODULES) + options("--skip", sharded)),
            *(self._swift_processes(str(n), options("--filter", shard)) for n, shard in enumerate(PROCESS_SHARDS, 1)),
            self._swift_sockets(options("--filter", SOCKET_MODULES)),
        ]
        return swift + self._named_scripts(self._entries([]))

    def left_out(self, names: Sequence[str]) -> list[str]:
        """The parts that `all` would add to these names, or to the default run and `more`."""
        if self._is_full:
            return []
        named = {entry for name in names for entry in GROUPS.get(name, [name])}
        return [entry for entry in self._expanded(names) if entry in ONLY_WITH_ALL and entry not in named]

    def _expanded(self, names: Sequence[str]) -> list[str]:
        table = FEATURES | GROUPS
        for name in names:
            if name not in table and name not in self.script_names():
                raise UnknownNameError(name)
        entries = list(dict.fromkeys(entry for name in names for entry in table.get(name, [name])))
        return entries or [name for name in self.script_names() if name not in ONLY_BY_NAME]

    def _entries(self, names: Sequence[str]) -> list[str]:
        left_out = self.left_out(names)
        return [entry for entry in self._expanded(names) if entry not in left_out]

    def selection(self, names: Sequence[str]) -> list[Part]:
        entries = self._entries(names)
        suites = [entry for entry in entries if is_swift(entry)]
        processes = [suite for suite in suites if module_of(suite) in PROCESS_MODULES]
        sockets = [suite for suite in suites if module_of(suite) in SOCKET_MODULES]
        cpu = [suite for suite in suites if suite not in processes + sockets]
        swift = [self._swift_cpu(options("--filter", cpu))] if cpu else []
        swift += [self._swift_sockets(options("--filter", sockets))] if sockets else []
        swift += [self._swift_processes(short_name(suite), options("--filter", [suite])) for suite in processes]
        # Some process tests run the program that has the sample feature.
        targets = [*map(module_of, suites), *(["SampleNode"] if processes else [])]
        return self._with_needs([replace(part, targets=targets) for part in swift] + self._named_scripts(entries))

    def script_names(self) -> list[str]:
        return [part.name for part in self._scripts()]

    def _named_scripts(self, names: Sequence[str]) -> list[Part]:
        return [part for part in self._scripts() if part.name in names]

    def _with_needs(self, tests: list[Part], builds_all: bool = False) -> list[Part]:
        """The tests, after the installations and the builds that they need."""
        tests = [replace(part, environment={**self._environment, **part.environment}) for part in tests]
        needed = {name for part in tests for name in part.needs}
        targets = [] if builds_all else sorted({name for part in tests for name in part.targets})
        parts = [part for part in self._builds(targets) if part.name in needed] + tests
        installs = sorted({name for part in parts if not part.skip_reason for name in part.installs})
        parts = [replace(part, needs=[*part.needs, *(installation(name).name for name in part.installs)]) for part in parts]
        return [*map(installation, installs), *parts]

    def _builds(self, targets: Sequence[str]) -> list[Part]:
        provide = "provide_release" if self._is_full else "provide_quick"
        builds = [
            # It includes the quick program.
            Part("build-tests", Lane.SETUP, [STEPS, "build_tests", *targets]),
            Part("build-program", Lane.SETUP, [STEPS, provide, self._program]),
            Part(
                "build-packages", Lane.SETUP, ["scripts/package", "--output", self._dist],
                installs=["packaging/requirements.txt"], skip_reason=unless_debian()),
            Part("build-conformance", Lane.SETUP, [STEPS, "build_product", "conformance"]),
            Part("build-wasm-trial", Lane.SETUP, [STEPS, "build_product", "wasm-trial"]),
        ]
        return [replace(part, uses_swiftpm=True) for part in builds]

    def _build_of(self, tool: str) -> list[str]:
        return [f"build-{tool}" if self._is_full else "build-tests"]

    def _swift_cpu(self, selection: list[str]) -> Part:
        return Part("swift-cpu", Lane.CPU, [STEPS, "swift_tests", *selection], needs=["build-tests"])

    def _swift_sockets(self, selection: list[str]) -> Part:
        return Part(
            "swift-sockets", Lane.TIMED, [STEPS, "swift_tests", *selection], needs=["build-tests"], installs=["lsof"],
            environment={"SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH": str(SOCKET_TESTS_AT_ONCE_MAX)})

    def _swift_processes(self, name: str, selection: list[str]) -> Part:
        command = [STEPS, "swift_tests", *selection]
        return Part(f"swift-processes-{name}", Lane.TIMED, command, needs=["build-tests", "build-program"])

    def _scripts(self) -> list[Part]:
        return [
            *self._client_scripts(), *self._upstream_suites(), *self._package_scripts(), *self._other_scripts(),
            *self._released_clients()]

    def _released_clients(self) -> list[Part]:
        script = "Tests/Compatibility/released_clients.py"
        return [
            replace(part, name=f"released-{part.name}", command=[PYTHON, script, part.name])
            for part in self._client_scripts() if part.name in RELEASED_CLIENTS]

    def _client_scripts(self) -> list[Part]:
        def client(name: str, *command: str, installs: Sequence[str] = (), is_large: bool = False) -> Part:
            return Part(
                name, Lane.TIMED, command, needs=["build-program"], installs=[CLIENT_PACKAGES, *installs], is_large=is_large)

        def with_program(script: str, *arguments: str) -> list[str]:
            return [PYTHON, script, "--program", self._program, *arguments]

        # Short epochs, so that a client sees one end and gets its stake back.
        economy = '{"economy": {"epochLength": 20, "withdrawalDelay": 10}}'
        dogecoin = "Tests/Clients/dogecoin_commands.py"
        demos, gateway = "Tests/Clients/page_demos.py", "Tests/Clients/gateway.py"
        # `roots` checks the blocks that the scripts before it filled, and `page` breaks the chain on purpose.
        web3 = ["web3_transfers", "vyper_erc20", "shuffled", "pool", "web3_tools", "web3_websocket", "roots", "page"]
        shard_basics = ["transfers_arrive", "token_works_while_it_moves", "klay_leaves_from_any_shard"]
        bridge, frameworks = "Tests/Clients/bridge_command.py", "Tests/Clients/frameworks.py"
        smoke = "Tests/Clients/smoke.py"
        transactions = SPECIFICATION_FULL if self._is_full else SPECIFICATION_SAMPLE
        forks, usdc = "Tests/Clients/forks.py", "Mainnet.test_a_forged_usdc_balance_is_proven_without_origin_or_cache"
        return [
            client("web3-clients", STEPS, "run_clients", "{}", *web3, installs=["chromium"]),
            client("web3-basics", STEPS, "run_clients", "{}", "web3_transfers", "web3_tools", "web3_websocket"),
            client("court-tasks", STEPS, "run_court_client", "tasks", installs=["chromium"]),
            client("dashboard-incidents", *with_program("Tests/Clients/incidents.py"), installs=["chromium"]),
            client("dashboard-controls", *with_program("Tests/Clients/controls.py"), installs=["chromium"]),
            client("dashboard-court", *with_program(demos, "court"), installs=["chromium"]),
            client("dashboard-demos", *with_program(demos, "faults", "economy", "child_chains"), installs=["chromium"]),
            client("channel-nodes", *with_program("Tests/Clients/channels.py"), installs=["chromium"]),
            client("channel-contracts", *with_program("Tests/Clients/channel_contracts.py")),
            client("plasma-nodes", *with_program("Tests/Clients/plasma.py"), installs=["chromium"]),
            client("plasma-contract", *with_program("Tests/Clients/plasma_contract.py")),
            client("plasma-demo", self._program, "demo", "plasma"),
            client("off-chain-recovery", *with_program("Tests/Clients/off_chain_recovery.py")),
            client("reserve-clients", *with_program("Tests/Clients/reserve.py")),
            client("shard-clients", *with_program("Tests/Clients/shards.py"), installs=["chromium"], is_large=True),
            client("shard-basics", *with_program("Tests/Clients/shards.py", *shard_basics), is_large=True),
            client("shard-router", *with_program("Tests/Clients/shard_router.py"), is_large=True),
            client("command-conventions", *with_program("Tests/Clients/conventions.py")),
            client("supervision", *with_program("Tests/Clients/supervision.py")),
            client("everyday-commands", *with_program("Tests/Clients/everyday.py"), is_large=True),
            client("differential", *with_program("Tests/Clients/differential.py"), is_large=True),
            client("shard-demo", self._program, "demo", "shards", is_large=True),
            client("gateway-faults", *with_program(gateway, "Faults", "GoodProvider"), installs=["chromium"]),
            client("gateway-providers", *with_program("Tests/Clients/gateway_providers.py")),
            client("request-limits", *with_program("Tests/Clients/request_limits.py"), is_large=True),
            client("access-control", *with_program("Tests/Clients/access.py", "Token", "Hardened")),
            client("access-features", *with_program("Tests/Clients/access.py", "Features"), installs=["chromium"], is_large=True),
            client("gateway-chaos", *with_program(gateway, "Chaos")),
            client("klaytn-tools", STEPS, "run_clients", '{"council": 1, "rangers": 1}', "klaytn_tools"),
            client("kaia-tools", STEPS, "run_clients", '{"council": 1, "rangers": 1, "like": "kaia"}', "klaytn_tools"),
            client("kaia-api", *with_program("Tests/Clients/kaia_api.py")),
            client("kaia-profile", *with_program("Tests/Clients/kaia_profile.py")),
            client("partners", *with_program("Tests/Clients/partners.py"), installs=["chromium"]),
            client("reward-tokens", *with_program("Tests/Clients/reward_tokens.py"), installs=["chromium"]),
            client("dogecoin-payments", *with_program(dogecoin, "Files", "Payments")),
            client("dogecoin-rewards", *with_program(dogecoin, "Rewards")),
            client("dogecoin-council", *with_program(dogecoin, "Council", "Demo")),
            client("dogecoin-real-headers", *with_program(dogecoin, "RealHeaders")),
            client("child-chain-clients", STEPS, "run_child_chain_clients"),
            client("bridge-contracts", STEPS, "run_bridge_client"),
            client("economy-clients", STEPS, "run_clients", economy, "economy", "manual", "shop"),
            client("court-dogecoin", STEPS, "run_court_client", "dogecoin", installs=WASM_COMPILER),
            client("forced-exits", *with_program("Tests/Clients/exits.py")),
            client("bridge-transfers", *with_program(bridge, "Transfers")),
            client("bridge-rollbacks", *with_program(bridge, "Rollbacks")),
            client("bridge-deployment", *with_program(bridge, "Deployment", "InvalidBlocks")),
            client("klaytn-rpc", STEPS, "run_clients", "{}", "klaytn_rpc"),
            client("court-market", STEPS, "run_court_client", "market"),
            client("follow-recordings", *with_program("Tests/Clients/recordings.py")),
            client("smoke-on-request", *with_program(smoke, "MinedOnRequest")),
            client("smoke-challenge-periods", *with_program(smoke, "WithChallengePeriods")),
            client("smoke-shards", *with_program(smoke, "Shards"), is_large=True),
            client("stored-network", *with_program("Tests/Clients/stored_network.py")),
            client("tour", PYTHON, "Tests/Scripts/tour.py", installs=["curl"]),
            *(
                client(f"transcripts-{name}", PYTHON, "Tests/Scripts/transcripts.py", *pages, installs=EXAMPLE_TOOLS)
                for name, pages in TRANSCRIPTS.items()),
            client("court-files", PYTHON, "Tests/Clients/court_files.py", installs=WASM_COMPILER),
            client("klaytn-signing", PYTHON, "Tests/Clients/klaytn_signing.py"),
            client("anvil", *with_program("Tests/Clients/anvil.py")),
            client("anvil-compatibility", *with_program("Tests/Clients/anvil_compatibility.py")),
            *(
                client(name, *with_program(f"Tests/Clients/{name.replace('-', '_')}.py"))
                for name in ANVIL_PARTS + BLOB_PARTS + STORAGE_PARTS),
            client("gateway-coverage", *with_program("Tests/Clients/gateway_coverage.py"), installs=["curl"]),
            client("forks", *with_program(forks, "History", "Cache", "Network", "Stored", usdc)),
            client("fork-origins", *with_program(forks, "BadOrigin")),
            client("fork-recordings", *with_program(forks, "Mainnet")),
            client("barriers", *with_program("Tests/Clients/barriers.py")),
            client("upkeep", *with_program("Tests/Clients/upkeep.py")),
            client("custom-faults", *with_program("Tests/Clients/custom_faults.py")),
            client("injections", *with_program("Tests/Clients/injections.py")),
            client("conduct", *with_program("Tests/Clients/conduct.py"), "Evidence", "Observations"),
            client("every-fault", *with_program("Tests/Clients/conduct.py"), "EveryFault"),
            client("remote-commands", *with_program("Tests/Clients/remote_commands.py"), "OneChain"),
            client("remote-features", *with_program("Tests/Clients/remote_commands.py"), "Features"),
            client("remote-health", *with_program("Tests/Clients/remote_health.py"), installs=["chromium"]),
            client("remote-faults", *with_program("Tests/Clients/remote_faults.py")),
            client("incident-scenarios", *with_program("Tests/Clients/incident_scenarios.py")),
            client("random-faults", *with_program("Tests/Clients/random_faults.py")),
            client("limits", *with_program("Tests/Clients/limits.py")),
            client("mining-modes", *with_program("Tests/Clients/mining_modes.py")),
            client("specification", *with_program("Tests/Clients/specification.py", "--count", str(transactions))),
            client("overrides", *with_program("Tests/Clients/overrides.py")),
            client("old-hardforks", *with_program("Tests/Clients/old_hardforks.py")),
            client("brownie", *with_program(frameworks, "brownie")),
            client("ape", *with_program(frameworks, "ape")),
            client("wake", *with_program(frameworks, "wake")),
            client("traces", *with_program("Tests/Clients/traces.py")),
            client("examples", *with_program("Tests/Clients/examples.py"), installs=WASM_COMPILER),
        ]

    def _upstream_suites(self) -> list[Part]:
        command = [PYTHON, "Tests/Clients/upstream_suites.py", "--program", self._program]
        servers = {"safe-eth-py": ["postgres"]}
        return [
            Part(
                suite, Lane.TIMED, [*command, suite], needs=["build-program"],
                installs=[CLIENT_PACKAGES, "ip", *servers.get(suite, [])], skip_reason=unless_debian())
            for suite in GROUPS["upstream-suites"]
        ]

    def _package_scripts(self) -> list[Part]:
        packages = ["python3", "Tests/Packages/packages.py"]
        no_images = unless_debian() or (None if os.geteuid() == 0 else "requires root")
        return [
            Part(
                "wheel-and-deb", Lane.TIMED, [*packages, "Packages"], needs=["build-packages"],
                environment={"FIRETOWER_PACKAGES": self._dist}, skip_reason=unless_debian()),
            Part(
                "npm-package", Lane.TIMED, ["python3", "Tests/Packages/npm.py", "--package", self._dist],
                needs=["build-packages"], installs=["npm", "tsc"], skip_reason=unless_debian()),
            Part(
                "dead-links", Lane.TIMED, ["python3", "Tests/Clients/dead_links.py", "--program", self._program],
                needs=["build-program"], skip_reason=no_images, installs=["ip", "nft"]),
            Part(
                "container-image", Lane.TIMED, [PYTHON, "Tests/Packages/images.py", "--package", self._dist],
                needs=["build-packages"], skip_reason=no_images,
                installs=["buildah", "debootstrap", *CONTAINER_ENGINE]),
            *(
                Part(
                    name, Lane.TIMED, [PYTHON, "Tests/Packages/containers.py", *suites], needs=["build-program"],
                    environment={"FIRETOWER": self._program}, installs=CONTAINER_ENGINE, skip_reason=no_images, is_large=True)
                for name, suites in CONTAINER_SUITES.items()),
            Part(
                "install", Lane.TIMED, [*packages, "Installation"], needs=["build-packages"], uses_swiftpm=True,
                skip_reason=unless_debian()),
            Part(
                "container-manifests", Lane.CPU, [PYTHON, "Tests/Packages/manifests.py", self._program],
                needs=["build-program"], installs=[CONTAINER_PACKAGES]),
            Part(
                "tutorial", Lane.TIMED, ["python3", "Tests/Packages/tutorial.py", "--program", self._program],
                needs=["build-program"]),
        ]

    def _other_scripts(self) -> list[Part]:
        linters = ["eslint", "tsc", "scripts/lint-requirements.txt"]
        program = ["build-program"]
        tools = ".build/scripts/release" if self._is_full else ".build/scripts/debug"
        simulations = SIMULATIONS_FULL if self._is_full else SIMULATIONS_SAMPLE
        wasm_programs = WASM_PROGRAMS_FULL if self._is_full else WASM_PROGRAMS_SAMPLE
        wasmtime = [PYTHON, "Tests/Programs/WasmTrial/compare.py", "--ours", f"{tools}/wasm-trial", str(wasm_programs)]
        soak_step = [
            "scripts/soak", "--combined", "--node", self._program, "--seed", "1", "--features", "economy,child,klaytn",
            "--only", "revert", "--steps", "1", "--block-time", "250ms"]
        settings_walk = [
            "scripts/soak", "--combined", "--node", self._program, "--seed", "1", "--steps", "20", "--settings",
            "hardhat,automine,cancun,council-1,pruning,fork,court,klaytn,blobs"]
        url_walk = ["scripts/soak", "--combined", "--node", self._program, "--seed", "1", "--steps", "60", "--by-url"]
        url_walk += ["--settings", "automine,child,court,klaytn,reserve"]
        surfaces = sorted(map(str, Path(__file__).resolve().parents[2].glob("Tests/Stores/*/surface.json")))
        seeds = [self._program, "simulate", "--count", str(SIMULATIONS_DEFAULT), "--quiet"]
        return [
            replace(self._swift_cpu(options("--filter", CORE_MODULES)), name="swift-core", targets=CORE_MODULES),
            Part("seeds", Lane.CPU, seeds, needs=program),
            Part("lint", Lane.CPU, ["scripts/lint"], installs=linters),
            Part("lint-checks", Lane.CPU, ["python3", "Tests/Scripts/linters.py"], installs=linters),
            Part("mutant-list", Lane.CPU, ["python3", "Tests/Programs/Mutants/mutants.py", "--check"]),
            Part("trusted-setup", Lane.CPU, [PYTHON, "scripts/trusted_setup.py", "--check"], installs=[CLIENT_PACKAGES]),
            Part("soak-checks", Lane.CPU, [PYTHON, "Tests/Programs/Soak/test_verdict.py"], installs=[CLIENT_PACKAGES]),
            Part("soak-invariants", Lane.CPU, [PYTHON, "Tests/Programs/Soak/test_invariants.py"], installs=[CLIENT_PACKAGES]),
            Part("soak-step", Lane.TIMED, soak_step, needs=program, installs=[CLIENT_PACKAGES]),
            Part("url-walk", Lane.TIMED, url_walk, needs=program, installs=[CLIENT_PACKAGES]),
            Part("settings-walk", Lane.TIMED, settings_walk, needs=program, installs=[CLIENT_PACKAGES]),
            Part("toolchain", Lane.TIMED, ["python3", "Tests/Scripts/toolchain.py"], installs=["curl", "gpg", "gpg-agent"]),
            Part("build-scripts", Lane.CPU, ["python3", "Tests/Scripts/builds.py"]),
            Part("test-runner", Lane.TIMED, ["python3", "Tests/Scripts/runner.py"]),
            Part("manual", Lane.TIMED, ["python3", "Tests/Scripts/manual.py"], needs=program),
            Part("wording", Lane.TIMED, ["python3", "Tests/Scripts/wording.py"], needs=program),
            Part("surface", Lane.TIMED, ["python3", "Tests/Compatibility/surface.py", self._program, *surfaces], needs=program),
            Part(
                "rpc-conversations", Lane.TIMED, [".build/scripts/debug/conversations", "--node", self._program],
                needs=["build-tests", *program], targets=["conversations"]),
            # It has a time limit for each case.
            Part(
                "evm-conformance", Lane.TIMED, [f"{tools}/conformance"], needs=self._build_of("conformance"),
                targets=["conformance"]),
            Part(
                "wasmtime", Lane.CPU, wasmtime, needs=self._build_of("wasm-trial"), targets=["wasm-trial"],
                installs=["Tests/Programs/WasmTrial/requirements.txt"]),
            Part(
                "simulated-networks", Lane.CPU, [STEPS, "run_simulations", self._program, str(simulations)],
                needs=program),
        ]


def installation(dependency: str) -> Part:
    """Each dependency has a part of its own, so that a failed installation skips only the parts that need it."""
    name = re.sub(r"[/-]requirements\.txt$", "", dependency).rpartition("/")[2].lower()
    return Part(f"install-{name}", Lane.INSTALL, [STEPS, "install_dependencies", "ensurepip", dependency])


def unless_debian() -> str | None:
    return None if shutil.which("dpkg") else "requires Debian or Ubuntu"


def is_swift(entry: str) -> bool:
    return entry[0].isupper()


def module_of(suite: str) -> str:
    return suite.partition(".")[0]


def short_name(suite: str) -> str:
    """`a-stored-network` for the suite "A stored network"."""
    return "-".join(re.findall(r"\w+", re.split(r"[./]", suite)[-1])).lower()


def options(option: str, suites: Sequence[str]) -> list[str]:
    """A `--filter` or `--skip` for each module or suite."""
    patterns = [f"^{suite}" if "." in suite else rf"^{suite}\." for suite in suites]
    return [word for pattern in patterns for word in (option, pattern)]
