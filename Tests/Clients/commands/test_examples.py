"""Checks that `firetower example` gives the repository's files unchanged, and never overwrites a file. Needs no network."""

import json
import pathlib
import subprocess
import tempfile
import unittest

from support.paths import REPOSITORY
from support.program import program_path

SOURCES = {
    path.name: path for pattern in ("contracts/*", "samples/*/*") for path in REPOSITORY.glob(pattern)
    if path.is_file() and path.name not in ("README.md", "build.py", "budget.sqlite")}
DIRECTORIES = {
    "bridge": {"BridgeDeployer.vy", "TokenBridge.vy", "TwinCollectible.vy", "TwinToken.vy"},
    "indexer": {"Token.vy", "careful.py", "check.py", "naive.py"},
    "monitoring": {"alerts.yml", "prometheus.yml"},
    **{sample: {name for name, path in SOURCES.items() if path.parent.name == sample} for sample in ("court", "dogecoin", "ranger", "shards", "shop")}}


class Examples(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def example(self, *arguments, code=0):
        done = subprocess.run(
            [program_path(), "example", *arguments], cwd=self.directory, capture_output=True, encoding="utf-8", check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else done.stdout

    def contents(self, name):
        return {path.name: path.read_bytes() for path in (self.directory / name).iterdir()}

    def test_the_list_names_every_sample_once(self):
        groups = {title: names.split(", ") for title, names in (line.split(": ") for line in self.example().splitlines())}
        self.assertEqual(sorted(groups["files"]), sorted(SOURCES))
        self.assertEqual(groups["directories"], sorted(DIRECTORIES))
        self.assertEqual(sorted(groups["manifests"]), sorted(path.stem for path in REPOSITORY.glob("configs/*.json")))
        names = [name for group in groups.values() for name in group]
        self.assertEqual(len(names), len(set(names)))

    def test_each_scenario_is_listed_with_its_summary(self):
        rows = self.example("--summaries").split("SUMMARY\n")[1].splitlines()
        summaries = {path.stem: json.loads(path.read_bytes())["summary"] for path in REPOSITORY.glob("configs/scenarios/**/*.json")}
        self.assertEqual(dict(row.split(maxsplit=1) for row in rows), summaries)

    def test_a_single_file_is_printed_unchanged(self):
        configs = {"default": REPOSITORY / "configs/default.json", "overspend": REPOSITORY / "configs/scenarios/overspend.json"}
        for name, path in (SOURCES | configs).items():
            self.assertEqual(self.example(name), path.read_text(encoding="utf-8"), name)
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_several_files_are_written_to_a_directory(self):
        for name, files in DIRECTORIES.items():
            self.example(name)
            self.assertEqual(self.contents(name), {file: SOURCES[file].read_bytes() for file in files})

    def test_output_names_the_directory(self):
        self.example("court.h", "--output", "my/dir")
        self.example("default", "--output", "my/dir")
        self.assertEqual(sorted(self.contents("my/dir")), ["court.h", "default.json"])

    def test_a_second_run_restores_missing_files(self):
        self.example("shop")
        whole = self.contents("shop")
        (self.directory / "shop/story.py").unlink()
        self.example("shop")
        self.assertEqual(self.contents("shop"), whole)

    def test_nothing_is_written_if_a_file_would_be_overwritten(self):
        (self.directory / "shop").mkdir()
        (self.directory / "shop/story.py").write_text("mine")
        self.assertIn("story.py", self.example("shop", code=1))
        self.assertEqual(self.contents("shop"), {"story.py": b"mine"})

    def test_a_symbolic_link_is_not_followed(self):
        (self.directory / "court.h").symlink_to("elsewhere")
        self.assertIn("court.h", self.example("court.h", "--output", ".", code=1))
        self.assertFalse((self.directory / "elsewhere").exists())

    def test_a_file_in_place_of_the_directory_is_a_readable_error(self):
        (self.directory / "shop").write_text("mine")
        self.assertNotIn("CocoaError", self.example("shop", code=1))
        self.assertEqual((self.directory / "shop").read_text(), "mine")

    def test_a_misspelled_name_gets_a_suggestion(self):
        self.assertIn("court.h", self.example("cuort.h", code=64))
