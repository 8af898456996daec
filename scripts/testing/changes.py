"""Finds the tests that changed files can affect. A file that no rule here knows affects all of them."""

import ast
import functools
import json
import subprocess
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

from catalog import CLIENTS, REPOSITORY, Catalog, Declaration
from swift_parts import PROCESS_MODULES, is_swift, module_of, tests_of_file

DASHBOARD: list[str] = ["Sources/Process/Page/Files/*", "Sources/Features/*/Dashboard/*"]
# Neither the program nor its build contains these.
OUTSIDE_PROGRAM: list[str] = [
    "Tests/*", "docs/*", "README.md", "CHANGELOG.md", "LICENSE", "docker/*", ".*", "mypy.ini", "ruff.toml"]
PYTEST_SETTINGS: list[str] = [f"{CLIENTS}/conftest.py", f"{CLIENTS}/pytest.ini"]
PYTHON_PATH: list[Path] = [CLIENTS, Path("packaging/python"), Path("samples/shop"), Path("scripts/testing")]


class ChangeError(Exception):
    """The changed files or the modules cannot be listed."""


@dataclass(frozen=True)
class Module:
    name: str
    path: str
    uses: Sequence[str]
    is_test: bool


def output_of(*command: str, directory: Path = REPOSITORY) -> str:
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise ChangeError(f"`{' '.join(command)}` failed: {done.stderr.strip()}")
    return done.stdout


def changed_files(commit: str, directory: Path = REPOSITORY) -> list[str]:
    """With uncommitted and new files. A renamed file is listed under both names."""
    changed = output_of("git", "diff", "--name-only", "--no-renames", "-z", "--end-of-options", commit, "--", directory=directory)
    new = output_of("git", "ls-files", "--others", "--exclude-standard", "-z", directory=directory)
    return sorted(set(filter(None, (changed + new).split("\0"))))


@functools.cache
def modules() -> list[Module]:
    """Each comes after those that it uses."""
    targets = json.loads(output_of("swift", "package", "dump-package"))["targets"]
    return [
        Module(one["name"], one["path"], [use["byName"][0] for use in one["dependencies"] if "byName" in use], one["type"] == "test")
        for one in targets if "path" in one]


def with_dependents(module: Module, among: Sequence[Module]) -> list[Module]:
    found = {module.name: module}
    for other in among:
        if not found.keys().isdisjoint(other.uses):
            found[other.name] = other
    return list(found.values())


def matches(path: str, patterns: Iterable[str]) -> bool:
    return any(fnmatchcase(path, pattern) for pattern in patterns)


@functools.cache
def text_of(file: Path) -> str:
    """In lower case."""
    return (REPOSITORY / file).read_text(encoding="utf-8", errors="replace").lower()


def mentions(file: Path, words: Iterable[str]) -> bool:
    return any(word.lower() in text_of(file) for word in words)


@functools.cache
def imports_of(file: Path) -> list[Path]:
    """The files of the repository that a Python file imports."""
    try:
        tree = ast.parse((REPOSITORY / file).read_bytes() if file.suffix == ".py" else "")
    except SyntaxError as error:
        raise ChangeError(f"{file}:{error.lineno}: {error.msg}") from error
    names = []
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            names += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            names += [f"{node.module or ''}.{name}".strip(".") for name in ["", *(alias.name for alias in node.names)]]
    candidates = [
        folder / (name.replace(".", "/") + ending)
        for name in names if name for folder in [file.parent, *PYTHON_PATH] for ending in (".py", "/__init__.py")]
    return [candidate for candidate in candidates if (REPOSITORY / candidate).is_file()]


def files_of(part: Declaration) -> list[Path]:
    """Its scripts, and all that they import."""
    named = [Path(word.partition("::")[0]) for word in [*part.test_ids, *part.command] if not word.startswith(".build/")]
    files = [file for file in named if (REPOSITORY / file).is_file()]
    for file in files:
        files.extend(other for other in imports_of(file) if other not in files)
    return files


