"""Runs `firetower demo` on a pseudo-terminal, as a person would. test_tasks.py calls these tests."""

import contextlib
import os
import pty
import re
import select
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from nodes import Node, expect

ENTER, CTRL_C, CTRL_D = b"\n", b"\x03", b"\x04"
# In seconds, for several steps of a demo on a busy machine.
TIMEOUT = 300
# Makes the terminal the controlling one, so that Ctrl-C and hang-ups become signals. pty.fork is unsafe with threads.
LOGIN = "import fcntl, os, sys, termios; fcntl.ioctl(0, termios.TIOCSCTTY, 0); os.execvp(sys.argv[1], sys.argv[1:])"


class Terminal:
    """A demo whose network is in a temporary directory of its own."""

    def __init__(self, program, arguments, directory):
        self.directory, self.screen, self.position = directory, "", 0
        master, slave = pty.openpty()
        self.master = os.fdopen(master, "r+b", buffering=0)
        self.process = subprocess.Popen(
            [sys.executable, "-c", LOGIN, program, "demo", *arguments], stdin=slave, stdout=slave, stderr=slave,
            start_new_session=True, env=os.environ | {"TMPDIR": str(directory)})
        os.close(slave)

    def read(self, seconds):
        """Returns the output that arrives within the time, or None once the demo has closed the terminal."""
        if not select.select([self.master], [], [], seconds)[0]:
            return ""
        try:
            text = self.master.read(4096).decode(errors="replace").replace("\r", "")
        except OSError:
            return None
        self.screen += text
        return text or None

    def wait_for(self, pattern):
        end = time.monotonic() + TIMEOUT
        while not (match := re.compile(pattern, re.MULTILINE).search(self.screen, self.position)):
            expect(self.read(1) is not None and time.monotonic() < end, f"expected {pattern!r}, found:\n{self.screen}")
        self.position = match.end()
        return match

    def wait_for_prompt(self, step):
        self.wait_for(rf"Step {step}: .*\nPress Enter.*\n")

    def dashboard(self):
        return Node(self.wait_for(r"Dashboard: (http://\S+)\n")[1])

    def press(self, key):
        self.master.write(key)

    def expect_removal(self, code, node):
        expect(self.process.wait(TIMEOUT) == code, f"expected exit code {code}, found {self.process.returncode}:\n{self.screen}")
        expect(not list(self.directory.glob("firetower-demo-*")), "the network's directory remains")
        expect(not node.web3.is_connected(), f"{node.url} still responds")


@contextlib.contextmanager
def demo(program, *arguments):
    with tempfile.TemporaryDirectory() as directory:
        terminal = Terminal(program, arguments, Path(directory))
        try:
            yield terminal
        finally:
            terminal.process.terminate()
            terminal.master.close()
            terminal.process.wait(TIMEOUT)


def step_through_truebit(place):
    """The demo waits for Enter, refutes a claim in one transaction and in over 20 rounds, and keeps its network."""
    listing = place.alone("demo")
    expect(all(name in listing for name in ("economy", "service-chain", "truebit")), listing)
    expect(listing.splitlines()[1].startswith("consensus "), listing)
    with demo(place.program, "truebit", "--step") as terminal:
        node = terminal.dashboard()
        terminal.wait_for_prompt(1)
        node.reach(node.eth.block_number + 4)
        expect(node.eth.get_transaction_count(node.eth.accounts[0], "pending") == 0, "step 1 ran without Enter")
        terminal.press(ENTER)
        terminal.wait_for_prompt(2)
        terminal.press(CTRL_D)
        terminal.wait_for("Step 4: ")
        # An impatient Enter must not answer the last question.
        terminal.press(ENTER)
        expect(40 <= int(terminal.wait_for(r"^transactions +1 +1 +(\d+)\n")[1]) <= 50, terminal.screen)
        terminal.wait_for("Press Enter or Ctrl-C")
        expect(terminal.screen.count("Press Enter to run") == 2, f"it asked after the end of input:\n{terminal.screen}")
        node.reach(node.eth.block_number + 4)
        terminal.press(ENTER)
        terminal.expect_removal(0, node)


def interrupt_demos(place):
    """A step works however late it starts, and Ctrl-C or closing the terminal removes the network."""
    with demo(place.program, "economy", "--step") as terminal:
        node = terminal.dashboard()
        terminal.wait_for_prompt(1)
        terminal.press(ENTER)
        terminal.wait_for_prompt(2)
        # Without a pause, step 2 uses epoch 2, which ends here.
        node.reach(60)
        terminal.press(ENTER)
        expect(int(terminal.wait_for(r"Epoch (\d+) has ended")[1]) > 2, terminal.screen)
        terminal.wait_for_prompt(3)
        terminal.press(CTRL_C)
        terminal.expect_removal(130, node)
    with demo(place.program, "truebit", "--step") as terminal:
        node = terminal.dashboard()
        terminal.wait_for_prompt(1)
        terminal.master.close()
        terminal.expect_removal(143, node)
