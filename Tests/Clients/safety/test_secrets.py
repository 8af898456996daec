"""Searches output, files and command lines for a network's token, its private mnemonic and its provider's credentials."""

import contextlib
import functools
import json
import re
import shlex
import signal
import urllib.error
import urllib.request

from safety import tours
from safety.leaks import HEADER, TOKEN, WRONG_TOKEN, Audit, Provider, marked_url, with_password
from safety.workspace import ANVIL, CHILD, ISOLATED, PRIVATE_MNEMONIC, client, commands
from support.client import DEADLINE, Client, mined, request, wait_until
from support.constants import STRANGER
from support.court_programs import ECHO
from support.paths import REPOSITORY
from support.ports import free_port

FORK_HEADER = shlex.quote(f"X-Key: {HEADER}")
PAGES = ["/", "/methods", "/health", "/ready", "/serving", "/metrics", "/missing"]
SCENARIO = {"name": "heal", "summary": "The links are healed.", "fault": "delay", "level": "N", "steps": [
    {"do": "heal", "expect": [{"see": "progress", "blocks": 1, "within": "60s"}]}]}


class Values:
    """What the placeholders of the tours stand for."""

    header, mnemonic, proof = FORK_HEADER, shlex.quote(PRIVATE_MNEMONIC), "fault.proof"

    def __init__(self, test):
        self.test = test

    def __getitem__(self, name):
        return getattr(self, name)

    def file(self, name, content):
        (self.test.outside / name).write_bytes(content)
        return self.test.outside / name

    url = property(lambda self: with_password(self.test.owner.url))
    child_url = property(lambda self: with_password(client(self.test.folder / "children/shop", "rn1").url))
    key = property(lambda self: self.test.key_file())
    program = property(lambda self: self.file("echo.wasm", ECHO))
    chain = property(lambda self: self.file("chain.rlp", b""))
    scenario = property(lambda self: self.file("scenario.json", json.dumps(SCENARIO).encode()))
    manifest = property(lambda self: self.test.manifest(rpcToken=TOKEN, mnemonic=PRIVATE_MNEMONIC, automine=None))
    transaction = property(lambda self: self.test.pay())
    savepoint = property(lambda self: self.test.owner("testnet_savepoint"))
    fault = property(lambda self: client(self.test.folder, "rn1")("ranger_getFaults")[0]["id"])
    coin = property(lambda self: self.test.json("reserve status")["address"])
    plasma_coin = property(lambda self: re.search(r"0x\w{8}", self.test.command("plasma coins bob").output)[0])

    @property
    def new_genesis(self):
        genesis = json.loads((self.test.folder / "children/shop/genesis.json").read_text())
        genesis["chainId"] = 4242
        return self.file("genesis.json", json.dumps(genesis).encode())

    @property
    def frozen_url(self):
        wait_until("the child is frozen", lambda: any(child["frozen"] for child in self.test.owner("council_children")))
        return self.child_url

    @functools.cached_property
    def provider(self):
        return self.test.provider().url

    @functools.cached_property
    def samples(self):
        self.test.command(f"example dogecoin --output {self.test.outside}/dogecoin")
        return self.test.outside / "dogecoin"


class Secrets(Audit):
    @property
    def owner(self):
        return client(self.folder, token=TOKEN)

    def pay(self):
        return mined(self.owner, self.owner.pay(self.owner("eth_accounts")[0]))["transactionHash"]

    def fork(self):
        provider = self.provider()
        self.private_network(f"--fork-url {provider.url} --fork-header {FORK_HEADER} --retries 1 --fork-retry-backoff 1")
        return provider

    def run_until(self, line, text="", **options):
        running = self.background(line, **options)
        running.wait_for(text)
        return running.finish(signal.SIGTERM)

    def exchange(self, place, url, body, headers):
        try:
            response = urllib.request.urlopen(urllib.request.Request(url, body, headers), timeout=DEADLINE)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            answer = response.read()
        self.search(place, str(response.headers).encode() + answer)
        return answer

    def fetch(self, name, url, pages=PAGES):
        for page in pages:
            for kind in ("text/html", "application/json"):
                self.exchange(f"GET {page} of {name}", url + page, None, {"accept": kind})

    def call(self, name, rpc, method, *parameters):
        headers = {"content-type": "application/json"} | rpc.authorization
        body = self.exchange(f"{method} of {name}", rpc.url, json.dumps(request(method, *parameters)).encode(), headers)
        try:
            return json.loads(body)
        except ValueError:
            return {"error": body}


