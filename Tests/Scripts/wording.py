#!/usr/bin/env python3
"""Checks that the README, the manual, `--help` and the program's messages use the standard terms of docs/reference/glossary.md, and
that searching the manual for a standard term finds the right page.

Only phrases that are almost never right in this project are rejected. Names that programs use (`--family`, `letters`) are
exempt if they are written as code.
"""

import json
import os
import pathlib
import re
import subprocess
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
README = REPOSITORY / "README.md"
INDEX = REPOSITORY / "docs/README.md"
PAGE_GLOBS = (
    "CHANGELOG.md", "docs/**/*.md", "packaging/*/README.md", "Sources/**/README.md", "Tests/**/README.md", "contracts/README.md")
PAGES = [README, *(page for pattern in PAGE_GLOBS for page in sorted(REPOSITORY.glob(pattern)))]
# $FIRETOWER_NODE selects another build of the program.
PROGRAM = pathlib.Path(os.environ.get("FIRETOWER_NODE", REPOSITORY / ".build/scripts/debug/node"))

# Each rejected phrase, as a regular expression, and what to write instead.
REJECTED = {
    r"letters?": "cross-chain message",
    r"anew": "again",
    r"whoever": "the name of the actor",
    r"(?:stands?|standing|stood) still|standstills?": "halt, stall",
    r"(?:go|goes|going|gone|went) on": "continue, resume, recover, is live",
    r"(?:go|goes|going|gone|went|way) back": "roll back, rollback",
    r"left blocks": "discarded blocks",
    r"mend(?:s|ed|ing)?": "fix",
    r"liars?": "faulty or Byzantine node",
    r"look(?:s|ed|ing)? away": "collude",
    r"gravest": "most severe",
    r"withstands?|withstood": "tolerate",
    r"hundredths": "percent",
    r"chains? (?:above|below)": "parent chain, child chain",
    r"family of chains": "chain tree",
    r"twin tokens?|token's twins?|twins? of (?:a|the) token": "wrapped token",
    r"seats?": "council membership",
    r"game of halving": "bisection game",
    r"call(?:s|ed)? off": "cancel",
    r"other people's tests": "upstream conformance suites",
    r"patience": "timeout",
    r"deeds?": "action",
    r"fates?": "result",
}
# Ordinary uses of the same words.
ORDINARY = re.compile(
    r"letter\s+case|(?:capital|(?:upper|lower)[\s-]?case|ASCII|first|one)\s+letters?|letters(?:,|\s+and|\s+or)\s+digits",
    re.IGNORECASE,
)
# A word that is part of an option, a path, a hyphenated name or a call is a name, not prose.
PATTERNS = [
    (re.compile(r"(?<![\w./-])(?:" + phrase.replace(" ", r"\s+") + r")(?![\w(/-]|\.\w)", re.IGNORECASE), advice)
    for phrase, advice in REJECTED.items()
]

# Revert strings of native contracts can reach the state, so they are part of the chain rules.
FROZEN_DIRECTORIES = [
    REPOSITORY / "Sources/Contracts/NativeCalls",
    REPOSITORY / "Sources/Contracts/Governance",
    *REPOSITORY.glob("Sources/Features/*/*Contracts"),
]
# Other string literals that must not change, by file name and a part of their text.
FROZEN_TEXTS = [
    ("ChainParameter.swift", "hundredths of "),  # revert strings
    ("EconomyProblem.swift", "the KLAY of a chain below another one"),  # a revert string
    ("MnemonicWords.swift", "abandon ability able"),  # the BIP-39 word list
    ("NetworkStatus.swift", "no seat"),  # a value in `status --json`
    ("ScenarioFile.swift", "timeout and patience are two names"),  # names a key of scenarios
]

# The page that a search for each term must find.
SEARCHES = {
    "slashing": "features/economy.md",
    "rollback": "guides/rollback.md",
    "cross-chain message": "features/child-chains.md",
    "challenge period": "features/child-chains.md",
    "faucet": "guides/networks.md",
    "fee delegation": "features/klaytn.md",
    "mempool": "reference/contracts.md",
    "cheat codes": "guides/cheat-codes.md",
}

