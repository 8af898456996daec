"""Output and signal handling that all soak tests share."""

import signal
import sys
import time


def say(text):
    print(f"{time.strftime('%H:%M:%S')} {text}", file=sys.stderr, flush=True)


def show_laws(laws):
    """Prints each `verdict.Law`, given as a dictionary."""
    for law in laws:
        word = {True: "passed", False: "FAILED", None: "?     "}[law["holds"]]
        print(f"{word} {law['name']}: {law['evidence']}")
        for detail in law["details"]:
            print(f"       {detail}")


def allow_interrupts():
    """SIGINT and SIGTERM raise KeyboardInterrupt, even in a background job, for which the shell disables SIGINT."""
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)


def ignore_interrupts():
    """A second Ctrl-C must not interrupt the cleanup."""
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_IGN)
