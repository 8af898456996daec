"""Kills the command or nodes at several points of `recover --prefer`. `up` and at most one repetition must finish it.

`scripts/test all` tries every victim at every point, and other runs a sample.
"""

import contextlib
import http.client
import itertools
import os
import shutil
import signal

from colluders.forks import HONEST, ForkCase
from support.client import wait_until

PREFERRED = "cn2"
LOSERS = ["cn1", "cn3", "cn4", "rn1"]
VICTIMS = {
    "the command": ["command"],
    "the preferred node": [PREFERRED],
    "the other branch": LOSERS,
    "everything": ["command", PREFERRED, "rn2", *LOSERS],
}
# Each point is reached once all of these nodes are in the new era.
POINTS = {"announced": [], "decided": [PREFERRED], "spreading": ["cn1"], "adopted": HONEST}
SAMPLE = [("the command", "announced"), ("the preferred node", "decided"), ("everything", "spreading")]


class Interruptions(ForkCase):
    def setUp(self):
        self.start()
        self.forked = self.fork()
        self.heal()
        self.network.run("down")
        self.pristine = shutil.copytree(self.network.folder, self.network.directory / "pristine")

    def is_recovered(self, name):
        return self.status(name)["era"] != "0x0"

    def has_ended(self, name):
        with contextlib.suppress(OSError, http.client.HTTPException):
            return not self.status(name)
        return True

    def up(self):
        self.network.run("up")
        wait_until("a halt or a recovery", lambda: all(self.status(name)["stopped"] or self.is_recovered(name) for name in HONEST))

    def interrupt(self, victims, point):
        self.network.run("down")
        shutil.rmtree(self.network.folder)
        shutil.copytree(self.pristine, self.network.folder)
        self.up()
        ids = {node["name"]: node["pid"] for node in self.network.json("status")}
        with self.network.start("recover", "--prefer", PREFERRED) as command:
            self.assertTrue(any(line.startswith("keeping the branch") for line in command.stdout))
            wait_until("the new era", lambda: all(map(self.is_recovered, point)), pause=0.001)
            for name in victims:
                command.kill() if name == "command" else os.kill(ids[name], signal.SIGKILL)
            command.communicate()
        wait_until("the victims have ended", lambda: all(self.has_ended(name) for name in victims if name in ids))

        self.up()
        code, errors = self.attempt("recover", "--prefer", PREFERRED)
        if code:
            self.assertEqual(code, 1, errors)
            self.assertIn("no proven fork", errors)
        self.assert_kept(self.forked, 1)
        self.assertEqual(self.council(), ["cn1", "cn2"])
        self.assertEqual({self.status(name)["era"] for name in self.nodes}, {"0x1"})

    def test_the_chosen_branch_stays(self):
        for victims, point in itertools.product(VICTIMS, POINTS) if os.environ.get("FIRETOWER_FULL_SEARCH") else SAMPLE:
            with self.subTest(victims=victims, point=point):
                self.interrupt(VICTIMS[victims], POINTS[point])