FENCE = re.compile(r"^```(\w*)\n(.*?)^```$", re.DOTALL | re.MULTILINE)
SWIFT_TOKEN = re.compile(r'//[^\n]*|/\*.*?\*/|(?P<hashes>#*)(?P<quotes>"""|")|[()]', re.DOTALL)
PRECONDITION = re.compile(r"\bprecondition(?:Failure)?\(")


def read(file):
    return file.read_text(encoding="utf-8")


def blank(pattern, text):
    """Replaces each match with a placeholder that spans as many lines, so that line numbers stay right."""
    return re.sub(pattern, lambda match: "…" + "\n" * match[0].count("\n"), text)


def findings(text):
    """The rejected phrases in plain text, each as (lines before it, message). Code spans and quoted names are skipped."""
    text = blank(ORDINARY, blank(r'`[^`]+`|"\w+"', text))
    return sorted(
        (text.count("\n", 0, match.start()), f'"{" ".join(match[0].split())}": write {advice}')
        for pattern, advice in PATTERNS
        for match in pattern.finditer(text)
    )


def markdown_prose(text):
    """A page without link targets and code. Comments in code stay, as do blocks without a language, which show output."""

    def readable(fence):
        lines = fence[2].split("\n")
        if fence[1]:
            lines = [comment[1] if (comment := re.search(r"(?:^|\s)(?:#|//) (.*)", line)) else "" for line in lines]
        return "\n" + "\n".join(lines)

    return blank(r"\]\([^)\s]+\)", FENCE.sub(readable, text))


def help_texts(command, parents=()):
    """Every text that `--help` shows for a command and its subcommands, each as (place, text)."""
    path = (*parents, command["commandName"])
    place = " ".join(path)
    for field in ("abstract", "discussion"):
        yield place, command.get(field, "")
    for argument in command.get("arguments", []):
        if argument.get("shouldDisplay", True):
            for field in ("abstract", "discussion"):
                yield f"{place} <{argument.get('valueName', '')}>", argument.get(field, "")
    for subcommand in command.get("subcommands", []):
        yield from help_texts(subcommand, path)


class SwiftLiterals:
    """The string literals of a Swift file, each as (line, text), with a placeholder for every interpolation."""

    def __init__(self, source):
        self.source = source
        self.found = []
        self.scan_code(0, is_interpolation=False)

    def scan_code(self, position, is_interpolation):
        """Scans to the end of the file, or to the parenthesis that closes an interpolation, and returns that position."""
        depth = 0
        while token := SWIFT_TOKEN.search(self.source, position):
            position = self.scan_literal(token) if token["quotes"] else token.end()
            depth += {"(": 1, ")": -1}.get(token[0], 0)
            if is_interpolation and depth < 0:
                return position
        return len(self.source)

    def scan_literal(self, opening):
        closing, escape = opening["quotes"] + opening["hashes"], "\\" + opening["hashes"]
        delimiter = re.compile(f"{re.escape(closing)}|{re.escape(escape)}(.)", re.DOTALL)
        position, text = opening.end(), ""
        while True:
            match = delimiter.search(self.source, position)
            if not match:
                raise ValueError(f"unterminated string literal at offset {opening.start()}")
            text += self.source[position : match.start()]
            position = match.end()
            if match[1] is None:
                self.found.append((self.source.count("\n", 0, opening.start()) + 1, text))
                return position
            if match[1] == "(":
                position = self.scan_code(position, is_interpolation=True)
                text += "…"
            else:
                text += match[1] if match[1] in '"\n' else " "


def messages(source):
    """The literals that users read. One without a space is a name, and a precondition's is for maintainers."""
    lines = source.split("\n")
    found = SwiftLiterals(source).found
    return [(line, text) for line, text in found if " " in text and not PRECONDITION.search(lines[line - 1])]


