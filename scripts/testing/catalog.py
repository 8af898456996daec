"""Reads the features and parts that the `parts.toml` files below Tests declare (docs/internals/testing.md)."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from pathlib import Path
from typing import Any, TypeVar

import tomllib

REPOSITORY: Path = Path(__file__).resolve().parents[2]
CLIENTS: Path = Path("Tests/Clients")
CLIENT_PACKAGES: str = "Tests/Clients/requirements.txt"
EXTRA_PACKAGES: str = "Tests/Clients/extra-requirements.txt"
VYPER_PACKAGES: str = "Tests/Clients/vyper-requirements.txt"
TIERS: list[str] = ["default", "more", "all", "by-name"]
REQUIREMENTS: set[str] = {"debian", "root"}

Entry = TypeVar("Entry", "Feature", "Declaration")


class DeclarationError(Exception):
    """A `parts.toml` is invalid."""


@dataclass(frozen=True)
class Feature:
    """A name for several tests."""

    about: str = ""
    # Swift test modules and suites, as `swift test list` prints them.
    swift: Sequence[str] = ()
    # Patterns of the paths that only this feature uses.
    sources: Sequence[str] = ()
    # A test of another feature uses this one if it contains such a word.
    words: Sequence[str] = ()
    # A group also runs those of its parts that belong to `all`.
    is_group: bool = False


@dataclass(frozen=True)
class Declaration:
    """A part. The fields after `folder` are its keys in `parts.toml`."""

    name: str
    folder: Path
    # Ids for pytest, relative to the folder. A part has either these or a command.
    tests: Sequence[str] = ()
    # It runs in the repository's root. `Plan` fills in {program}, {python}, {steps}, {tools}, {dist} and {size}.
    command: Sequence[str] = ()
    # The value of {size} without and with `all`.
    sizes: Sequence[int] = (0, 0)
    environment: Mapping[str, str] = field(default_factory=dict)
    tier: str = "more"
    # Its features and groups. A part in Tests/Clients also belongs to the feature of its folder.
    also: Sequence[str] = ()
    # Patterns of further paths whose change selects it.
    inputs: Sequence[str] = ()
    # What must be built first: "program", "packages", or a test tool.
    builds: Sequence[str] = ("program",)
    # Programs and pip requirements files. A part in Tests/Clients also gets CLIENT_PACKAGES and, unless it is in the default
    # run, EXTRA_PACKAGES.
    installs: Sequence[str] = ()
    # Requirements files that the part installs by itself. Like those in `installs`, they can limit its Python's version.
    pins: Sequence[str] = ()
    requires: Sequence[str] = ()
    # False if it only computes.
    deadlines: bool = True
    large: bool = False
    swiftpm: bool = False
    # Why it is in none of CI's shares of `all`.
    unshared: str = ""

    @property
    def test_ids(self) -> list[str]:
        return [f"{self.folder}/{test}" for test in self.tests]


class Catalog:
    def __init__(self, root: Path = REPOSITORY) -> None:
        self.features: dict[str, Feature] = {}
        self.parts: dict[str, Declaration] = {}
        for file in sorted((root / "Tests").rglob("parts.toml")):
            try:
                self._read(tomllib.loads(file.read_text(encoding="utf-8-sig")), file.parent.relative_to(root))
            except (tomllib.TOMLDecodeError, DeclarationError) as error:
                raise DeclarationError(f"{file}: {error}") from error
        for part in self.parts.values():
            if unknown := [name for name in part.also if name not in self.features]:
                raise DeclarationError(f"{part.folder}/parts.toml: {part.name} is in the undeclared feature {unknown[0]}")

    def entries(self, feature: str) -> list[str]:
        """Its Swift modules and suites, and the names of its parts."""
        return [*self.features[feature].swift, *(part.name for part in self.parts.values() if feature in part.also)]

    def _read(self, tables: dict[str, Any], folder: Path) -> None:
        if unknown := tables.keys() - {"features", "groups", "parts"}:
            raise DeclarationError(f"unknown table {min(unknown)}")
        for kind in ("features", "groups"):
            for name, keys in tables.get(kind, {}).items():
                self.features[name] = self._declare(name, Feature, keys | {"is_group": kind == "groups"})
        for name, keys in tables.get("parts", {}).items():
            part = self._declare(name, Declaration, keys | {"name": name, "folder": folder})
            check(part)
            if folder.parent == CLIENTS:
                packages = [CLIENT_PACKAGES] if part.tier == "default" else [CLIENT_PACKAGES, EXTRA_PACKAGES]
                part = replace(part, also=[*tables.get("features", {}), *part.also], installs=[*packages, *part.installs])
            self.parts[name] = part

    def _declare(self, name: str, kind: type[Entry], keys: dict[str, Any]) -> Entry:
        if name in self.features or name in self.parts:
            other = f"in {self.parts[name].folder}" if name in self.parts else "as a feature or group"
            raise DeclarationError(f"{name} is also declared {other}")
        defaults = {one.name: one.default for one in fields(kind)}
        for key, value in keys.items():
            if key not in defaults:
                raise DeclarationError(f"{name} has the unknown key `{key}`")
            if isinstance(defaults[key], tuple) and not isinstance(value, list):
                raise DeclarationError(f"`{key}` of {name} must be a list")
        return kind(**keys)


def check(part: Declaration) -> None:
    if bool(part.tests) == bool(part.command):
        raise DeclarationError(f"{part.name} needs either `tests` or `command`")
    if part.tier not in TIERS:
        raise DeclarationError(f"the tier of {part.name} must be one of {', '.join(TIERS)}")
    if not set(part.requires) <= REQUIREMENTS:
        raise DeclarationError(f"{part.name} can require only {' and '.join(sorted(REQUIREMENTS))}")
