"""Validators that are killed one after another, and how soon each votes again."""

import json
import threading
import time

from websockets.exceptions import WebSocketException
from websockets.sync.client import connect

from testbed import Trouble
from watch import process_age

# A validator that has not voted by then does not do so at all.
VOTE_SECONDS = 60


class Votes:
    """When a node heard the first votes of each validator since it was told to `forget` those before."""

    def __init__(self, url):
        self.heard, self.news = {}, threading.Condition()
        self.connection = connect(url).__enter__()
        self.connection.send(json.dumps(
            {"jsonrpc": "2.0", "id": 1, "method": "council_subscribe", "params": ["votes"]}))
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        try:
            for message in self.connection:
                now, vote = time.monotonic(), json.loads(message).get("params", {}).get("result", {})
                if "kind" in vote:
                    with self.news:
                        self.heard.setdefault((vote["validator"], "any"), now)
                        self.heard.setdefault((vote["validator"], vote["kind"]), now)
                        self.news.notify_all()
        except WebSocketException:
            return  # The wait for the next vote tells it.

    def forget(self):
        with self.news:
            self.heard.clear()

    def wait(self, validator, patience):
        """When the first vote was heard, and the first commit."""
        with self.news:
            if self.news.wait_for(lambda: (validator, "commit") in self.heard, patience):
                return self.heard[validator, "any"], self.heard[validator, "commit"]
        raise Trouble(f"no commit vote from {validator} within {patience} s")

    def close(self):
        self.connection.close()
        self.thread.join()


def kill_and_time(testbed, votes, name):
    """Seconds from the start of a validator's process until a ranger has heard its first vote, and its first commit.

    Whoever is last of four often has nothing to commit to: three were enough. So the commit may take some blocks more.
    """
    address = next(node["address"] for node in testbed.nodes if node["name"] == name)
    testbed.do("kill", name)
    votes.forget()
    results = []
    starting = threading.Thread(target=lambda: results.append(testbed.command("start", name)))
    starting.start()
    try:
        heard = votes.wait(address, VOTE_SECONDS)
        started = time.monotonic() - process_age(testbed.pid(name))
    finally:
        starting.join()
    if results[0].returncode != 0:
        raise Trouble(f"{name} did not start: {results[0].stderr.strip()}")
    return tuple(moment - started for moment in heard)


def percentile(values, hundredth):
    """The lowest value that so many hundredths do not exceed."""
    return sorted(values)[max(0, -(-len(values) * hundredth // 100) - 1)]
