"""A pytest plugin that deselects the excluded tests and writes the outcome of every other test to a JSON file."""

import json
import pathlib

import pytest


def pytest_addoption(parser):
    parser.addoption("--suite-report", type=pathlib.Path, help="the file for the outcomes")
    parser.addoption("--suite-exclude", action="append", default=[], help="the id of a test, class, file or directory")


def pytest_configure(config):
    config.pluginmanager.register(Report(config.option.suite_report, config.option.suite_exclude))


class Report:
    def __init__(self, path, exclusions):
        self.path = path
        self.exclusions = exclusions
        self.matched = set()
        self.excluded = 0
        self.outcomes = {}

    def excludes(self, test):
        matches = {name for name in self.exclusions if test == name or test.startswith((f"{name}::", f"{name}[", f"{name}/"))}
        self.matched |= matches
        self.excluded += bool(matches)
        return bool(matches)

    def pytest_collectreport(self, report):
        # A module can skip itself or fail when it is imported.
        if not report.passed and not self.excludes(report.nodeid):
            self.outcomes[report.nodeid] = report.outcome

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection_modifyitems(self, config, items):
        excluded = [item for item in items if self.excludes(item.nodeid)]
        config.hook.pytest_deselected(items=excluded)
        items[:] = [item for item in items if item not in excluded]

    def pytest_collection_finish(self, session):
        self.outcomes |= {item.nodeid: "not run" for item in session.items}

    def pytest_runtest_logreport(self, report):
        # Setup, subtests and teardown have reports of their own. The first one that did not pass decides.
        if self.outcomes[report.nodeid] in ("not run", "passed") and (report.when == "call" or not report.passed):
            self.outcomes[report.nodeid] = report.outcome

    def pytest_sessionfinish(self):
        unmatched = [name for name in self.exclusions if name not in self.matched]
        report = {"outcomes": self.outcomes, "excluded": self.excluded, "unmatched": unmatched}
        self.path.write_text(json.dumps(report), encoding="utf-8")
