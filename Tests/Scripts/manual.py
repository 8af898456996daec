#!/usr/bin/env python3
"""Whether README.md and docs/ speak of what is there: pages, files, commands, options, settings; and whether the pages
that comments in the source cite have what is cited.

What needs a running network is in Tests/Clients/economy/manual.py.
"""

import functools
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import unittest

import transcripts

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
README = REPOSITORY / "README.md"
PAGES = [README, *sorted((REPOSITORY / "docs").rglob("*.md"))]
# It names commands and files that no longer exist, so only its links are checked.
CHANGELOG = REPOSITORY / "CHANGELOG.md"
# Notes for people who change the code beside them.
NOTES = sorted(note for folder in ("Sources", "Tests", "contracts") for note in (REPOSITORY / folder).rglob("README.md"))
# $FIRETOWER_NODE names another build of the program.
PROGRAM = pathlib.Path(os.environ.get("FIRETOWER_NODE", REPOSITORY / ".build/scripts/debug/node"))
INDEX = REPOSITORY / "docs/README.md"
# scripts/references.py writes these two, and no bound applies to them.
COMMANDS, METHODS = REPOSITORY / "docs/reference/commands.md", REPOSITORY / "docs/reference/json-rpc.md"
WRITTEN_PAGES = [page for page in PAGES if page not in (COMMANDS, METHODS, METHODS.with_name("json-rpc-objects.md"))]
README_LINES_MAX = 110
PAGE_LINES_MAX = 300
# A second implementation is written from this page alone, so it must be complete and cannot be short.
SPECIFICATION = REPOSITORY / "docs/reference/specification.md"
# How the program can be called. The manual says `firetower`.
CALLS = ("firetower", "scripts/testnet", "node", ".build/scripts/release/node", ".build/scripts/debug/node")
# Whoever reads these has the sources at hand, and may run the program from there.
PAGES_FOR_BUILDERS = ("README.md", "simulation.md", "contributing.md", "measurements.md")
# A page and rows of its tables: "consensus.md 7 and 12", "faults.md B18 to B22".
CITATION = re.compile(r"(?<![/\w-])(?:docs/(?:\w+/)?)?([\w-]+)\.md((?:(?:,| to| and|–)? ?[A-Z]?\d+)*)")
# A page that a comment or a message of the program names by its path.
CITED_PATH = re.compile(r"(?<![/\w-])(?:docs|Sources)/[\w/-]+\.md")
FOLDERS = ("Sources", "Tests", "scripts", "configs", "docs", "docker", "packaging")


def read(page):
    return page.read_text(encoding="utf-8")


def blocks(page, language):
    """The code of a page in one language."""
    return re.findall(rf"^```{language}\n(.*?)^```$", read(page), re.DOTALL | re.MULTILINE)


def prose(page):
    """A page without its blocks of code."""
    return re.sub(r"^```.*?^```$", "", read(page), flags=re.DOTALL | re.MULTILINE)


