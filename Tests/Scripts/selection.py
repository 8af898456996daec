#!/usr/bin/env python3
"""Tests which parts each run of scripts/test selects, and that the declarations leave no test out."""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(REPOSITORY / "scripts/testing"))

import plan  # noqa: E402
import run  # noqa: E402
from catalog import CLIENT_PACKAGES, VYPER_PACKAGES, Catalog, DeclarationError  # noqa: E402
from changes import ChangeError, Impact, changed_files, files_of, text_of  # noqa: E402
from costs import UNKNOWN, Cost, divide  # noqa: E402
from scheduler import Lane  # noqa: E402
from swift_parts import CORE_MODULES, PROCESS_MODULES, PROCESS_SHARDS, SIGNAL_MODULES, SOCKET_MODULES, is_swift  # noqa: E402

CATALOG = Catalog()


class PlanTests(unittest.TestCase):
    quick = plan.Plan(pathlib.Path("/run"))
    plan = plan.Plan(pathlib.Path("/run"), is_full=True)

    def names_of_tests(self, parts):
        return [part.name for part in parts if part.lane in (Lane.CPU, Lane.TIMED)]

    def test_the_shares_have_no_part_twice_and_need_only_the_quick_build(self):
        shared = [name for share in self.quick.shares() for name in share]
        self.assertCountEqual(shared, set(shared))
        self.assertEqual([part.command[1] for part in self.quick.parts_of(shared) if part.uses_swiftpm], ["provide_quick"])

    def test_shares_take_about_equally_long(self):
        parts = [(name, Cost(seconds, 0)) for name, seconds in {"a": 1, "b": 2, "c": 3, "d": 6}.items()]
        self.assertEqual(divide(parts, 2), [["d"], ["a", "b", "c"]])

    def test_more_and_a_share_fit_into_the_time_of_ci(self):
        """On two cores. CI has 5,400 s, the builds and the default run take up to 1,300, and a slow machine needs 1.6 times the recorded durations."""
        timed = [part for part in self.quick.more() if part.lane is Lane.TIMED]
        seconds = sum((part.cost or UNKNOWN).seconds * (1 if part.is_large else part.load / 2) for part in timed)
        self.assertLessEqual(seconds, 2_300, 'give long parts `tier = "all"`')
        for share in self.quick.shares():
            self.assertLessEqual(sum(part.cost.seconds for part in self.quick.parts_of(share) if part.cost), seconds / 3)

    def test_the_longest_part_starts_first(self):
        self.assertEqual(self.names_of_tests(self.quick.selection(["examples", "specification"])), ["specification", "examples"])

    def test_the_default_run_compiles_only_the_core_and_installs_no_browser_or_linter(self):
        parts = {part.name: part for part in self.quick.default()}
        self.assertCountEqual(parts["build-tests"].command[2:], CORE_MODULES)
        self.assertEqual({name for part in parts.values() for name in part.installs}, {CLIENT_PACKAGES, "curl"})

    def test_a_part_needs_only_its_own_installations(self):
        parts = self.plan.everything()
        installed = {part.name: part.command[-1] for part in parts if part.lane is Lane.INSTALL}
        for part in parts:
            if not part.skip_reason:
                self.assertCountEqual([installed[name] for name in part.needs if name in installed], part.installs)

    def test_a_part_that_imports_vyper_installs_it(self):
        for part in CATALOG.parts.values():
            # The default run cannot have it, and imports it only on a call that the smoke tests do not make.
            if part.tier != "default" and any(re.search(r"^ *(from|import) vyper", text_of(file), re.MULTILINE) for file in files_of(part)):
                self.assertIn(VYPER_PACKAGES, part.installs, part.name)

    def test_every_limit_on_pythons_version_reaches_a_part(self):
        files = [file for file in (REPOSITORY / "Tests/Clients").rglob("*.txt") if "# Newest Python: " in file.read_text("utf-8")]
        declared = {REPOSITORY / name for part in CATALOG.parts.values() for name in [*part.installs, *part.pins]}
        self.assertEqual(set(files) - declared, set())

    def test_every_python_requirement_is_pinned(self):
        files = [file for folder in ("Tests", "scripts", "packaging") for file in (REPOSITORY / folder).rglob("*requirements.txt")]
        lines = [line for file in files for line in file.read_text("utf-8").splitlines() if line[:1].isalpha()]
        self.assertTrue(lines)
        self.assertEqual([line for line in lines if "==" not in line], [])

    def test_ci_makes_no_optimized_build(self):
        builds = [part.command[1] for part in self.quick.everything() if part.uses_swiftpm]
        self.assertEqual(builds, ["build_tests", "provide_quick"])

    def test_each_part_is_in_exactly_one_tier(self):
        in_ci = self.names_of_tests(self.quick.default() + self.quick.more())
        self.assertCountEqual(in_ci + self.plan.tier("all"), self.names_of_tests(self.plan.everything()))

    def test_a_part_of_the_full_run_runs_if_it_or_its_group_is_named(self):
        for name, runs in {"shards": False, "shard-demo": True, "demos": True}.items():
            self.assertEqual("shard-demo" in [part.name for part in self.quick.selection([name])], runs, name)

    def test_every_feature_has_tests_in_ci(self):
        self.assertEqual([name for name in CATALOG.features if not self.quick.selection([name])], [])

    def test_every_swift_entry_names_a_module_or_suite_that_exists(self):
        entries = [entry for entries in [*(feature.swift for feature in CATALOG.features.values()), *PROCESS_SHARDS] for entry in entries]
        for entry in filter(is_swift, entries + CORE_MODULES + SOCKET_MODULES + SIGNAL_MODULES + PROCESS_MODULES):
            with self.subTest(entry):
                module, *suites = re.split("[./]", entry)
                source = "".join(file.read_text("utf-8") for file in REPOSITORY.glob(f"Tests/*/{module}/**/*.swift"))
                self.assertTrue(source, "no such module")
                for suite in suites:
                    self.assertTrue(re.search(rf"(struct|enum|class) {re.escape(suite)}[ :]", source), "no such suite")

    def test_every_feature_has_its_parts_and_what_they_need(self):
        for name in CATALOG.features:
            entries, parts = CATALOG.entries(name), self.plan.selection([name])
            wanted = {entry for entry in entries if not is_swift(entry)}.union(*(part.needs for part in parts))
            self.assertLessEqual(wanted, {part.name for part in parts}, name)

    def test_a_feature_builds_only_what_it_needs(self):
        self.assertEqual([part.name for part in self.plan.selection(["simulator"])], ["build-tests", "swift-cpu"])

    def test_the_full_run_selects_each_swift_test_once(self):
        def selects(command, test):
            pairs = list(zip(command[2::2], command[3::2]))
            matching = {option for option, pattern in pairs if re.search(pattern, test)}
            return "--skip" not in matching and ("--filter" in matching or "--filter" not in command)

        commands = [part.command for part in self.plan.everything() if "swift_tests" in part.command]
        suites = [f"{module}.NewSuite" for module in ["NewTests", *CORE_MODULES, *SOCKET_MODULES, *SIGNAL_MODULES, *PROCESS_MODULES]]
        for suite in suites + [suite for shard in PROCESS_SHARDS for suite in shard]:
            self.assertEqual(sum(selects(command, f"{suite}/test()") for command in commands), 1, suite)

    def test_no_exit_test_shares_a_process_with_tests_that_start_children(self):
        files = [file for module in SOCKET_MODULES + PROCESS_MODULES for file in REPOSITORY.glob(f"Tests/*/{module}/**/*.swift")]
        self.assertTrue(files)
        self.assertEqual([file.name for file in files if "processExitsWith" in file.read_text("utf-8")], [])

    def test_the_full_run_names_every_class_of_the_package_tests(self):
        script = "Tests/Packages/packages.py"
        classes = re.split(r"^class ", (REPOSITORY / script).read_text(encoding="utf-8"), flags=re.MULTILINE)[1:]
        named = {word for part in self.plan.everything() if script in part.command for word in part.command}
        self.assertLessEqual({text.partition("(")[0] for text in classes if "    def test_" in text}, named)


