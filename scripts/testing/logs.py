"""Finds the errors and the notices in the log of a part."""

import itertools
import re
from collections import Counter
from collections.abc import Sequence

TAIL_LINES_MAX = 60
ERROR_LINES_MAX = 40
# Of each part that fails, repeated at the end: a CI service may keep only the end of the output.
SUMMARY_LINES_MAX = 6
COMMENT_LENGTH_MAX: int = 1_000
ERROR_LINE = re.compile(
    r"recorded an issue|^✘|Fatal error|error: |^(FAIL|ERROR): |^\w+\.py: |^\w+(\.\w+)+: |^\w+Error\b"
    r"|^E  +\S|^(SUB)?FAILED|Program crashed")
# A part that passes can say in such a line what it left out.
NOTICE_LINE = re.compile(r"\*\*\* .* \*\*\*|^OK \(skipped=\d+\)|^SKIPPED \[\d+\] ")
SWIFT_TEST_EVENT: re.Pattern[str] = re.compile(
    r'\S+ +Test (?P<test>".*"|\S+\(\S*\))(?: with \d+ test cases?)? (?P<event>started|passed|failed|was cancelled)\b')


def ran_no_test(lines: Sequence[str]) -> bool:
    """Swift Testing, pytest and unittest all report success if they have skipped every test."""
    log = "\n".join(lines)
    if re.search(r"^\S+ +Test run with \d+ test", log, re.MULTILINE):
        return not re.search(r"^\S+ +Test (?!run with ).* passed after", log, re.MULTILINE)
    if lines and re.match(r"=* ?\d+ skipped(, \d+ warnings?)? in ", lines[-1]):
        return True
    runs = re.findall(r"^Ran (\d+) tests? in .*\n\nOK(?: \(skipped=(\d+)\))?$", log, re.MULTILINE)
    return bool(runs) and all(int(total) <= int(skipped or 0) for total, skipped in runs)


def unfinished_tests(lines: Sequence[str]) -> list[str]:
    """The Swift tests that have started and not ended. Many run at once, so the end of the log does not show them."""
    running: Counter[str] = Counter()
    for line in lines:
        if match := SWIFT_TEST_EVENT.match(line):
            running[match["test"]] += 1 if match["event"] == "started" else -1
    return list(+running)


def excerpt(lines: Sequence[str]) -> list[str]:
    """The end of a log, after the error messages that came before it."""
    return [*error_lines(lines[:-TAIL_LINES_MAX])[:ERROR_LINES_MAX], *lines[-TAIL_LINES_MAX:]]


def causes(lines: Sequence[str]) -> list[str]:
    """The first errors and the last lines of a log. Python names an exception only after its traceback."""
    return list(dict.fromkeys([*error_lines(lines)[:SUMMARY_LINES_MAX], *lines[-SUMMARY_LINES_MAX:]]))


def error_lines(lines: Sequence[str]) -> list[str]:
    errors = []
    for index, (before, line) in enumerate(itertools.pairwise(["", *lines])):
        # Swift Testing prints the comment of a failed expectation below it, with further lines indented.
        if line.startswith("↳") and "recorded an issue" in before:
            rest = itertools.takewhile(lambda text: text.startswith(" "), lines[index + 1:])
            errors.append(" ".join([line, *map(str.strip, rest)])[:COMMENT_LENGTH_MAX])
        elif ERROR_LINE.search(line):
            errors.append(line)
    return errors
