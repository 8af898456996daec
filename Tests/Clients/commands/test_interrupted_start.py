"""Checks that a launcher which fails or dies while it starts a process leaves none behind that commands cannot stop."""

import subprocess
import unittest

from support.client import wait_until
from support.network import Network

KILLS = 10


class Launchers(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Network(council=1, rangers=1))
        self.network.run("channel", "up", "--empty")

    def processes(self, name):
        """The ids of all processes that run with the configuration of this node or service."""
        listing = subprocess.run(["ps", "-A", "-ww", "-o", "pid=,args="], capture_output=True, text=True, check=True).stdout
        ending = f"{self.network.directory.name}/.testnet/{name}/config.json"
        return [int(line.split()[0]) for line in listing.splitlines() if line.endswith(ending)]

    def test_a_process_exits_if_its_id_cannot_be_recorded(self):
        for name in ("rn1", "channel-tower"):
            self.network.run("kill", name)
            pid_file = self.network.folder / name / "pid"
            pid_file.mkdir()
            self.assertEqual(self.network.exit_code("start", name), 1)
            wait_until(f"{name} has exited", lambda name=name: not self.processes(name))
            pid_file.rmdir()
            self.network.run("start", name)
            self.assertEqual(self.processes(name), [int(pid_file.read_text("utf-8").split()[0])])

    def test_kill_ends_a_service_whose_first_launcher_was_killed(self):
        log = self.network.folder / "channel-tower/log"
        self.network.run("channel", "kill", "tower")
        for _ in range(KILLS):
            log.unlink()
            with self.network.start("channel", "start", "tower") as launcher:
                # The new process opens its log before the launcher learns its id.
                wait_until("the process exists", log.exists, pause=0)
                launcher.kill()
            self.network.run("channel", "start", "tower")
            self.network.run("channel", "kill", "tower")
            wait_until("no process is left", lambda: not self.processes("channel-tower"))

    def test_commands_find_a_process_whose_pid_file_was_deleted(self):
        for name, words in (("rn1", "{} rn1"), ("channel-tower", "channel {} tower")):
            pid_file, running = self.network.folder / name / "pid", self.processes(name)
            pid_file.unlink()
            self.network.run(*words.format("start").split())
            self.assertEqual(self.processes(name), running)
            pid_file.unlink()
            self.network.run(*words.format("kill").split())
            self.assertEqual(self.processes(name), [])
