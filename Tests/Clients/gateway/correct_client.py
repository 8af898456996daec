"""Pays three times through RPC_URL, and checks that each payment was made once. It copes with every built-in profile."""

import http.client
import json
import os
import sys
import time
import urllib.error
import urllib.request

PAYEE = "0x" + "a1" * 20
PAYMENTS = 3
END = time.monotonic() + 120


def batch(*calls):
    """The result of each call, or None after its error. Every call that this client makes is safe to repeat."""
    body = json.dumps([{"jsonrpc": "2.0", "id": index, "method": method, "params": rest} for index, (method, *rest) in enumerate(calls)])
    while time.monotonic() < END:
        try:
            with urllib.request.urlopen(os.environ["RPC_URL"], body.encode(), 30) as response:
                return [answer.get("result") for answer in sorted(json.load(response), key=lambda answer: answer["id"])]
        except urllib.error.HTTPError as error:
            # The provider says how long to wait.
            time.sleep(int(error.headers.get("Retry-After", 0)))
        except (OSError, http.client.HTTPException):
            continue
    sys.exit("the payments are not final")


def main():
    [[payer, *_]] = batch(["eth_accounts"])
    fields = {"from": payer, "to": PAYEE, "value": "0x1", "gas": hex(21_000), "gasPrice": hex(10**11)}
    signed = batch(*(["eth_signTransaction", fields | {"nonce": hex(nonce)}] for nonce in range(PAYMENTS)))
    while True:
        batch(*(["eth_sendRawTransaction", one["raw"] if isinstance(one, dict) else one] for one in signed))
        [final] = batch(["eth_getBlockByNumber", "finalized", False])
        nonce, balance = batch(["eth_getTransactionCount", payer, final["number"]], ["eth_getBalance", PAYEE, final["number"]])
        if nonce == hex(PAYMENTS) and balance is not None:
            break
        # About the time of a block.
        time.sleep(0.2)
    # Any server that has the final block agrees. A server that lags may be before the payments.
    found = [balance, *batch(*[["eth_getBalance", PAYEE, "latest"]] * 5)]
    if balance != hex(PAYMENTS) or max(int(one, 16) for one in found) > PAYMENTS:
        sys.exit(f"the payee has {found}")


if __name__ == "__main__":
    main()
