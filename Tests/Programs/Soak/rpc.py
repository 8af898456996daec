"""JSON-RPC over one connection that stays open: a new one for each call would use up the machine's ports."""

import http.client
import json
import threading
import urllib.parse

# A node takes 1,000 calls in one batch.
BATCH_MAX = 500


class Refused(Exception):
    """The node has answered with an error."""


class Silent(Exception):
    """The node did not answer: nobody knows whether it has heard the call."""


class Caller:
    """Calls of one thread to one node."""

    def __init__(self, url, patience):
        self.url = url
        self.connection = http.client.HTTPConnection(urllib.parse.urlsplit(url).netloc, timeout=patience)

    def ask(self, method, *parameters):
        answer = self.post({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})
        if "error" in answer:
            raise Refused(answer["error"]["message"])
        return answer["result"]

    def ask_all(self, calls):
        """The results of many (method, parameter...), in their order."""
        results = []
        for start in range(0, len(calls), BATCH_MAX):
            found = self.post([
                {"jsonrpc": "2.0", "id": place, "method": call[0], "params": call[1:]}
                for place, call in enumerate(calls[start:start + BATCH_MAX])])
            if not isinstance(found, list):
                raise Refused(found["error"]["message"])
            for answer in sorted(found, key=lambda answer: answer["id"]):
                if "error" in answer:
                    raise Refused(answer["error"]["message"])
                results.append(answer["result"])
        return results

    def post(self, body):
        was_open = self.connection.sock is not None
        try:
            self.connection.request("POST", "/", json.dumps(body), {"content-type": "application/json"})
            answer = self.connection.getresponse()
            text = answer.read()
        except (OSError, http.client.HTTPException) as error:
            self.connection.close()
            if was_open and isinstance(error, ConnectionError):
                # It was to another life of the node. All that is asked here may be asked twice.
                return self.post(body)
            raise Silent(f"{self.url}: {error or type(error).__name__}") from error
        try:
            return json.loads(text)
        except ValueError as error:
            self.connection.close()
            raise Refused(f"status {answer.status}: {text[:200]!r}") from error


class Callers(threading.local):
    """A `Caller` for each node that the present thread has asked."""

    def __init__(self, patience):
        self.patience, self.known = patience, {}

    def __call__(self, url):
        if url not in self.known:
            self.known[url] = Caller(url, self.patience)
        return self.known[url]