def anchors(page):
    """What a link can name behind the # of a page, as GitHub makes it of headings."""
    headings = re.findall(r"^#+ (.*)$", prose(page), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def codes(page):
    """The words of a page that are set as code within a line."""
    return re.findall(r"`([^`\n]+)`", prose(page))


def commands(page):
    """Each command of a page, as a shell would split it. Comments, pipes and what follows them are left out."""
    lines = [line for block in blocks(page, "sh") for line in block.replace("\\\n", " ").splitlines()]
    for line in lines + codes(page):
        line = re.sub(r"^\w+=\$\((.*)\)$", r"\1", line.strip())
        try:
            words = shlex.split(line, comments=True)
        except ValueError:
            continue  # no command: a piece of code with an apostrophe
        if words and (words[0] in CALLS or words[0].startswith("scripts/")):
            end = next((place for place, word in enumerate(words) if word in ("|", "&&", ";", ">")), len(words))
            yield words[:end]


@functools.cache
def manual_of_program():
    """The program's commands with their options, as it tells them itself."""
    # Whoever installs the program finds it in the same place; a missing one must not look like a clean manual.
    answer = subprocess.run([PROGRAM, "--experimental-dump-help"], capture_output=True, check=True, text=True)
    return json.loads(answer.stdout)["command"]


def complaint(words):
    """What is wrong with a call of the program, or None."""
    command = manual_of_program()
    rest = words[1:]
    while known := {
        name: child for child in command.get("subcommands", []) for name in [child["commandName"], *child.get("aliases", [])]
    }:
        if rest and rest[0] in known:
            command = known[rest.pop(0)]
        elif "defaultSubcommand" in command:
            command = known[command["defaultSubcommand"]]
        elif rest and not rest[0].startswith("-") and rest[0] != "…":
            return f"no command {rest[0]}"
        else:
            break
    arguments = command.get("arguments", [])
    names = {("--" if name["kind"] == "long" else "-") + name["name"] for one in arguments for name in one.get("names", [])}
    unknown = [word for word in rest if re.match(r"--?[a-z]", word) and word.split("=")[0] not in names]
    if unknown:
        return f"no option {unknown[0]}"
    takes_words = any(one["kind"] == "positional" for one in arguments)
    return f"no place for {rest[0]}" if rest and rest[0][0] not in "-…" and not takes_words else None


def known_keys(arguments, document):
    """The keys that the program takes where it finds one that it does not know."""
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "settings.json")
        file.write_text(json.dumps(document), encoding="utf-8")
        words = [str(file) if word == "FILE" else word for word in arguments]
        answer = subprocess.run([PROGRAM, *words], cwd=folder, capture_output=True, text=True, check=False)
    return set(re.search(r"expected one of (.*)", answer.stderr)[1].split(", "))


def keys_of_tables(page, heading):
    """The words set as code in the first column of the tables whose first heading is `heading`."""
    keys = set()
    for table in re.findall(rf"^\| {re.escape(heading)} \|.*\n\|.*\n((?:\|.*\n)+)", read(page), re.MULTILINE):
        for row in table.splitlines():
            keys |= set(re.findall(r"`(\w+)`", row.split("|")[1]))
    return keys


