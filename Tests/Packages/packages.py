#!/usr/bin/env python3
"""What scripts/install and scripts/package make, tried where the checkout and the toolchain are out of reach.

Each program brings a network up in an empty folder, as an ordinary user, and takes a new user's first steps there.
"""

import json
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import dogecoin_page
import tutorial
from steps import Shell, awaited, take_first_steps

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
SWIFT = pathlib.Path(shutil.which("swift")).resolve().parents[1]
# Where Swift stands among the system's own programs, only its libraries can be hidden.
TOOLCHAIN = SWIFT / "lib/swift" if str(SWIFT) == "/usr" else SWIFT
IS_ROOT = os.getuid() == 0
SKIPPED = 77
# Over the folders that users do not have lie empty ones, in a view of the file system that is this command's alone.
HIDE = 'for folder in "$1" "$2"; do mount -t tmpfs none "$folder"; done; shift 2; exec "$@"'
# The symbol versions of RHEL 9 and Amazon Linux 2023, and the glibc of the newest system that builds for them, Debian 12.
SYMBOL_VERSIONS_MAX = {"GLIBC": (2, 34), "GLIBCXX": (3, 4, 29), "CXXABI": (1, 3, 13)}
BUILD_GLIBC_MAX = (2, 36)

# What the manual shows projects in Python: tests for the two fixtures, and a fixture of their own.
MANUAL = (REPOSITORY / "docs/start/tools.md").read_text(encoding="utf-8")
SUITE, ISOLATED_SUITE, OWN_NETWORK = re.findall(r"^```python\n(.*?)^```$", MANUAL, re.DOTALL | re.MULTILINE)
OWN_SUITE = f"""{OWN_NETWORK}
def test_nothing_is_wrong(network):
    network.run("faults", "--expect", "none")
"""
[SETTINGS] = re.findall(r"^```ini\n(.*?)^```$", MANUAL, re.DOTALL | re.MULTILINE)
[CHAOS_SUITE] = re.findall(
    r"^```python\n(.*?)^```$", (REPOSITORY / "docs/guides/gateway.md").read_text(encoding="utf-8"), re.DOTALL | re.MULTILINE)
SHOP = """
import subprocess, sys
from firetower import program

def test_the_shop(firetower):
    subprocess.run([program(), "example", "shop"], check=True)
    subprocess.run([sys.executable, "shop/story.py", "--node", firetower.url], check=True)
    assert firetower.wait() == {}
"""


def version(text):
    return tuple(map(int, text.split(".")))


def alone(*command, is_user=True):
    """`command` without checkout and toolchain, and without root's rights."""
    hidden = ["unshare", "--mount", *([] if IS_ROOT else ["--map-root-user"]), "sh", "-c", HIDE, "sh"]
    user = [shutil.which("runuser"), "-u", "nobody", "--"] if IS_ROOT and is_user else []
    return [*hidden, str(REPOSITORY), str(TOOLCHAIN), *user, *map(str, command)]


def exit_unless_isolation_works():
    if subprocess.run(alone("true", is_user=False), check=False).returncode != 0:
        print("requires permission to create a mount namespace")
        sys.exit(SKIPPED)