class Touring(Secrets):
    def perform(self, step, line):
        if step.until is None:
            return self.command(line, step.code)
        outcome = self.run_until(line, step.until)
        return self.assertIn(outcome.code, (0, 130, 143, -signal.SIGTERM), f"{line}:\n{outcome.text}")

    def tour(self, script):
        """The tours use every feature, so they also show that `reset` knows the files of each."""
        values = Values(self)
        for step in tours.steps(script):
            if step.command in ("reset", "remove", "resync", "snapshot restore", "snapshot delete"):
                self.search_files()
            with self.subTest(step.line):
                self.perform(step, step.line.format_map(values))
        self.search_files()
        for _, running in self.started:
            running.finish(signal.SIGTERM)
        if self.folder.exists():
            self.command("reset --force --snapshots")
        self.assertFalse(self.folder.exists(), [path.name for path in self.folder.rglob("*")])


class Text(Touring):
    """The commands use the network's directory."""

    def test_a_fork(self):
        provider = self.fork()
        self.tour(tours.FORK)
        self.assertTrue(any(HEADER in request for request in provider.requests))

    def test_features(self):
        self.private_network(economy=True, automine=None, blockTime="100ms")
        self.tour(tours.FEATURES)

    def test_services(self):
        self.private_network(automine=None, blockTime="100ms")
        self.tour(tours.SERVICES)

    def test_shards(self):
        self.private_network(shards=2, automine=None, blockTime="1s")
        self.tour(tours.SHARDS)

    def test_a_gateway(self):
        self.fork()
        self.owner("anvil_mine", "0x3")
        self.background("gateway run --port 0").wait_for("gateway: ")
        self.tour(tours.GATEWAY)


class JSON(Text):
    def perform(self, step, line):
        super().perform(step, f"{line} --json" if "json" in commands()[step.command] else line)


class Remote(Text):
    """The commands get a URL with the token as its password."""

    # Services and gateways take no --rpc-url, and `Servers` has the commands of shards.
    test_services = test_a_gateway = test_shards = None

    def perform(self, step, line):
        self.environment["FIRETOWER_MNEMONIC"] = PRIVATE_MNEMONIC
        takes_url = "rpc-url" in commands()[step.command] and self.folder.joinpath("network.json").exists()
        remote = f"{line} --rpc-url {with_password(self.owner.url)}" if takes_url else line
        if step.until is not None:
            super().perform(step, remote)
        # Some commands need the directory after all.
        elif self.attempt(remote).code != step.code or step.command in ("add", "remove"):
            self.attempt(line)


class Coverage(Touring):
    def test_every_command_is_in_a_tour_or_has_a_reason(self):
        self.assertEqual({step.command for step in tours.ALL_STEPS} ^ tours.NOT_USED.keys(), set(commands()))

    def test_the_remaining_commands(self):
        self.private_network(validators=4, rangers=2, automine=None, blockTime="1s")
        self.tour(tours.OTHERS)


