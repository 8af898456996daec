#!/usr/bin/env python3
"""Which Python scripts/python.sh and the test runner choose, and what they install. The interpreters are stand-ins."""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
import zipfile

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
SKIPPED = 77
TOOLS = ["bash", "cat", "chmod", "cmp", "cp", "dirname", "env", "id", "ln", "mkdir", "mv", "ps", "rm", "sed", "touch", "uname"]
# It answers the probe, makes an environment that is a link to itself, and records the calls of pip.
STAND_IN = """#!/bin/sh
case "$*" in
-I*) echo "{version} {path}" ;;
"-m venv "*) mkdir -p "$3/bin" && ln -s {path} "$3/bin/python" && touch "$3/pip" ;;
*"-m pip install"*) echo "{version} $*" >>{root}/pip.log; test ! -e {root}/offline ;;
*pip*) test -e "$(dirname "$0")/../pip" ;;
*) echo {version} ;;
esac
"""
RUN = """
import sys; sys.path.insert(0, "scripts/testing")
import run; run.install_in_foreground = lambda parts: None; run.main()
"""
PARTS = {
    "plain": {"command": ["python3"]},
    "modern": {"command": ["{python}"], "installs": ["any-requirements.txt"]},
    "old": {"command": ["{python}"], "installs": ["any-requirements.txt", "old-requirements.txt"]},
    "pinned": {"command": ["python3"], "pins": ["old-requirements.txt"]},
}


class Machine(unittest.TestCase):
    """A copy of the scripts, and a PATH without Python."""

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        shutil.copytree(REPOSITORY / "scripts", self.root / "scripts")
        (self.root / "bin").mkdir()
        for tool in TOOLS:
            (self.root / "bin" / tool).symlink_to(shutil.which(tool))
        self.write("any-requirements.txt", "one==1\n")
        self.write("old-requirements.txt", "# Newest Python: 3.12 (two has no later wheel)\ntwo==1\n")

    def write(self, name, text):
        file = self.root / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")
        file.chmod(0o755)

    def add_python(self, version, *names):
        path = self.root / f"interpreter-{version}"
        self.write(path, STAND_IN.format(version=version, path=path, root=self.root))
        for name in names or [f"python{version}"]:
            (self.root / "bin" / name).unlink(missing_ok=True)
            (self.root / "bin" / name).symlink_to(path)

    def execute(self, *command, **variables):
        return subprocess.run(
            command, cwd=self.root, env={"PATH": str(self.root / "bin"), **variables}, capture_output=True, text=True, check=False)

    def shell(self, script, **variables):
        done = self.execute("bash", "-euo", "pipefail", "-c", f". scripts/lib.sh; {script}", **variables)
        return done.returncode, done.stdout.strip()

    def install(self, name, **variables):
        """The exit code, and the version of the environment's Python."""
        return self.shell(f'install_dependencies {name}-requirements.txt; "$venv/bin/python"', **variables)

    def pip_calls(self):
        log = self.root / "pip.log"
        return [line.split() for line in log.read_text(encoding="utf-8").splitlines()] if log.exists() else []


class ChoiceTests(Machine):
    def test_a_supported_python3_is_used(self):
        self.add_python("3.11")
        for version in ("3.11", "3.12", "3.13", "3.14"):
            self.add_python(version, "python3")
            self.assertEqual(self.install("any"), (0, version))
        self.assertEqual([call[0] for call in self.pip_calls()], ["3.11", "3.12", "3.13", "3.14"])

    def test_another_python_replaces_an_unsupported_python3(self):
        self.add_python("3.13")
        # Like a shim of pyenv for a version that is not active.
        self.write("bin/python3.11", "#!/bin/sh\nexit 127\n")
        for version in ("3.9", "3.10", "3.15"):
            self.add_python(version, "python3")
            self.assertEqual(self.install("any"), (0, "3.13"))
            self.assertEqual(self.shell("require_python; put_python_on_path; env python3"), (0, "3.13"))

    def test_a_named_python_is_used_or_refused(self):
        self.add_python("3.11", "python3")
        for version, result in {"3.14": (0, "3.14"), "3.10": (1, "")}.items():
            self.add_python(version)
            self.assertEqual(self.install("any", FIRETOWER_PYTHON=f"python{version}"), result)

    def test_a_package_is_installed_only_if_no_python_fits(self):
        self.add_python("3.10", "python3")
        self.assertEqual(self.install("any"), (1, ""))
        self.add_python("3.11", "packaged")
        self.write("bin/sudo", '#!/bin/sh\nexec "$@"\n')
        self.write("bin/apt-cache", '#!/bin/sh\ncase "$*" in *python3.11-venv*) echo "  Candidate: 3.11.0" ;; esac\n')
        self.write("bin/apt-get", '#!/bin/sh\ncase "$*" in install*python3.11-venv) mv bin/packaged bin/python3.11 ;; esac\n')
        self.assertEqual(self.install("any"), (0, "3.11"))
        self.write("bin/apt-get", "#!/bin/sh\ntouch called\n")
        self.assertEqual((self.install("any"), (self.root / "called").exists()), ((0, "3.11"), False))

    def test_packages_for_an_older_python_get_their_own_environment(self):
        self.add_python("3.14", "python3")
        self.add_python("3.13")
        self.assertEqual([self.install("any"), self.install("old")], [(0, "3.14"), (SKIPPED, "")])
        self.add_python("3.12")
        self.assertEqual([self.install("old"), self.shell(".venv/bin/python")], [(0, "3.12"), (0, "3.14")])


