#!/usr/bin/env python3
"""Tests that surface.py reports a removed name unless the changelog lists that very name."""

import unittest

from surface import unlisted

CURRENT: set[str] = {
    "command up", "command status", "option up --base-fee", "option status --json", "field status[].chain",
    "field status[].chain.height", "abi Council 0x400 member(uint32)(address)"}
# A name that is gone, the texts that list it, and similar texts that do not.
CASES: list[tuple[str, list[str], list[str]]] = [
    ("command channel kill", ["`channel kill`", "`firetower channel\nkill`", "`channel`"], ["`kill`", "channel kill"]),
    ("option channel kill --dir", ["`channel kill`"], ["`channel up`"]),
    ("option up --exact", ["`--exact`", "`up --exact`"], ["`up`", "`--exactly`", "`anvil --exact`"]),
    ("option up --json", ["`up --json`"], ["`--json`", "`status --json`"]),
    ("method evm_mine", ["`evm_mine`"], ["`evm_mine_detailed`", "\n```sh\n`evm_mine`\n```\n"]),
    ("env RPC_URL", ["`RPC_URL`"], ["`CN1_RPC_URL`"]),
    ("abi Council 0x400 member(uint64)(address)", ["`Council.member`", "`member(uint64)`"], ["`member`", "`Court.member`"]),
    ("field status[].chain.goesOn", ["`goesOn`", "`chain.goesOn`"], ["`chain`", "`status`", "`On`"]),
    ("field status[].links[].delay", ["`links`", "`delay`"], ["`status`"]),
]


def reported(name: str, unreleased: str = "", released: str = "") -> list[str]:
    changelog = f"# Changelog\n\n## Unreleased\n\n{unreleased}\n\n## 1.0.0\n\n{released}\n"
    return unlisted([name, *CURRENT], CURRENT, changelog, "1.0.0")


class SurfaceTests(unittest.TestCase):
    def test_a_listed_name_may_be_removed(self) -> None:
        for name, listings, _ in CASES:
            for text in listings:
                self.assertEqual(reported(name, text), [], text)

    def test_any_other_removal_is_reported(self) -> None:
        for name, _, others in CASES:
            for text in ["", *others]:
                self.assertEqual(reported(name, text), [name], text)

    def test_the_sections_of_the_release_and_earlier_ones_do_not_count(self) -> None:
        for name, listings, _ in CASES:
            self.assertEqual(reported(name, released=listings[0]), [name])

    def test_the_changelog_must_have_the_section_of_the_release(self) -> None:
        with self.assertRaisesRegex(SystemExit, "no section"):
            unlisted([], CURRENT, "# Changelog\n\n## Unreleased\n", "1.0.0")


if __name__ == "__main__":
    unittest.main()