class Servers(Secrets):
    def ask_everything(self, name, url):
        """Calls every method without the token. Those that the dashboard calls are among them."""
        self.fetch(name, url)
        rpc, block = Client(url), self.owner("eth_getBlockByNumber", "latest", False)
        samples = {"address": STRANGER, "block": "0x1", "hash": block["hash"], "node": "rn1", "height": "0x1", "key": "0x0",
                   "transaction": {"to": STRANGER}, "filter": {"fromBlock": "0x0"}, "timeout": 1}
        methods = self.owner("rpc.discover")["methods"]
        self.assertGreater(len(methods), 200)
        for method in methods:
            parameters = [samples.get(one["name"], "0x1") for one in method["params"] if one["required"]]
            if not method["name"].startswith("kaia_") and "waitFor" not in method["name"]:
                self.call(name, rpc, method["name"], *parameters)

    def test_the_nodes_of_a_fork_and_their_gateway(self):
        provider = self.fork()
        self.pay()
        gateway = self.background("gateway run --port 0").wait_for("gateway: ").split()[1].rstrip(",")
        self.ask_everything("cn1", self.owner.url)
        self.ask_everything("the gateway", gateway)
        provider.failure = "error"
        self.assertIn("error", self.owner.answer("eth_getBalance", "0x" + "12" * 20, "latest"))
        self.ask_everything("rn1, while the provider fails", client(self.folder, "rn1").url)

    def test_a_child_of_a_parent_with_a_password(self):
        self.private_network(automine=None, blockTime="200ms")
        manifest = self.manifest(rpcToken=TOKEN, mnemonic=PRIVATE_MNEMONIC, accounts=4, automine=None)
        self.command(f"up --dir child --parent {with_password(self.owner.url)} {CHILD} {manifest}")
        self.ask_everything("the child", client(self.project / "child").url)
        for line in ("up", "status", "logs", "snapshot save one"):
            self.attempt(f"{line} --dir child")
        self.command("down")
        for line in ("status", "status --json", "down"):
            self.attempt(f"{line} --dir child")

    def test_the_router_and_services(self):
        self.private_network(shards=2, automine=None, blockTime="1s")
        self.command("channel up --empty")
        self.command("plasma up")
        self.ask_everything("the router", self.json("shards status")["url"])
        for line in ("status", "shards status", "shards locate 1", "shards pin 1", "shards move 1 --to 2"):
            self.attempt(f"{line} --rpc-url {with_password(self.owner.url)}", FIRETOWER_MNEMONIC=PRIVATE_MNEMONIC)
        urls = set(re.findall(r"http://127\.0\.0\.1:\d+", self.command("channel status --json").output + self.command("plasma status --json").output))
        self.assertGreaterEqual(len(urls), 4)
        for url in urls:
            self.fetch("a service", url)
            self.call("a service", Client(url, WRONG_TOKEN), "status")

    def test_the_commands_of_the_dashboard(self):
        self.private_network(automine=None, blockTime="200ms")
        for line in ("stop rn1", "start rn1", "task market", "up --child shop", "plasma up", "heal"):
            answer = self.call(f"`{line}`", self.owner, "testnet_command", line.split())
            self.assertIn("result", answer, line)
        self.fetch("cn1", self.owner.url, [f"/{path.name}" for path in (REPOSITORY / "Sources/Process/Page/Files").iterdir()])

    def test_a_reset_to_another_provider(self):
        provider = self.fork()
        other = self.enterContext(contextlib.closing(Provider(provider.origin)))
        self.assertIn("result", self.call("cn1", self.owner, "anvil_setRpcUrl", other.url))
        self.assertIn("result", self.call("cn1", self.owner, "anvil_reset", {"forking": {"jsonRpcUrl": provider.url, "blockNumber": 1}}))
        for method in ("anvil_nodeInfo", "anvil_metadata", "anvil_dumpState"):
            self.assertIn("result", self.call("cn1", self.owner, method))
        other.failure = "error"
        for url in (other.url, marked_url(free_port()), marked_url("port"), marked_url(free_port(), "ftp")):
            self.assertIn("error", self.call("cn1", self.owner, "anvil_setRpcUrl", url))
            self.assertIn("error", self.call("cn1", self.owner, "anvil_reset", {"forking": {"jsonRpcUrl": url, "blockNumber": 2}}))

    def test_files_for_containers(self):
        self.command(f"prepare --compose compose.yaml {self.manifest(rpcToken=TOKEN, mnemonic=PRIVATE_MNEMONIC)}")
        self.command(f"prepare --dir pods --kubernetes pods.yaml {self.manifest(rpcToken=TOKEN, mnemonic=PRIVATE_MNEMONIC)}")
        self.command("prepare --dir pods --rangers 2 --json")

    def test_the_files_of_anvil(self):
        line = f"{ANVIL} --mnemonic '{PRIVATE_MNEMONIC}' --fork-url {self.provider().url} --fork-header {FORK_HEADER}"
        anvil = self.background(f"{line} --state state.json --config-out {self.temporary}/config.json")
        self.call("anvil", anvil.listening(), "anvil_nodeInfo")
        self.search_files()
        self.assertIn(anvil.finish(signal.SIGTERM).code, (0, 143))