class InstallationTests(Machine):
    def setUp(self):
        super().setUp()
        self.add_python("3.12", "python3")

    def test_pip_runs_once_for_each_version_of_a_file(self):
        for text in ("one==1", "one==1", "one==2"):
            self.write("any-requirements.txt", text)
            self.install("any")
        self.assertEqual(len(self.pip_calls()), 2)

    def test_a_failure_of_pip_is_a_failure_and_the_next_run_overwrites_its_remains(self):
        self.write("offline", "")
        self.assertEqual(self.install("old"), (1, ""))
        (self.root / "offline").unlink()
        self.assertEqual(self.install("old"), (0, "3.12"))
        self.assertEqual(["--ignore-installed" in call for call in self.pip_calls()], [False, True])

    def test_a_damaged_environment_is_created_again(self):
        self.install("any")
        for name in ("pip", "bin/python"):
            (self.root / ".venv" / name).unlink()
            self.assertEqual(self.install("any"), (0, "3.12"))
        self.assertEqual(len(self.pip_calls()), 3)

    def test_the_options_of_the_default_run_make_the_real_pip_refuse_a_source_package(self):
        with zipfile.ZipFile(self.root / "one-1-py3-none-any.whl", "w") as wheel:
            wheel.writestr("one-1.dist-info/METADATA", "Metadata-Version: 2.1\nName: one\nVersion: 1\n")
            wheel.writestr("one-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
            wheel.writestr("one-1.dist-info/RECORD", "")
        self.write("two-1/pyproject.toml", '[build-system]\nrequires = []\nbuild-backend = "backend"\nbackend-path = ["."]\n')
        self.write("two-1/backend.py", f"open('{self.root}/built', 'w')")
        shutil.make_archive(self.root / "two-1", "gztar", self.root, "two-1")
        lines = (REPOSITORY / "Tests/Clients/requirements.txt").read_text(encoding="utf-8").splitlines()
        for name, package in {"any": "one==1", "source": "two==1"}.items():
            self.write(f"{name}-requirements.txt", "\n".join([*(line for line in lines if line.startswith("-")), package]))
        variables = {"FIRETOWER_PYTHON": sys.executable, "PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(self.root)}
        codes = [self.shell(f"install_dependencies {name}-requirements.txt", **variables)[0] for name in ("any", "source")]
        self.assertEqual((codes, (self.root / "built").exists()), ([0, 1], False))


class RunnerTests(Machine):
    def run_parts(self):
        """The exit code, and the version that each part has printed."""
        self.write("Tests/parts.toml", "".join(
            f"[parts.{name}]\nbuilds = []\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())
            for name, keys in PARTS.items()))
        done = self.execute(sys.executable, "-c", RUN, *PARTS)
        logs = {name: self.root / f".build/test-logs/{name}.log" for name in PARTS}
        return done.returncode, {name: log.read_text(encoding="utf-8").strip() for name, log in logs.items() if log.exists()}

    def test_each_part_gets_a_python_that_has_its_packages(self):
        self.add_python("3.14", "python3")
        self.add_python("3.12")
        self.assertEqual(self.run_parts(), (0, {"plain": "3.14", "modern": "3.14", "old": "3.12", "pinned": "3.12"}))

    def test_only_the_parts_without_such_a_python_are_skipped(self):
        self.add_python("3.10", "python3")
        self.add_python("3.14")
        self.assertEqual(self.run_parts(), (0, {"plain": "3.14", "modern": "3.14"}))

    def test_a_failure_of_pip_fails_the_run(self):
        self.add_python("3.14", "python3")
        self.write("offline", "")
        self.assertEqual(self.run_parts(), (1, {"plain": "3.14"}))


if __name__ == "__main__":
    unittest.main()
