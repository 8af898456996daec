#!/usr/bin/env python3
"""Each check of scripts/lint rejects a bad new file that nobody registered, and leaves exempt files alone."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
SETTINGS = [
    ".eslintrc.json", "mypy.ini", "ruff.toml", "scripts/lib.sh", "scripts/lint", "scripts/lint-requirements.txt",
    "scripts/swift.sh",
    "scripts/build.sh",
    "scripts/python.sh",
]
PAGE = "Sources/Process/Page/Files"
UNTYPED_PYTHON = "def double(number):\n    return 2 * number\n"
TYPED_PYTHON = "def double(number: int) -> int:\n    return 2 * number\n"
MISTYPED_JAVASCRIPT = '/** @type {number} */\nexport const count = "three";\n'
UNDEFINED_JAVASCRIPT = "export const count = missing;\n"
MODERN_JAVASCRIPT = """\
import { count } from "./text.js";

/** @param {{ name?: string } | null} node */
export function label(node) {
  return `${node?.name ?? document.title} ${count} ${1_000n}`;
}
"""


class LinterTests(unittest.TestCase):
    def lint(self, check, files):
        """Runs one check in a repository that has only these files."""
        with tempfile.TemporaryDirectory() as directory:
            root = pathlib.Path(directory)
            (root / "scripts").mkdir()
            (root / ".venv").symlink_to(REPOSITORY / ".venv")
            for name in SETTINGS:
                shutil.copy(REPOSITORY / name, root / name)
            for name, text in files.items():
                (root / name).parent.mkdir(parents=True, exist_ok=True)
                (root / name).write_text(text, encoding="utf-8")
            return subprocess.run(
                [root / "scripts/lint", check], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    def expect_rejected(self, check, files, message):
        result = self.lint(check, files)
        self.assertEqual(result.returncode, 1, result.stdout)
        for name in files:
            self.assertIn(name, result.stdout)
        self.assertIn(message, result.stdout)

    def expect_accepted(self, check, files):
        result = self.lint(check, files)
        self.assertEqual(result.returncode, 0, result.stdout)

    def test_mypy_rejects_new_source_without_annotations(self):
        files = dict.fromkeys(["samples/new/tool.py", "samples/shop/new.py"], UNTYPED_PYTHON)
        self.expect_rejected("mypy", files, "no-untyped-def")

    def test_mypy_leaves_tests_and_exempt_files_alone(self):
        files = dict.fromkeys(["Tests/Clients/new.py", "samples/shop/story.py"], UNTYPED_PYTHON)
        self.expect_accepted("mypy", files | {"samples/new/tool.py": TYPED_PYTHON})

    def test_ruff_rejects_new_source_and_new_tests(self):
        self.expect_rejected("ruff", dict.fromkeys(["samples/new/tool.py", "Tests/New/new.py"], "import os\n"), "F401")

    def test_eslint_rejects_new_source_and_new_tests(self):
        files = dict.fromkeys([f"{PAGE}/new.js", "Tests/New/new.mjs"], UNDEFINED_JAVASCRIPT)
        self.expect_rejected("eslint", files, "no-undef")

    def test_eslint_accepts_current_syntax(self):
        self.expect_accepted("eslint", {f"{PAGE}/new.js": MODERN_JAVASCRIPT})

    def test_tsc_rejects_new_source(self):
        self.expect_rejected("tsc", {f"{PAGE}/new.js": MISTYPED_JAVASCRIPT}, "TS2322")

    def test_tsc_leaves_tests_alone(self):
        files = {f"{PAGE}/text.js": "export const count = 3;\n", "Tests/New/new.js": MISTYPED_JAVASCRIPT}
        self.expect_accepted("tsc", files | {f"{PAGE}/new.js": MODERN_JAVASCRIPT})


if __name__ == "__main__":
    unittest.main()
