"""What a new user does first in a network that is up. Programs are tried by it wherever they were installed."""

import json
import re
import time
import urllib.request


def call(url, method, *parameters):
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}).encode()
    request = urllib.request.Request(url, body, {"content-type": "application/json"})
    with urllib.request.urlopen(request, timeout=10) as response:
        return json.load(response)["result"]


def awaited(what, question, seconds=60):
    """The first answer that is true."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        try:
            if answer := question():
                return answer
        except OSError:
            pass  # nobody listens there yet
        time.sleep(0.2)
    raise AssertionError(f"not within {seconds} s: {what}")


class Shell:
    """A user's shell, where `begin` starts a line and returns its process."""

    def __init__(self, test, begin):
        self.test, self.begin = test, begin

    def run(self, line, code=0):
        """What a line prints that ends with this exit code."""
        return self.end(line, self.begin(line), code)

    def end(self, line, process, code):
        said, _ = process.communicate(timeout=120)
        self.test.assertEqual(process.returncode, code, f"{line}\n{said}")
        return said


def take_first_steps(test, url, shell):
    """A transfer, a fault that is noticed and proven, and one that is called off. Commands that the program prints are
    run as they stand there."""
    payer, payee, *_ = call(url, "eth_accounts")
    sent = call(url, "eth_sendTransaction", {"from": payer, "to": payee, "value": "0x1"})
    receipt = awaited("a receipt", lambda: call(url, "eth_getTransactionReceipt", sent))
    test.assertEqual(receipt["status"], "0x1")

    advice = shell.run("firetower inject double-commit --wait 10s")
    test.assertIn("Detected by ", advice)
    # Its first commit and its prepare both contradict the second: rangers prove what they notice first.
    test.assertIn("committed to ", shell.run(re.search("`(firetower faults show .*?)`", advice)[1]))
    fault, *_ = json.loads(shell.run("firetower faults --json"))
    advice = shell.run(f"firetower faults save {fault['id']} votes.proof")
    test.assertIn("proven: ", shell.run(re.search("to verify it offline: (firetower verify-fault .*)", advice)[1]))

    order = "firetower inject double-commit --height +1000 --wait 10s"
    waiting = shell.begin(order)
    awaited("an order to call off", lambda: "cancelled 1 fault" in shell.run("firetower inject --cancel"))
    test.assertIn("did not occur", shell.end(order, waiting, 1))