class UserSession(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(prefix="firetower-packages-")
        cls.addClassCleanup(folder.cleanup)
        cls.folder = pathlib.Path(folder.name)
        cls.folder.chmod(0o755)

    def user_folder(self):
        folder = tempfile.TemporaryDirectory(prefix="firetower-user-")
        self.addCleanup(folder.cleanup)
        if IS_ROOT:
            shutil.chown(folder.name, "nobody")
        return pathlib.Path(folder.name)

    def expect_network(self, program):
        """What a new user does first, with the commands as they are printed."""
        home = self.user_folder()
        environment = {"HOME": str(home), "PATH": f"{program.parent}:/usr/bin:/bin"}
        environment["FIRETOWER_PORTS"] = os.environ.get("FIRETOWER_PORTS", "")

        def begin(line):
            return subprocess.Popen(
                alone("sh", "-c", line), cwd=home, env=environment, text=True, stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT)

        shell = Shell(self, begin)
        self.addCleanup(lambda: (home / ".testnet").exists() and shell.run("firetower reset"))
        self.assertIn("up: block 1", shell.run("firetower up --base-port 0 --rangers 1 --block-time 250ms"))
        record = json.loads((home / ".testnet/network.json").read_text())
        take_first_steps(self, record["nodes"][0]["rpcUrl"], shell)
        self.assertIn("overspend", shell.run("firetower example"))
        self.assertIn("green", shell.run("firetower simulate --scenario overspend"))
        shell.run("firetower reset")


class Installation(UserSession):
    def test_an_installed_program_needs_nothing_beside_it(self):
        prefix = self.folder / "prefix"
        for _ in ("install", "upgrade"):
            subprocess.run([REPOSITORY / "scripts/install", "--prefix", "prefix"], cwd=self.folder, check=True)
        self.assertEqual(os.listdir(prefix / "bin"), ["firetower"])
        self.expect_network(prefix / "bin/firetower")


class Packages(UserSession):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # scripts/test builds the packages once, for these tests and for the container image.
        dist = pathlib.Path(os.environ.get("FIRETOWER_PACKAGES", cls.folder / "dist"))
        if not dist.exists():
            subprocess.run(["scripts/package", "--output", dist], cwd=REPOSITORY, check=True)
        [cls.wheel] = dist.glob("*.whl")
        [cls.deb] = dist.glob("*.deb")

    def test_the_debian_package_names_what_it_needs_and_runs_with_it(self):
        needed = subprocess.run(["dpkg-deb", "--field", self.deb, "Depends"], text=True, stdout=subprocess.PIPE, check=True)
        for library in ("libc6", "libssl3", "libsqlite3-0", "zlib1g"):
            self.assertRegex(needed.stdout, rf"\b{library}\w* \(>= ")
        self.assertNotIn("secp256k1", needed.stdout)
        self.assertIn("ca-certificates", needed.stdout)
        subprocess.run(["dpkg-deb", "--extract", self.deb, self.folder / "root"], check=True)
        self.expect_network(self.folder / "root/usr/bin/firetower")

    @unittest.skipIf(version(platform.libc_ver()[1]) > BUILD_GLIBC_MAX, "this system's libraries need a newer glibc")
    def test_the_packages_need_no_newer_libraries_than_rhel_9_has(self):
        self.assertIn("-manylinux_2_34_", self.wheel.name)
        depends = subprocess.check_output(["dpkg-deb", "--field", self.deb, "Depends"], text=True)
        self.assertIn("libc6 (>= 2.34)", depends)
        # The npm package has the same program as the wheel.
        symbols = subprocess.check_output(["objdump", "-T", self.environment() / "bin/firetower"], text=True)
        for library, maximum in SYMBOL_VERSIONS_MAX.items():
            needed = re.findall(rf"\b{library}_([\d.]+)\)?\s+(\S+)", symbols)
            self.assertTrue(needed, library)
            self.assertEqual([], [symbol for number, symbol in needed if version(number) > maximum], library)

    def test_the_wheel_brings_the_command(self):
        self.expect_network(self.environment() / "bin/firetower")

    def test_the_tutorial_works_with_the_wheel(self):
        # Python and pip's configuration may be readable only by this user.
        tutorial.run(self.wheel, self.user_folder(), lambda *command: alone(*command, is_user=False))

    @unittest.skipIf(sys.version_info >= (3, 13), "ethereum-execution needs coincurve 20, which has no wheel after Python 3.12")
    def test_the_python_ranger_works_with_the_wheel(self):
        tutorial.run(self.wheel, self.user_folder(), lambda *command: alone(*command, is_user=False), tutorial.RANGER_PAGE)

    def test_the_dogecoin_page_works_with_the_wheel(self):
        dogecoin_page.run(self.environment() / "bin/firetower", self.user_folder(), lambda *command: alone(*command, is_user=False))

    def test_the_wheel_runs_the_shop_and_the_examples_of_its_readme(self):
        home = self.user_folder()
        readme = (REPOSITORY / "packaging/python/README.md").read_text(encoding="utf-8")
        (home / "test_readme.py").write_text("".join(re.findall(r"^```python\n(.*?)^```$", readme, re.DOTALL | re.MULTILINE)))
        (home / "test_shop.py").write_text(SHOP)
        output, _ = self.pytest(home, "test_readme.py", "test_shop.py").communicate()
        self.assertIn("3 passed", output)

    def test_the_wheel_brings_each_worker_of_pytest_a_network(self):
        home = self.user_folder()
        for name, text in {"one.py": SUITE, "two.py": SUITE, "own.py": OWN_SUITE}.items():
            (home / f"test_{name}").write_text(text)
        (home / "pytest.ini").write_text(SETTINGS)
        output, _ = self.pytest(home, "-n", "3", "--dist", "loadfile").communicate()
        self.assertIn("3 passed", output)
        logs = sorted(path.parent.name for path in home.glob("made/*/firetower0/network/*/log"))
        self.assertEqual(logs, sorted(2 * ["cn1", "cn2", "cn3", "cn4", "rn1"]), output)
        self.expect_ended(home)

    def test_isolated_tests_leave_no_state_no_stopped_node_and_no_fault(self):
        home = self.user_folder()
        (home / "test_isolated.py").write_text(ISOLATED_SUITE)
        (home / "pytest.ini").write_text(SETTINGS)
        output, _ = self.pytest(home).communicate()
        self.assertRegex(output, r"\b3 passed in ")

    def test_a_failure_under_chaos_names_its_seed_and_its_cause(self):
        home = self.user_folder()
        (home / "test_chaos.py").write_text(CHAOS_SUITE)
        output, _ = self.pytest(home, "-o", "firetower_options=--validators 1 --rangers 0", "--chaos-seed=5", "--chaos-shrink").communicate()
        self.assertRegex(output, r"\b1 failed, 1 passed in ")
        self.assertIn("pytest --chaos-seed 5 test_chaos.py::test_one_attempt", output)
        self.assertIn("--seed 5 --fault 'bad-gateway at=1'\n", output)

    def test_a_network_that_does_not_come_says_why(self):
        home = self.user_folder()
        (home / "test_one.py").write_text(SUITE)
        output, _ = self.pytest(home, "-o", "firetower_options=--validators 0").communicate()
        self.assertIn("--validators: expected 1 to 100, found 0", output)
        self.assertNotIn("Traceback", output)

    def test_a_network_ends_with_a_pytest_that_is_killed(self):
        home = self.user_folder()
        (home / "test_long.py").write_text("import time\ndef test_long(firetower):\n    time.sleep(600)\n")
        run = self.pytest(home)
        awaited("a network", lambda: list(home.glob("made/firetower0/network/rn2/pid")))
        run.kill()
        run.communicate()
        self.expect_ended(home)

    @classmethod
    def environment(cls):
        """A virtual environment with the wheel, as a project's requirements make it."""
        place = cls.folder / "environment"
        if not place.exists():
            subprocess.run(["python3", "-m", "venv", place], check=True)
            subprocess.run(
                [place / "bin/python", "-m", "pip", "install", "--quiet", "--disable-pip-version-check", cls.wheel, "-r",
                 REPOSITORY / "Tests/Packages/user-requirements.txt"], check=True)
        return place

    def pytest(self, home, *options):
        command = [self.environment() / "bin/python", "-m", "pytest", "-q", f"--basetemp={home}/made", *options]
        # Its Python may stand where only this user can read.
        return subprocess.Popen(
            alone(*command, is_user=False), cwd=home, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def expect_ended(self, home):
        """A node's folder has the number of its process as long as that runs."""
        awaited("the end of all nodes", lambda: not list(home.glob("made/**/network/*/pid")))


if __name__ == "__main__":
    # Most of pip's time goes into compiling modules that are never imported. Python compiles the others on first use.
    os.environ["PIP_COMPILE"] = "0"
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    exit_unless_isolation_works()
    unittest.main()