class DeclarationTests(unittest.TestCase):
    def read(self, text):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "Tests/Clients/my_shop").mkdir(parents=True)
        (root / "Tests/Clients/my_shop/parts.toml").write_text(f"\ufeff[features.my-shop]\r\n{text}", encoding="utf-8")
        return Catalog(root)

    def test_a_part_belongs_to_the_feature_of_its_folder(self):
        catalog = self.read('[parts.till]\ntests = ["test_till.py"]')
        self.assertEqual(catalog.entries("my-shop"), ["till"])
        self.assertEqual(catalog.parts["till"].test_ids, ["Tests/Clients/my_shop/test_till.py"])

    def test_a_mistake_is_refused_instead_of_dropping_tests(self):
        keys = ['tier = "al"', 'teir = "all"', 'also = ["shop"]', 'command = ["true"]', 'installs = "jq"', 'requires = ["x"]', "="]
        others = ['words = "shop"', "[parts.till]", "[part.till]", '[parts.my-shop]\ntests = ["a"]']
        for text in [*(f'[parts.till]\ntests = ["a"]\n{key}' for key in keys), *others]:
            with self.subTest(text), self.assertRaisesRegex(DeclarationError, "my_shop/parts.toml"):
                self.read(text)

    def test_the_parts_name_exactly_the_tests_that_pytest_finds(self):
        command = [sys.executable, "-m", "pytest", "--collect-only", "--verbosity=-1"]
        listing = subprocess.check_output(command, cwd=REPOSITORY / "Tests/Clients", text=True)
        found = [f"Tests/Clients/{line}" for line in listing.splitlines() if "::" in line]
        declared = [name for part in CATALOG.parts.values() for name in part.test_ids]
        pairs = [(test, name) for test in found for name in declared if f"{test}::".startswith((f"{name}::", f"{name}["))]
        self.assertEqual({test for test, _ in pairs}, set(found))
        self.assertEqual({name for _, name in pairs}, set(declared))

    def test_every_pattern_matches_a_file(self):
        for name, feature in CATALOG.features.items():
            for pattern in feature.sources:
                self.assertTrue(any(REPOSITORY.glob(pattern)), f"{name}: {pattern}")