class Impact:
    """A selection has names of parts, and entries that select Swift tests."""

    def __init__(self, catalog: Catalog) -> None:
        self._catalog: Catalog = catalog
        self._files: dict[str, list[Path]] = {name: files_of(part) for name, part in catalog.parts.items()}

    def is_edited(self, name: str, paths: Sequence[str]) -> bool:
        """Whether one of the paths is a test file of this part, or a page whose examples it runs."""
        part = self._catalog.parts[name]
        own = [test.partition("::")[0] for test in part.test_ids] + [pattern for pattern in part.inputs if pattern.startswith("docs/")]
        return any(matches(path, own) for path in paths)

    def of(self, path: str) -> set[str]:
        parts = self._catalog.parts.values()
        direct = {
            part.name for part in parts
            if matches(path, [*part.inputs, *part.installs, *part.pins, f"{part.folder}/parts.toml"]) or Path(path) in self._files[part.name]}
        if path in PYTEST_SETTINGS:
            return direct | {part.name for part in parts if part.tests}
        if matches(path, DASHBOARD):
            return direct | {*self._catalog.entries("dashboard"), *(part.name for part in parts if "chromium" in part.installs)}
        module = next((one for one in modules() if path.startswith(f"{one.path}/")), None)
        if module and not path.endswith((".py", ".toml", ".txt")):
            return direct | self._of_module(module) | {"TidyTests"}
        if not matches(path, OUTSIDE_PROGRAM):
            return direct | self._of_source(path)
        if any(Path(path) in files for files in self._files.values()) or path.endswith("/parts.toml"):
            return direct
        if not path.startswith("Tests/"):
            return direct | self._users_of([Path(path).name]) | {"TidyTests"}
        # Test data, a script that is run by its name, or a deleted file.
        file = Path(path)
        folder = next(one for one in file.parents if one == CLIENTS or (REPOSITORY / one / "parts.toml").exists())
        beside = {part.name for part in parts if part.folder == folder}
        return direct | beside | self._users_of([file.stem, *([file.parent.name] if file.parent != folder else [])])

    def _of_module(self, module: Module) -> set[str]:
        names = {one.name for one in with_dependents(module, modules())}
        found = {part.name for part in self._catalog.parts.values() if names.intersection(part.builds)}
        found |= self._swift_users_of([f"import {name}\n" for name in names])
        found |= {module.name} if module.is_test else set()
        # Process tests run this program, and do not import it.
        found |= self._swift_users_of(["samplePath"]) if "SampleNode" in names else set()
        # Simulators combine the features, but only simulations run that code.
        simulators = [one for one in modules() if one.name in names and one.name.endswith("Simulator")]
        found |= {"simulated-networks"} if simulators else set()
        for one in with_dependents(module, [one for one in modules() if one not in simulators]):
            # The executable only lists the features.
            if one.path.startswith("Sources/") and (one is module or one.name != "NodeCommand"):
                found |= self._of_features(f"{one.path}/") or self._users_of_program()
        return found

    def _of_source(self, path: str) -> set[str]:
        return self._of_features(path) or {*self._catalog.parts, *(module.name for module in modules() if module.is_test)}

    def _of_features(self, path: str) -> set[str]:
        owners = {name: feature for name, feature in self._catalog.features.items() if matches(path, feature.sources)}
        users = self._users_of([word for feature in owners.values() for word in feature.words])
        # Other Swift tests can use a feature only by importing it.
        users = {entry for entry in users if not is_swift(entry) or module_of(entry) in PROCESS_MODULES}
        return users.union(*map(self._catalog.entries, owners))

    def _users_of_program(self) -> set[str]:
        return {"ProcessTests", *(part.name for part in self._catalog.parts.values() if {"program", "packages"} & set(part.builds))}

    def _users_of(self, words: Sequence[str]) -> set[str]:
        return self._swift_users_of(words) | {
            name for name, files in self._files.items()
            if any(mentions(file, words) for file in files)
            or any(word in " ".join(self._catalog.parts[name].command) for word in words)}

    def _swift_users_of(self, words: Sequence[str]) -> set[str]:
        files = [(module, file) for module, file in swift_test_files() if mentions(file, words)]
        found = set()
        for module, file in files:
            if "@test" in text_of(file).replace("@testable", ""):
                found.add(tests_of_file(module, file.name))
                continue
            # A file without tests serves those that name its type, or else all of its module.
            users = [(name, user) for name, user in swift_test_files() if name == module and user != file and mentions(user, [file.stem])]
            files.extend(user for user in users if user not in files)
            found |= set() if users else {module}
        return found


@functools.cache
def swift_test_files() -> list[tuple[str, Path]]:
    return [(module.name, file) for module in modules() if module.is_test for file in (REPOSITORY / module.path).rglob("*.swift")]