class WordingTests(unittest.TestCase):
    def expect_none(self, problems):
        if problems:
            self.fail(f"{len(problems)} found:\n" + "\n".join(problems))

    def test_pages_use_standard_terms(self):
        self.assertGreater(len(PAGES), 30)
        self.expect_none([
            f"{page.relative_to(REPOSITORY)}:{offset + 1}: {message}"
            for page in PAGES
            for offset, message in findings(markdown_prose(read(page)))
        ])

    def test_help_uses_standard_terms(self):
        dump = subprocess.run([PROGRAM, "--experimental-dump-help"], capture_output=True, check=True, text=True)
        texts = [(place, text) for place, text in help_texts(json.loads(dump.stdout)["command"]) if text]
        self.assertGreater(len(texts), 200)
        self.expect_none([f"{place}: {message}" for place, text in texts for _, message in findings(text)])

    def test_messages_use_standard_terms(self):
        problems, frozen_seen, count = [], set(), 0
        for file in sorted((REPOSITORY / "Sources").rglob("*.swift")):
            if any(file.is_relative_to(directory) for directory in FROZEN_DIRECTORIES):
                continue
            for line, text in messages(read(file)):
                count += 1
                frozen = {(name, part) for name, part in FROZEN_TEXTS if name == file.name and part in text}
                frozen_seen |= frozen
                if not frozen:
                    place = file.relative_to(REPOSITORY)
                    problems += [f"{place}:{line + offset}: {message}" for offset, message in findings(text)]
        self.assertGreater(count, 1000)
        self.expect_none(problems)
        self.assertEqual(set(FROZEN_TEXTS), frozen_seen, "a frozen text has changed, or its entry is obsolete")

    def test_searching_for_a_term_finds_its_page(self):
        for term, name in SEARCHES.items():
            with self.subTest(term=term):
                (row,) = re.findall(rf"^.*\]\({re.escape(name)}\).*", read(INDEX), re.MULTILINE)
                self.assertIn(term, markdown_prose(row).lower(), "the page's entry in the index lacks the term")
                headings = re.findall(r"^#+ (.*)", FENCE.sub("", read(REPOSITORY / "docs" / name)), re.MULTILINE)
                self.assertIn(term, " | ".join(headings).lower(), f"no heading of {name} has the term")


class CheckerTests(unittest.TestCase):
    """The checks above can fail, and do not fail on names or ordinary English."""

    def phrases(self, text):
        return [message.split('"')[1] for _, message in findings(text)]

    def test_rejected_phrases_are_found(self):
        text = "Whoever sends a letter waits while the chain stands\nstill. Then it goes on anew."
        self.assertCountEqual(["Whoever", "letter", "stands still", "goes on", "anew"], self.phrases(text))

    def test_only_a_process_is_a_twin(self):
        self.assertEqual(["twin token"], self.phrases("The colluder's twin mints a twin token."))

    def test_names_and_ordinary_english_pass(self):
        text = 'Use `letters`, --patience, "twin", standstill.js or letterReturned in any letter case. We recommend it.'
        self.assertEqual([], self.phrases(text))

    def test_comments_and_output_in_a_page_are_checked_but_code_is_not(self):
        page = "[a](#go-back)\n```sh\nrun letters  # a liar\n```\n```\nthe gravest\n```\n"
        expected = [(2, '"liar": write faulty or Byzantine node'), (5, '"gravest": write most severe')]
        self.assertEqual(expected, findings(markdown_prose(page)))

    def test_help_of_a_nested_option_is_checked(self):
        option = {"valueName": "time", "abstract": "Its patience."}
        command = {"commandName": "a", "subcommands": [{"commandName": "b", "arguments": [option]}]}
        self.assertIn(("a b <time>", "Its patience."), list(help_texts(command)))

    def test_swift_messages_are_distinguished_from_comments_names_and_code(self):
        source = '// "a liar"\nf("letters", "no \\(g(seat, "of \\"it\\"")) left", #"a \\(b)"#, """\n  x "y"\n  """)'
        expected = [(2, 'of "it"'), (2, "no … left"), (2, "a \\(b)"), (2, '\n  x "y"\n  ')]
        self.assertEqual(expected, messages(source))
        self.assertEqual([], messages('precondition(isWhole, "hundredths add up")'))


if __name__ == "__main__":
    unittest.main()