class Placeholders(Values):
    """For commands that fail before they need these."""

    transaction = fault = "0x" + "ab" * 32
    coin, plasma_coin, provider = STRANGER, "0xab", "http://127.0.0.1:1"
    url = child_url = frozen_url = "{url}"
    manifest, new_genesis = "", ".testnet/genesis.json"


class Errors(Secrets):
    def lines_with_urls(self):
        """A line for each option of each command that takes a URL, which goes in the place of {url}."""
        values, lines = Placeholders(self), {}
        for step in {step.command: step for step in reversed(tours.ALL_STEPS)}.values():
            options = [name for name, value in commands().get(step.command, {}).items() if value == "url"]
            line = step.line.format_map(values) if options else ""
            if step.command in ("up", "anvil", "chaos"):
                line = {"up": f"up --dir other {CHILD}", "anvil": ANVIL, "chaos": "chaos"}[step.command] + " --retries 0"
            if step.command == "follow":
                line += " --timeout 100ms"
            for option in options:
                variant = line if f"--{option} " in line else f"{line} --{option} {{url}}"
                lines[variant + (" -- true" if step.command == "chaos" else "")] = step
        self.assertGreater(len(lines), 60)
        return lines

    def try_everywhere(self, url, **options):
        for line, step in self.lines_with_urls().items():
            line = line.replace("{url}", shlex.quote(url))
            self.attempt(line, **options) if step.until is None else self.run_until(line, step.until, **options)

    def test_nothing_listens_at_the_url(self):
        self.command(f"prepare {self.manifest()}")
        self.try_everywhere(marked_url(free_port()))

    def test_the_server_repeats_the_credentials(self):
        self.command(f"prepare {self.manifest()}")
        provider = self.enterContext(contextlib.closing(Provider(None)))
        provider.failure = "error"
        self.try_everywhere(provider.url)

    def test_malformed_urls(self):
        self.require_isolation()
        self.command(f"prepare {self.manifest()}")
        self.try_everywhere(marked_url("port"), prefix=ISOLATED)
        url = marked_url(1)
        for text in (url.replace("http", "ftp"), url.replace("://", "//"), url.removeprefix("http://"), url + " x", url + "@x", url + "%zz#"):
            for line in ("status --rpc-url", f"up --dir other {CHILD} --parent", f"{ANVIL} --retries 0 --fork-url", "gateway status --url"):
                self.attempt(f"{line} {shlex.quote(text)}", prefix=ISOLATED)
            self.attempt("status", prefix=ISOLATED, FIRETOWER_RPC_URL=text)

    def test_usage_errors(self):
        self.require_isolation()
        url = marked_url(1)
        for line in (f"up --fork-uri {url}", f"up --fork-uri={url}", f"up {url}", f"status --url {url}", f"status {url}", url,
                     f"anvil --provider {url}", f"{ANVIL} {url}", f"follow --genesis none --hook {url} {url}", f"up --validators {url}",
                     f"chaos --up '--fork-uri {url}' -- true", f"up --fork-url {url} --fork-header {HEADER}",
                     f"gateway run --upstream {url} --header {HEADER}", f"follow {url} --genesis none --header {HEADER}",
                     f"up --mnemonic '{PRIVATE_MNEMONIC} zoo'", f"up --mnemonic {PRIVATE_MNEMONIC}", f"anvil -m '{PRIVATE_MNEMONIC}s'",
                     f"up --mnemonics '{PRIVATE_MNEMONIC}'"):
            self.run_until(line, "Listening on", prefix=ISOLATED)

    def test_malformed_files(self):
        self.require_isolation()
        url = marked_url(1)
        settings = [
            {"rpcToken": f"{TOKEN}!"}, {"rpcToken": [TOKEN]}, {"rpctoken": TOKEN}, {"mnemonic": f"{PRIVATE_MNEMONIC} zoo"},
            {"mnemonic": [PRIVATE_MNEMONIC]}, {"fork": marked_url("port")}, {"fork": [url]}, {"fork": {"uri": url}},
            {"fork": {"url": url, "headers": [HEADER]}}, {"fork": {"url": url, "headers": f"X-Key: {HEADER}"}},
            {"fork": {"url": url, "fallbackUrls": [marked_url("port")]}}, {"fork": {"url": url, "fallbackUrls": url}},
            {"parentNode": marked_url("port")}, {"parentNode": url}, {"parent": url}]
        texts = [f'{{"rpcToken": "{TOKEN}" "a"}}', f'{{"rpcToken": {TOKEN}}}', f'{{"fork": "{url}', f'{{"rpcToken": "{TOKEN}", "rpcToken": "{TOKEN}"}}']
        for number, text in enumerate([*map(json.dumps, settings), *texts]):
            (path := self.outside / f"broken{number}.json").write_text(text)
            self.attempt(f"prepare --dir broken{number} --manifest {path}", prefix=ISOLATED)
        self.command(f"prepare {self.manifest()}")
        configuration = json.loads((self.folder / "cn1/config.json").read_text())
        key = self.key_file().read_text()
        for name, value in {"rpcToken": f"{TOKEN}!", "account": f"{key}0", "relayKey": key[2:] + "x", "parentNode": marked_url("port"),
                            "developmentAccounts": {"mnemonic": f"{PRIVATE_MNEMONIC} zoo"}}.items():
            (path := self.outside / f"{name}.json").write_text(json.dumps(configuration | {name: value}))
            self.command(f"run --config {path}", 1, prefix=ISOLATED)
        path.write_text(f"{key} x")
        for argument in (path, key):
            self.attempt(f"task market --rpc-url 1 --key {argument}", prefix=ISOLATED)

    def test_a_wrong_token(self):
        self.private_network()
        url, self.environment["FIRETOWER_MNEMONIC"] = self.owner.url, PRIVATE_MNEMONIC
        for line in ("status", "mine", f"fund {STRANGER} 1", "stop rn1", "inject double-commit", "rollback 0"):
            self.attempt(f"{line} --rpc-url {with_password(url, WRONG_TOKEN)}")
            self.attempt(f"{line} --rpc-url {url} --json", FIRETOWER_RPC_TOKEN=WRONG_TOKEN)
        self.attempt(f"mine --rpc-url {url}", FIRETOWER_RPC_TOKEN=f"{WRONG_TOKEN} !")
        self.assertIn("error", self.call("cn1", Client(url, WRONG_TOKEN), "evm_mine"))
        for settings in ({"rpcToken": WRONG_TOKEN, "mnemonic": PRIVATE_MNEMONIC}, {"rpcToken": TOKEN, "mnemonic": "zoo " * 11 + "wrong"}):
            self.attempt(f"up {self.manifest(accounts=4, **settings)}")

    def test_a_provider_that_fails(self):
        provider = self.fork()
        gateway = self.background(f"gateway run --port 0 --upstream {provider.url} --header {FORK_HEADER}")
        url = gateway.wait_for("gateway: ").split()[1].rstrip(",")
        for number, failure in enumerate(Provider.FAILURES, 1):
            provider.failure, account = failure, f"0x{number:02x}{'12' * 19}"
            for name, rpc in {"cn1": Client(self.owner.url), "the gateway": Client(url)}.items():
                self.assertIn("error", self.call(f"{name} ({failure})", rpc, "eth_getBalance", account, "latest"))
                self.call(f"{name} ({failure})", rpc, "eth_getBlockByNumber", "0x1", False)
                self.fetch(f"{name} ({failure})", rpc.url)
            for line in ("status", "status --json", f"gateway status --url {url}", f"gateway status --json --url {url}",
                         f"up --dir {failure} --base-port 0 --retries 0 --fork-url {provider.url} --fork-header {FORK_HEADER}",
                         f"follow {provider.url} --header {FORK_HEADER} --genesis .testnet/genesis.json --until 1 --listen none --timeout 100ms"):
                self.attempt(line)
        self.command("logs -n 1000")

    def test_follow_reports_a_finding_to_a_webhook_that_fails(self):
        self.private_network()
        self.command("inject hidden-mint --level S --wait 30s")
        provider, hook = (self.enterContext(contextlib.closing(Provider(self.owner))) for _ in range(2))
        hook.failure = "status"
        for name, url in {"refused": hook.url, "closed": marked_url(free_port())}.items():
            self.command(f"follow {provider.url} --header {FORK_HEADER} --genesis .testnet/genesis.json --dir {name} --listen none "
                         f"--until {self.owner.head('number')} --webhook {url} --run true", 1)
        self.assertTrue(hook.requests)
