#!/usr/bin/env python3
"""Tests which program scripts/testnet builds and runs, and what it prints, with SwiftPM on a package of one C file."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
from unittest import mock

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
MANIFEST = """// swift-tools-version: 6.3
import PackageDescription
let package = Package(name: "sample", targets: [.executableTarget(name: "node")])
"""
PROGRAM = """#include <stdio.h>
int main(int count, char **words) {
#ifdef __OPTIMIZE__
    printf("optimized %s", words[1]);
#else
    printf("quick %s", words[1]);
#endif
}
"""


class BuildTests(unittest.TestCase):
    def setUp(self):
        temporary = tempfile.TemporaryDirectory(prefix="a checkout ")
        self.addCleanup(temporary.cleanup)
        self.root = pathlib.Path(temporary.name)
        for name in ("scripts", "Plugins", "Sources/Basics/EmbeddedFiles"):
            shutil.copytree(REPOSITORY / name, self.root / name)
        for name in ("Sources/node", "configs", "contracts", "samples"):
            (self.root / name).mkdir(parents=True)
        (self.root / "Package.swift").write_text(MANIFEST)
        self.source = self.root / "Sources/node/main.c"
        self.source.write_text(PROGRAM)

    def run_script(self, *words):
        return subprocess.run([self.root / "scripts/testnet", *words], capture_output=True, text=True, check=False)

    def expect(self, command, output, builds):
        log = self.root / ".build/build.log"
        log.unlink(missing_ok=True)
        run = self.run_script(*command.split())
        self.assertEqual((run.returncode, run.stdout, log.exists()), (0, output, builds), run.stderr)
        return run.stderr

    def test_the_optimized_program_runs_on_request_for_bench_and_while_it_is_current(self):
        self.assertIn("--optimized", self.expect("up", "quick up", builds=True))
        self.assertEqual(self.expect("status", "quick status", builds=False), "")
        self.expect("bench", "optimized bench", builds=True)
        self.assertEqual(self.expect("up", "optimized up", builds=False), "")
        self.source.touch()
        self.expect("up", "quick up", builds=True)
        self.expect("--optimized up", "optimized up", builds=True)

    def test_a_deleted_source_causes_a_build_and_an_editors_file_does_not(self):
        (self.root / "configs/one.json").touch()
        self.expect("up", "quick up", builds=True)
        (self.root / "configs/.one.json.swp").touch()
        self.expect("up", "quick up", builds=False)
        (self.root / "configs/one.json").unlink()
        self.expect("up", "quick up", builds=True)

    def test_a_plain_build_leaves_the_scripts_build_alone(self):
        self.expect("up", "quick up", builds=True)
        subprocess.run(["swift", "build"], cwd=self.root, capture_output=True, check=True)
        (self.root / "configs/one.json").touch()
        self.expect("up", "quick up", builds=True)
        self.assertNotIn("Compiling", (self.root / ".build/build.log").read_text())

    def test_the_embedded_commit_follows_the_checkout(self):
        def git(*words):
            options = ["-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false"]
            return subprocess.check_output(["git", *options, *words], cwd=self.root, text=True).strip()

        def embedded():
            self.expect("up", "quick up", builds=True)
            return (self.root / ".build/embedded/RepositoryFiles.swift").read_text().split('"')[1]

        self.assertEqual(embedded(), "")
        git("init", "--quiet")
        git("add", "Package.swift", "Plugins", "Sources")
        git("commit", "--message", "Start")
        self.assertEqual(embedded(), git("rev-parse", "--short=8", "HEAD"))
        self.source.write_text(f"{PROGRAM}\n")
        self.assertEqual(embedded(), git("rev-parse", "--short=8", "HEAD") + ".dirty")

    def test_a_warning_is_counted_and_an_error_is_shown_and_runs_nothing(self):
        self.source.write_text(f"#warning harmless\n{PROGRAM}")
        output = self.expect("status", "quick status", builds=True)
        self.assertIn("1 compiler warning", output)
        self.assertEqual(len(output.splitlines()), 3, output)
        self.source.write_text("#error planted\n")
        for _ in range(2):
            run = self.run_script("status")
            self.assertEqual((run.returncode, run.stdout), (1, ""))
            self.assertIn("error: planted", run.stderr)

    def install_newer_swift(self):
        """Like Swift 6.4, it builds with Swift Build by default. Returns the file in which it records its arguments."""
        (self.root / "bin").mkdir()
        (self.root / "bin/swift").write_text(f"""#!/bin/sh
            [ "$1" != --version ] || exec echo "Swift version 6.4 (swift-6.4-RELEASE)"
            echo "$* $SWIFT_EXEC" >>"{self.root}/calls"
            case "$*" in *--build-system*) ;; *) set -- "$@" --build-system swiftbuild ;; esac
            exec "{shutil.which("swift")}" "$@"
            """)
        (self.root / "bin/swift").chmod(0o755)
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{self.root}/bin:{os.environ['PATH']}", FIRETOWER_USE_INSTALLED_SWIFT="1"))
        return self.root / "calls"

    def test_a_newer_swift_builds_without_internal_options_and_a_failure_names_both_versions(self):
        calls = self.install_newer_swift()
        self.expect("status", "quick status", builds=True)
        self.expect("bench", "optimized bench", builds=True)
        self.assertEqual(len(calls.read_text().splitlines()), 2)
        self.assertNotRegex(calls.read_text(), "-Xswiftc|quick-swiftc")
        self.source.write_text("#error planted\n")
        run = self.run_script("status")
        self.assertEqual(run.returncode, 1)
        self.assertRegex(run.stderr.splitlines()[-1], r"6\.4\b.*6\.3\.1.*docker/Dockerfile")

    def test_progress_counts_each_linked_module_once(self):
        (self.root / "plan").write_text(
            '  "C.node-debug.exe":\n    tool: shell\n'
            '    inputs: ["/A.build/a.swift.o","/A.build/b.swift.o","/B.build/a.swift.o","/C.build/shim.c.o"]\n')
        (self.root / "log").write_text(
            "Building for debugging...\n[7/8] Compiling A a.swift\n[8/9] Compiling A b.swift\n[9/9] Compiling C shim.c\n")
        stage = subprocess.check_output(["bash", "-c", ". scripts/lib.sh; build_stage plan node log"], cwd=self.root, text=True)
        self.assertRegex(stage, r"^\D+1\D+2\D+$")

    def test_a_filter_runs_the_selected_swift_test(self):
        (self.root / "Package.swift").write_text(MANIFEST.replace('"node")', '"node"), .testTarget(name: "SampleTests")'))
        (self.root / "Tests/SampleTests").mkdir(parents=True)
        shutil.copy(REPOSITORY / "Tests/Support/EntryPoint/XCTMain.swift", self.root / "Tests")
        (self.root / "Tests/SampleTests/Sample.swift").write_text("import Testing\n@Test func planted() { #expect(1 + 1 == 3) }\n")
        run = subprocess.run([self.root / "scripts/test", "--filter", "planted"], capture_output=True, text=True, check=False)
        self.assertEqual(run.returncode, 1)
        self.assertIn("Sample.swift:2", run.stdout + run.stderr)

    def manifest(self, condition="compiler(<6.4)", **variables):
        (self.root / "Package.swift").write_text((REPOSITORY / "Package.swift").read_text().replace("compiler(<6.4)", condition))
        return subprocess.check_output(["swift", "package", "dump-package"], cwd=self.root, env=os.environ | variables, text=True)

    def test_only_the_scripts_select_test_modules_and_replace_the_entry_point(self):
        def test_modules(**variables):
            targets = json.loads(self.manifest(FIRETOWER_TEST_TARGETS="TrieTests", **variables))["targets"]
            return {target["name"] for target in targets if target["type"] == "test"}

        self.assertEqual(test_modules(FIRETOWER_EMBEDDED_FILES=".build/embedded"), {"TrieTests", "EntryPointAnchor"})
        self.assertEqual(test_modules() & {"ProcessTests", "EntryPointAnchor"}, {"ProcessTests"})

    def test_only_swift_6_3_gets_internal_options_and_every_optimized_module_keeps_its_executor_hops(self):
        self.assertNotRegex(self.manifest(condition="false"), "-Xllvm|-Xfrontend")
        targets = json.loads(self.manifest(condition="true"))["targets"]
        unprotected = {
            target["name"] for target in targets if target["type"] in ("regular", "executable")
            and not any("optimize-hop-to-executor" in str(one) and "release" in str(one["condition"]) for one in target["settings"])}
        self.assertEqual(unprotected, {"CAllocationCount", "CTestDefaults"})

    def test_the_manifest_leaves_the_compilation_mode_to_the_build_system(self):
        self.assertNotRegex(self.manifest(), "whole-module|wmo|batch-mode")

    def test_warnings_are_errors_only_on_request(self):
        self.assertNotIn("treatAllWarnings", self.manifest(CI="true", FIRETOWER_WARNINGS_AS_ERRORS=""))
        self.assertIn("treatAllWarnings", self.manifest(FIRETOWER_WARNINGS_AS_ERRORS="1"))

    def test_the_scripts_use_no_plugin_because_swiftpm_can_crash_on_one(self):
        self.assertIn("pluginUsages", self.manifest())
        self.assertNotIn("pluginUsages", self.manifest(FIRETOWER_EMBEDDED_FILES=".build/embedded"))


if __name__ == "__main__":
    unittest.main()
