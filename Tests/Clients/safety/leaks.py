"""Marked secrets, and a test case that searches for them in all that its commands print, write and launch."""

import base64
import collections
import contextlib
import functools
import http.server
import json
import os
import re
import threading
from pathlib import Path

from eth_account.hdaccount import key_from_seed, seed_from_mnemonic

from safety.workspace import ANVIL, PRIVATE_MNEMONIC, Workspace, mode

TOKEN, WRONG_TOKEN = "marked0token0of0the0network", "marked0wrong0token0of0a0client"
PATH, QUERY, PASSWORD, HEADER = (f"marked0{part}0of0the0provider" for part in ("path", "query", "password", "header"))
# The funded accounts, and the first ones of each range in docs/reference/configuration.md.
ACCOUNTS = [*range(4), *range(1000, 1003), *range(2000, 2003), *range(3000, 3008), 100_000]
ACCOUNT_MARKS = {"mnemonic", "key"}


def marked_url(port, scheme="http", password=PASSWORD):
    return f"{scheme}://user:{password}@127.0.0.1:{port}/v3/{PATH}?key={QUERY}"


def with_password(url, password=TOKEN):
    return url.replace("://", f"://user:{password}@")


@functools.cache
def private_keys():
    seed = seed_from_mnemonic(PRIVATE_MNEMONIC, "")
    return [key_from_seed(seed, f"m/44'/60'/0'/0/{index}") for index in ACCOUNTS]


@functools.cache
def marks():
    """The name of each secret, by the forms in which it could appear. A prefix suffices, because messages cut long values."""
    texts = {TOKEN: "token", WRONG_TOKEN: "wrong token", PATH: "path", QUERY: "query", PASSWORD: "password", HEADER: "header"}
    forms = {text[:12].encode(): name for text, name in texts.items()}
    forms |= {base64.b64encode(f"user:{text}".encode())[:24]: texts[text] for text in (TOKEN, WRONG_TOKEN, PASSWORD)}
    forms |= {gap.join(PRIVATE_MNEMONIC.split()[1:4]).encode(): "mnemonic" for gap in (" ", "', '")}
    return forms | {form: "key" for key in private_keys() for form in (key, key.hex()[:16].encode())}


class Provider(http.server.ThreadingHTTPServer):
    """Relays calls to a node. If `failure` is set, its errors repeat the request's credentials, as some providers' do."""

    FAILURES = ("error", "status", "garbage", "redirect", "hangup")

    def __init__(self, origin):
        super().__init__(("127.0.0.1", 0), ProviderHandler)
        self.origin, self.failure, self.requests, self.url = origin, None, [], marked_url(self.server_port)
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class ProviderHandler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def handle(self):
        with contextlib.suppress(OSError):
            super().handle()

    def log_message(self, *_):
        pass

    def answer(self, call, complaint):
        if self.server.failure or "method" not in call:
            return {"jsonrpc": "2.0", "id": call.get("id"), "error": {"code": -32000, "message": complaint, "data": complaint}}
        return self.server.origin.answer(call["method"], *call.get("params", [])) | {"id": call["id"]}

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["content-length"])))
        failure, authorization = self.server.failure, self.headers.get("authorization", "")
        password = base64.b64decode(authorization[6:]).decode() if authorization.startswith("Basic ") else ""
        complaint = f"refused {self.path} for {password} with {self.headers.get('x-key')}"
        self.server.requests.append(complaint)
        if failure == "hangup":
            self.close_connection = True
            return
        answer = [self.answer(call, complaint) for call in request] if isinstance(request, list) else self.answer(request, complaint)
        body = (complaint if failure in ("status", "garbage") else json.dumps(answer)).encode()
        self.send_response({"status": 401, "redirect": 307}.get(failure, 200))
        if failure == "redirect":
            self.send_header("location", f"http://127.0.0.1:{self.server.server_port}{self.path}")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Audit(Workspace):
    """Collects all leaks, and fails with them when the test has ended."""

    def setUp(self):
        super().setUp()
        self.leaks, self.started, self.launches = collections.defaultdict(set), [], self.outside / "launches"
        self.launches.touch()
        self.environment |= self.preload(Path(__file__).with_name("launches.c")) | {"LAUNCHES": str(self.launches)}

    def tearDown(self):
        self.search_files()
        for line, running in self.started:
            self.search_output(line, running.finish(9))
        for launch in self.launches.read_text(errors="replace").splitlines():
            parent, _, words = launch.partition(" ")
            # `chaos` passes its own --fork-url on to the `up` that it starts.
            if int(parent) != os.getpid() and "/firetower-chaos-" not in words:
                self.search(f"command line {self.label(words)}", words)
        report = [f"{place}: {', '.join(sorted(names))}" for place, names in self.leaks.items()]
        if report:
            self.fail("\n".join([f"{len(report)} leaks:", *report]))

    def label(self, text):
        text = re.sub(r"marked0([a-z]+)\w+", lambda mark: mark[1].upper(), text.replace(PRIVATE_MNEMONIC, "MNEMONIC"))
        return re.sub(r"127\.0\.0\.1:\d+", "HOST", text.replace(f"{self.root}/", ""))

    def search(self, place, content, allowed=()):
        data = content if isinstance(content, bytes) else content.encode()
        if names := {name for mark, name in marks().items() if mark in data}.difference(allowed):
            self.leaks[place] |= names

    def search_output(self, line, outcome):
        is_banner = line.startswith("anvil ") and "Listening on " in outcome.output
        self.search(f"stdout of `{self.label(line)}`", outcome.output, ACCOUNT_MARKS if is_banner else ())
        self.search(f"stderr of `{self.label(line)}`", outcome.errors)

    def search_files(self):
        staged = self.unignored()
        for path in [*self.project.rglob("*"), *self.temporary.rglob("*")]:
            # Running nodes rename and delete files.
            with contextlib.suppress(FileNotFoundError):
                if not path.is_file():
                    continue
                content, name = path.read_bytes(), self.label(str(path))
                if mode(path) != 0o600:
                    self.search(f"{name} has mode {mode(path):o}", content)
                if path in staged:
                    self.search(f"Git would stage files named {path.name}", content)
                if "snapshots" in path.parts:
                    self.search(f"files named {path.name} in a snapshot", content, ACCOUNT_MARKS)
                if path.name in ("log", "log.1") or path.suffix == ".proof":
                    self.search(f"log or proof {name}", content)

    def background(self, line, **options):
        """Starts a command whose output is searched when the test has ended."""
        self.started.append((line, running := self.start(line, **options)))
        return running

    def attempt(self, line, **options):
        outcome = super().attempt(line, **options)
        self.search_output(line, outcome)
        return outcome

    def private_network(self, options="", **settings):
        return self.up(options, **{"rpcToken": TOKEN, "mnemonic": PRIVATE_MNEMONIC, "accounts": 4} | settings)

    def provider(self):
        origin = self.background(f"{ANVIL} --chain-id 77").listening()
        origin("anvil_mine", "0x3")
        return self.enterContext(contextlib.closing(Provider(origin)))

    def key_file(self):
        path = self.outside / "account.key"
        path.write_text(f"0x{private_keys()[0].hex()}")
        path.chmod(0o600)
        return path
