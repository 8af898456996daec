"""The court's users in a combined soak test: a task owner, an honest solver and a cheating one."""

import pathlib
import subprocess

from support.court_programs import ECHO
from testbed import Trouble, end
from transactions import account

# The honest solver skips the lower reward, so such a task is certain to get a false claim.
REWARDS = (1, 2)
SOLVERS = {"honest-solver": ("--min-reward", str(REWARDS[1])), "cheating-solver": ("--cheat",)}
OWNER = "task-owner"
COURT_USERS = (OWNER, *SOLVERS)
# In blocks. It outlasts a step, so that the next operation finds the claim open.
CHALLENGE_PERIOD = 40
DEADLINE_BLOCKS = 150


class Solvers:
    """The rangers are the only challengers."""

    def __init__(self, root, seed):
        self.root, self.folder, self.processes = root, pathlib.Path(root.folder), {}
        (self.folder / "echo.wasm").write_bytes(ECHO)
        for name in COURT_USERS:
            file = self.folder / f"{name}.key"
            file.touch(mode=0o600)
            file.write_text(account(seed, name).key.to_0x_hex(), encoding="utf-8")

    def start(self):
        self.root.do("task", "market", *self.key(OWNER))
        for name, options in SOLVERS.items():
            with open(self.folder / f"{name}.log", "a", encoding="utf-8") as log:
                self.processes[name] = subprocess.Popen(
                    [self.root.node, "solver", "--dir", self.root.path, *self.key(name), *options],
                    stdout=log, stderr=log, start_new_session=True)

    def key(self, name):
        return "--key", str(self.folder / f"{name}.key")

    def post(self, dice):
        reward = dice.choice(REWARDS)
        self.root.do(
            "task", "post", str(self.folder / "echo.wasm"), "--input", "0x" + dice.randbytes(8).hex(),
            "--reward", str(reward), "--challenge-period", str(CHALLENGE_PERIOD), "--deadline", str(DEADLINE_BLOCKS),
            *self.key(OWNER))
        return f"reward {reward} KLAY"

    def require_running(self):
        for name, process in self.processes.items():
            if process.poll() is not None:
                raise Trouble(f"the {name} has exited with code {process.returncode}; see {name}.log")

    def stop(self):
        for process in self.processes.values():
            if process.poll() is None:
                end(process)