class ChangeTests(unittest.TestCase):
    impact = Impact(CATALOG)

    def expect(self, path, selected, spared):
        self.assertEqual(self.impact.of(path) & {*selected, *spared}, set(selected), path)

    def test_a_feature_selects_its_tests_and_those_that_use_it(self):
        self.expect(
            "Sources/Features/Plasma/PlasmaAgents/New.swift", ["PlasmaTests", "plasma-nodes", "mining-modes", "lint", "TidyTests"],
            ["anvil-fees", "forced-exits", "EVMTests", "SimulatorTests", "ProcessTests"])
        self.expect("contracts/Reserve.vy", ["reserve-clients"], ["plasma-nodes"])

    def test_a_feature_selects_the_features_that_are_built_on_it(self):
        self.expect("Sources/Features/Court/CourtCommands/New.swift", ["court-market", "dogecoin-payments"], ["anvil-fees"])

    def test_the_core_selects_all_that_runs_the_program(self):
        for path in ("Sources/Process/EthRPC/New.swift", "Sources/Features/Court/CourtContracts/New.swift"):
            self.expect(path, ["anvil-fees", "plasma-nodes", "ProcessTests", "rpc-conversations"], ["toolchain", "TrieTests"])

    def test_a_dashboard_script_selects_the_tests_with_a_browser(self):
        self.expect("Sources/Process/Page/Files/new.js", ["dashboard-controls", "plasma-nodes", "lint"], ["anvil-fees"])

    def test_a_test_selects_itself_and_shared_code_its_users(self):
        self.expect(CATALOG.parts["anvil-fees"].test_ids[0], ["anvil-fees"], ["anvil-reset"])
        self.expect("Tests/Clients/support/browser.py", ["dashboard-controls"], ["anvil-fees"])
        self.expect("Tests/Clients/pool.py", ["web3-clients"], ["toolchain"])
        self.expect("Tests/Clients/pytest.ini", ["anvil-fees"], ["toolchain"])
        self.expect("Tests/Basics/TrieTests/New.swift", ["TrieTests"], ["EVMTests", "tour"])

    def test_a_page_selects_the_tests_that_read_it(self):
        self.expect("README.md", ["manual", "wording", "tour", "transcripts-readme"], ["anvil-fees"])

    def test_a_long_part_runs_only_if_its_own_test_has_changed(self):
        for path, runs in {"Tests/Clients/channels/test_contracts.py": True, "contracts/TokenNetwork.vy": False}.items():
            with mock.patch.object(run, "changed_files", return_value=[path]):
                parts, advice = run.changed(PlanTests.quick, [], is_full=False)
            self.assertEqual("channel-contracts" in [part.name for part in parts], runs)
            self.assertEqual("channel-contracts" in "".join(advice), not runs)

    def test_an_unknown_file_selects_everything(self):
        for path in ("Package.swift", "new/file"):
            self.expect(path, [*CATALOG.parts, "TrieTests"], [])

    def test_new_renamed_and_uncommitted_files_count_as_changed(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        commit = "git -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit -qm one"
        script = f"git init -q; seq 9 | tee a b c >/dev/null; git add .; {commit}; git mv a d; {commit}; echo >>b; touch 'é f'"
        subprocess.run(["sh", "-ec", script], cwd=root, check=True)
        self.assertEqual([changed_files(base, root) for base in ("HEAD", "HEAD~1")], [["b", "é f"], ["a", "b", "d", "é f"]])
        with self.assertRaises(ChangeError):
            changed_files("nowhere", root)


if __name__ == "__main__":
    unittest.main()