class ManualTests(unittest.TestCase):
    def expect_none(self, faults):
        self.assertEqual([], faults, "\n" + "\n".join(map(str, faults)))

    def test_pages_are_short(self):
        lengths = {page: len(read(page).splitlines()) for page in WRITTEN_PAGES if page != SPECIFICATION}
        self.assertLessEqual(lengths[README], README_LINES_MAX)
        self.expect_none([f"{page.name}: {length} lines" for page, length in lengths.items() if length > PAGE_LINES_MAX])

    def test_every_tutorial_guide_and_feature_page_has_a_tested_example(self):
        pages = [page for page in PAGES if page.parent.name in ("guides", "features") or page.name.startswith("tutorial")]
        self.expect_none([page.name for page in [README, *pages] if not any(one.output for one in transcripts.blocks(read(page)))])

    def test_an_example_may_differ_only_in_hashes_times_and_omitted_lines(self):
        shown = f"paid 5 KLAY to 0x{'a' * 40} in 3 ms\n...\nblock 7\n"
        printed = f"paid  5 KLAY to 0x{'b' * 40} in 1.2 s\nmore\nblock 7\n"
        self.assertTrue(transcripts.matches(shown, printed))
        self.assertTrue(transcripts.matches(shown, printed.replace("7", "8"), varies=r"block \d"))
        for wrong in (printed.replace("5", "6"), printed.replace("7", "8"), printed + "Error\n", ""):
            self.assertFalse(transcripts.matches(shown, wrong), wrong)

    def test_the_edits_that_pages_show_still_apply(self):
        edits = [edit for page in PAGES for edit in re.findall(r"^```diff\n--- (.+)\n-(.+\n)", read(page), re.MULTILINE)]
        self.assertTrue(edits)
        self.expect_none([file for file, line in edits if line not in read(REPOSITORY / file)])

    def test_the_references_are_current(self):
        words = [sys.executable, REPOSITORY / "scripts/references.py", "--check", "--program", PROGRAM]
        answer = subprocess.run(words, capture_output=True, text=True, check=False)
        self.assertEqual(0, answer.returncode, answer.stderr)

    def test_links_lead_to_pages_and_headings(self):
        faults = []
        for page in [*PAGES, *NOTES, CHANGELOG]:
            for target in re.findall(r"\]\(([^)\s]+)\)", prose(page)):
                if re.match(r"[a-z]+:", target):
                    continue
                name, _, anchor = target.partition("#")
                file = page.parent / name if name else page
                if not file.exists():
                    faults.append(f"{page.relative_to(REPOSITORY)}: {target}: no such file")
                elif anchor and anchor not in anchors(file):
                    faults.append(f"{page.relative_to(REPOSITORY)}: {target}: no such heading")
        self.expect_none(faults)

    def test_every_page_is_two_links_from_the_readme(self):
        self.assertIn("](docs/README.md", read(README))
        listed = {INDEX.parent / name for name in re.findall(r"\]\((\w[\w/-]+\.md)\)", read(INDEX))}
        self.assertEqual(set(PAGES) - {README, INDEX}, listed)

    def test_pages_have_distinct_names(self):
        """Comments in the source cite a page without its folder."""
        names = [page.name for page in PAGES if page != INDEX]
        self.assertCountEqual(set(names), names)

    def test_named_files_exist(self):
        words = [(page.relative_to(REPOSITORY), word) for page in PAGES + NOTES for code in codes(page) for word in code.split()]
        paths = [(name, word) for name, word in words if word.startswith(tuple(f"{folder}/" for folder in FOLDERS))]
        self.assertGreater(len(paths), 20)
        self.expect_none(
            [f"{name}: {path}" for name, path in paths if "NAME" not in path and not (REPOSITORY / path).exists()])

    def test_commands_and_options_exist(self):
        faults, count = [], 0
        for page in PAGES + NOTES:
            for words in commands(page):
                count += 1
                if words[0] in CALLS:
                    fault = complaint(words)
                else:
                    # Scripts name their parts and options in their own text.
                    script = REPOSITORY / words[0]
                    text = read(script) if script.is_file() else ""
                    if words[0] == "scripts/test":
                        declarations = "".join(map(read, (REPOSITORY / "Tests").rglob("parts.toml")))
                        text += " ".join(re.findall(r"^\[\w+\.(.+)\]", declarations, re.MULTILINE))
                    parts = [word for word in words[1:] if re.match(r"(--)?[a-z]+$", word)]
                    missing = [word for word in parts[:1] if not re.search(rf"{re.escape(word)}\b", text)]
                    fault = "no such script" if not text else f"no part {missing[0]}" if missing else None
                if fault:
                    faults.append(f"{page.name}: {shlex.join(words)}: {fault}")
        self.assertGreater(count, 50)
        self.expect_none(faults)

    def test_the_program_has_one_name(self):
        # By itself `node` is a word.
        calls = [(page.name, words) for page in PAGES for words in commands(page) if words[0] in CALLS[1:] and words[1:]]
        self.expect_none([
            f"{name}: {shlex.join(words)}" for name, words in calls
            if words[0] != "scripts/testnet" or name not in PAGES_FOR_BUILDERS
        ])

    def test_tables_of_settings_have_every_key_and_no_other(self):
        configuration, scenarios = REPOSITORY / "docs/reference/configuration.md", REPOSITORY / "docs/reference/scenarios.md"
        manifest = ["prepare", "--manifest", "FILE"]
        stranger = {"stranger": 1}
        for page, heading, arguments, document in [
            (configuration, "Key", manifest, stranger),
            (configuration, "Key of `config.json`", ["run", "--config", "FILE"], stranger),
        ]:
            with self.subTest(page=page.name, heading=heading):
                self.assertEqual(known_keys(arguments, document), keys_of_tables(page, heading))
        self.assertEqual(
            known_keys(["run-scenario", "FILE"], stranger),
            keys_of_tables(scenarios, "Key") | keys_of_tables(configuration, "Key"))
        limits = set(re.findall(r"^  (\w+) \w+ \(\w+ to \w+\):", read(COMMANDS), re.MULTILINE))
        self.assertEqual(known_keys(manifest, {"limits": stranger}), limits)

    def test_settings_that_are_shown_are_taken(self):
        pages = [page for page in PAGES if page.name in ("networks.md", "configuration.md")]
        manifests = [block for page in pages for block in blocks(page, "json")]
        self.assertGreater(len(manifests), 1)
        with tempfile.TemporaryDirectory() as folder:
            for number, block in enumerate(manifests):
                pathlib.Path(folder, "manifest.json").write_text(block, encoding="utf-8")
                words = ["prepare", "--manifest", "manifest.json", "--dir", str(number)]
                answer = subprocess.run([PROGRAM, *words], cwd=folder, capture_output=True, text=True, check=False)
                self.assertEqual(0, answer.returncode, answer.stderr)

    def test_the_table_of_rules_has_every_version(self):
        source = read(REPOSITORY / "Sources/Blocks/Chain/ChainRules.swift")
        first = int(re.search(r"let versions: ClosedRange<UInt64> = (\d+)", source)[1])
        last = int(re.search(r"let featureListVersion: UInt64 = (\d+)", source)[1])
        listed = rows_of(REPOSITORY / "docs/internals/rules-versions.md")
        self.assertEqual({str(version) for version in range(first, last + 1)}, listed)

    def test_the_scenario_that_is_shown_is_green(self):
        scenario, *_ = blocks(REPOSITORY / "docs/guides/lab.md", "json")
        with tempfile.TemporaryDirectory() as folder:
            file = pathlib.Path(folder, json.loads(scenario)["name"] + ".json")
            file.write_text(scenario, encoding="utf-8")
            words = [PROGRAM, "simulate", "--scenario", file]
            answer = subprocess.run(words, capture_output=True, text=True, check=False)
        self.assertTrue(answer.stdout.endswith(": green\n"), answer.stdout + answer.stderr)

    def test_what_comments_cite_is_there(self):
        """`consensus.md 13` is row 13 of a table in docs/internals/consensus.md; a row may stand for several."""
        faults, count = [], 0
        pages = {page.stem: page for page in [*PAGES, CHANGELOG]}
        for folder in ["Sources", "Tests", "scripts", "samples"]:
            for file in sorted((REPOSITORY / folder).rglob("*")):
                if file.suffix not in (".swift", ".sh", ".py", ".md", ".c", ".h") or file == pathlib.Path(__file__):
                    continue
                if folder in ("Sources", "samples"):
                    missing = [path for path in CITED_PATH.findall(read(file)) if not (REPOSITORY / path).exists()]
                    faults += [f"{file.relative_to(REPOSITORY)}: {path}" for path in missing]
                for name, rows in CITATION.findall(read(file)):
                    count += 1
                    page = pages.get(name)
                    if not page:
                        faults.append(f"{file.relative_to(REPOSITORY)}: {name}.md")
                        continue
                    for row in re.findall(r"[A-Z]?\d+", rows):
                        if row not in rows_of(page):
                            faults.append(f"{file.relative_to(REPOSITORY)}: {name}.md {row}")
        self.assertGreater(count, 50)
        self.expect_none(faults)


@functools.cache
def rows_of(page):
    """The names in the first column of a page's tables: B26, 13, D3; each of several that a row names by the first and the last."""
    rows = set()
    for cell in re.findall(r"^\| ([^|]+) \|", read(page), re.MULTILINE):
        cell = cell.replace("*", "")
        rows |= set(re.findall(r"\b[A-Z]?\d+\b", cell))
        for letter, first, last in re.findall(r"\b([A-Z]?)(\d+)–\1(\d+)\b", cell):
            rows |= {f"{letter}{number}" for number in range(int(first), int(last) + 1)}
    return rows


if __name__ == "__main__":
    unittest.main()
