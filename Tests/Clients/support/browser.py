"""A headless Chromium, driven over the DevTools protocol."""

import base64
import json
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

from websockets.sync.client import connect

from nodes import DEADLINE, expect

NAMES = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable",
         "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome"]


class Browser:
    """One page, and whatever its console complains about."""

    def __init__(self, width=1280, height=720):
        program = next(filter(None, map(shutil.which, NAMES)), None)
        expect(program, f"there is no browser: none of {', '.join(NAMES[:4])}")
        self.profile = tempfile.mkdtemp()
        options = ["--headless=new", "--disable-gpu", "--remote-debugging-port=0", f"--user-data-dir={self.profile}"]
        # The sandbox works neither for root nor where namespaces are refused. The browser opens only our own pages.
        options.append("--no-sandbox")
        self.process = subprocess.Popen(
            [program, *options, "about:blank"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.complaints, self.last = [], 0
        try:
            port = self.wait("the browser listens", self.port)
            page = self.wait("the first tab", lambda: self.first_tab(port))
            self.socket = connect(page["webSocketDebuggerUrl"], max_size=None, legacy=True)
            for domain in ["Runtime", "Log", "Page"]:
                self.command(f"{domain}.enable")
            self.resize(width, height)
        except BaseException:
            self.end()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.end()

    def port(self):
        file = Path(self.profile, "DevToolsActivePort")
        return file.exists() and file.read_text().partition("\n")[0]

    def first_tab(self, port):
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/json", timeout=DEADLINE) as answer:
            return next((target for target in json.load(answer) if target["type"] == "page"), None)

    def end(self):
        self.process.terminate()
        self.process.wait()
        shutil.rmtree(self.profile, ignore_errors=True)

    def command(self, method, **parameters):
        self.last += 1
        self.socket.send(json.dumps({"id": self.last, "method": method, "params": parameters}))
        while True:
            message = json.loads(self.socket.recv(timeout=DEADLINE))
            if message.get("id") == self.last:
                expect("result" in message, f"{method}: {message.get('error')}")
                return message["result"]
            self.hear(message)

    def hear(self, message):
        found = message.get("params", {})
        match message.get("method"):
            case "Runtime.exceptionThrown":
                details = found["exceptionDetails"]
                self.complaints.append(details.get("exception", {}).get("description", details["text"]))
            case "Runtime.consoleAPICalled" if found["type"] in ("error", "assert"):
                self.complaints.append(json.dumps(found["args"]))
            case "Log.entryAdded" if found["entry"]["level"] == "error":
                self.complaints.append(f"{found['entry']['text']} {found['entry'].get('url', '')}")

    def open(self, url):
        self.command("Page.navigate", url=url)

    def resize(self, width, height, scheme="light"):
        self.command(
            "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=width < 600)
        self.command("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def run(self, script):
        """The value of a JavaScript expression in the page."""
        answer = self.command("Runtime.evaluate", expression=script, awaitPromise=True, returnByValue=True)
        expect("exceptionDetails" not in answer, f"{script}: {answer.get('exceptionDetails')}")
        return answer["result"].get("value")

    def text(self, selector):
        """The text of the first element that `selector` finds, or nothing."""
        return self.run(f"document.querySelector({json.dumps(selector)})?.textContent ?? ''")

    def click(self, selector):
        self.run(f"document.querySelector({json.dumps(selector)}).click()")

    def wait(self, what, question, seconds=DEADLINE):
        end = time.monotonic() + seconds
        while True:
            answer = question()
            if answer:
                return answer
            expect(time.monotonic() < end, f"the page: not within {seconds} s: {what}")
            time.sleep(0.05)

    def picture(self, file):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(base64.b64decode(self.command("Page.captureScreenshot")["data"]))
        print(f"{file}", file=sys.stderr)
