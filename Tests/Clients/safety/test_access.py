"""Tests which networks get a token and a private mnemonic, and that a client without them controls nothing."""

import functools
import json
import shutil

from eth_abi import decode, encode
from eth_account import Account
from eth_account.hdaccount import key_from_seed, seed_from_mnemonic
from eth_utils import keccak, to_checksum_address

from safety.workspace import (
    ANVIL,
    CHILD,
    ISOLATED,
    PRIVATE_MNEMONIC,
    PUBLIC_MNEMONIC,
    Workspace,
    client,
    mode,
    nodes,
    variables,
)
from support.access import TOKEN
from support.client import Client, mined, wait_until
from support.constants import DEV0, GWEI, KLAY, STRANGER

COUNCIL, UNAUTHORIZED, UNKNOWN_METHOD = f"0x{0x400:040x}", 4100, -32601
FIRST_VOTER, SHARD_OPERATOR, GAS_LIMIT = 1000, 2002, 90_000_000
EXPOSED = {"hosts": {"hosts": {"cn1": "192.0.2.1", "rn1": "192.0.2.2"}}, "rpcHost": {"rpcHost": "0.0.0.0"}}


@functools.cache
def account(mnemonic, index):
    return Account.from_key(key_from_seed(seed_from_mnemonic(mnemonic, ""), f"m/44'/60'/0'/0/{index}"))


def calldata(signature, *arguments):
    types = signature[signature.index("(") + 1:-1].split(",") if arguments else []
    return "0x" + (keccak(text=signature)[:4] + encode(types, arguments)).hex()


def succeeds(rpc, sender, to, data="0x", value=0):
    """Sends a signed transaction, and returns whether it was accepted and has not reverted."""
    fields = {"to": to_checksum_address(to), "data": data, "value": value, "gas": 1_000_000, "chainId": int(rpc("eth_chainId"), 16),
              "nonce": int(rpc("eth_getTransactionCount", sender.address, "pending"), 16),
              "gasPrice": 10 * GWEI if int(rpc("eth_gasPrice"), 16) else 0}
    answer = rpc.answer("eth_sendRawTransaction", sender.sign_transaction(fields).raw_transaction.to_0x_hex())
    return "result" in answer and mined(rpc, answer["result"])["status"] == "0x1"


def balance(rpc, address):
    return int(rpc("eth_getBalance", address, "latest"), 16)


def governance(rpc):
    """The size of the council, the gas limit that votes have set, and the number of open motions."""
    def view(result, *call):
        return decode([result], bytes.fromhex(rpc("eth_call", {"to": COUNCIL, "data": calldata(*call)}, "latest")[2:]))[0]

    limits = view("uint256[]", "parameter(string,uint64)", "block.gaslimit", 2**40)
    return view("uint64", "count()"), limits, view("uint64", "motionCount()")


def votes(folder):
    key = bytes.fromhex(client(folder, "rn1")("council_publicKey")[2:])[-64:]
    return [calldata("voteToSet(string,uint256[],uint64,bool)", "block.gaslimit", [GAS_LIMIT], 0, True),
            calldata("voteToAdd(bytes32,bytes32,address,bool)", key[:32], key[32:], STRANGER, True)]


def configurations(folder):
    """Those of the nodes of all chains."""
    records = [path for path in folder.rglob("network.json") if "snapshots" not in path.relative_to(folder).parts]
    return [json.loads((record.parent / name / "config.json").read_text()) for record in records for name in nodes(record.parent)]


class Access(Workspace):
    def secrets(self, folder=None):
        """The token and the mnemonic, on which .env and all nodes must agree."""
        found, settings = variables(folder or self.folder), configurations(folder or self.folder)
        token, mnemonic = found.get("FIRETOWER_RPC_TOKEN"), found.get("FIRETOWER_MNEMONIC", PUBLIC_MNEMONIC)
        self.assertEqual({node.get("rpcToken") for node in settings}, {token})
        self.assertEqual({node["developmentAccounts"]["mnemonic"] for node in settings}, {mnemonic})
        return token, mnemonic

    def expect_private(self, folder=None):
        token, mnemonic = self.secrets(folder)
        self.assertRegex(token or "", r"^[\w-]{16,256}$")
        self.assertNotEqual(mnemonic, PUBLIC_MNEMONIC)
        return token, mnemonic


class Strangers(Access):
    """A stranger has the public mnemonic, and no token."""

    def expect_no_control(self, folder, mnemonic, voters):
        rpc, owner = client(folder), account(mnemonic, 0)
        strangers = [account(PUBLIC_MNEMONIC, index) for index in (0, SHARD_OPERATOR, *range(FIRST_VOTER, FIRST_VOTER + voters))]
        before = governance(rpc)
        self.assertEqual([balance(rpc, stranger.address) for stranger in strangers], [0] * len(strangers))
        self.assertFalse(succeeds(rpc, strangers[0], STRANGER, value=KLAY))
        # Child chains and shards have no cheat codes.
        self.assertEqual(rpc.error_code("anvil_setBalance", STRANGER, "0x1"), UNAUTHORIZED if folder == self.folder else UNKNOWN_METHOD)
        for method, *parameters in (("governance_vote", "block.gaslimit", GAS_LIMIT),
                                    ("eth_sendTransaction", {"from": owner.address, "to": STRANGER, "value": "0x1"})):
            self.assertEqual(rpc.error_code(method, *parameters), UNAUTHORIZED, method)
        for stranger in strangers[2:]:
            # The votes must not fail merely because they cannot pay for gas.
            if int(rpc("eth_gasPrice"), 16):
                self.assertTrue(succeeds(rpc, owner, stranger.address, value=KLAY))
            self.assertEqual([succeeds(rpc, stranger, COUNCIL, vote) for vote in votes(folder)], [False, False])
        self.assertEqual((governance(rpc), balance(rpc, STRANGER)), (before, 0))

    def expect_control(self, folder, mnemonic):
        rpc, owner, voter = client(folder), account(mnemonic, 0), account(mnemonic, FIRST_VOTER)
        wait_until("the owner's funds, which a child chain gets by a deposit", lambda: balance(rpc, owner.address))
        self.assertTrue(succeeds(rpc, owner, voter.address, value=KLAY))
        self.assertTrue(succeeds(rpc, owner, STRANGER, value=1))
        self.assertEqual([succeeds(rpc, voter, COUNCIL, vote) for vote in votes(folder)], [True, True])
        self.assertEqual((governance(rpc), balance(rpc, STRANGER)), ((2, (GAS_LIMIT,), 0), 1))

    def test_the_root_chain(self):
        self.up(rpcToken=TOKEN)
        token, mnemonic = self.expect_private()
        self.expect_no_control(self.folder, mnemonic, 1)
        self.expect_control(self.folder, mnemonic)
        self.assertIn("result", client(self.folder, token=token).answer("anvil_setBalance", STRANGER, "0x2"))

    def test_a_child_chain(self):
        self.up(rpcToken=TOKEN, automine=None, blockTime="100ms")
        # The child's mnemonic must not depend on whether the public accounts have funds on the parent.
        self.command(f"fund {DEV0} 5000")
        self.command(f"up --child shop {CHILD}")
        (_, mnemonic), child = self.expect_private(), self.folder / "children/shop"
        self.expect_no_control(child, mnemonic, 1)
        self.expect_control(child, mnemonic)

    def test_shards(self):
        self.up(rpcToken=True, shards=2, automine=None, blockTime="1s")
        token, mnemonic = self.expect_private()
        self.expect_no_control(self.folder / "children/shard1", mnemonic, 4)
        router = Client(self.json("shards status")["url"])
        self.assertFalse(succeeds(router, account(PUBLIC_MNEMONIC, 0), STRANGER, value=KLAY))
        self.assertEqual(balance(client(self.folder), account(PUBLIC_MNEMONIC, SHARD_OPERATOR).address), 0)
        payment = {"from": account(mnemonic, 0).address, "to": STRANGER, "value": "0x1"}
        self.assertEqual(router.error_code("eth_sendTransaction", payment), UNAUTHORIZED)
        mined(router, Client(router.url, token)("eth_sendTransaction", payment))
        wait_until("the owner's payment has arrived", lambda: balance(router, STRANGER) == 1)


class Rules(Access):
    """These networks would listen beyond loopback, so their commands run in a network namespace."""

    def setUp(self):
        super().setUp()
        self.require_isolation()

    def prepare(self, name, options="", code=0, **settings):
        self.command(f"prepare --dir {name} {options} {self.manifest(**settings)}", code, prefix=ISOLATED)
        return self.project / name

    def test_an_exposed_network_gets_random_secrets(self):
        folders = [self.prepare(name, **settings) for name, settings in (EXPOSED | {"asked": {"rpcToken": True}}).items()]
        folders += [self.prepare("pods", "--kubernetes pods.yaml"), self.prepare("sharded", shards=2, rpcToken=True, automine=None)]
        self.command(f"up --dir started {self.manifest(rpcHost='0.0.0.0')}", prefix=ISOLATED)
        secrets = [secret for folder in [*folders, self.project / "started"] for secret in self.expect_private(folder)]
        self.assertEqual(len(set(secrets)), len(secrets))

    def test_other_networks_stay_open(self):
        folders = [self.prepare("plain"), self.prepare("loopback", rpcHost="127.0.0.1"), self.prepare("containers", "--containers"),
                   self.prepare("compose", "--compose compose.yaml"), self.prepare("pods", "--kubernetes pods.yaml", rpcToken=False),
                   *(self.prepare(name, rpcToken=False, **settings) for name, settings in EXPOSED.items())]
        self.assertTrue(self.start(f"{ANVIL} --host 0.0.0.0", prefix=ISOLATED).wait_for("Listening on "))
        [anvil] = self.temporary.glob("firetower-*")
        for folder in [*folders, anvil]:
            self.assertEqual(self.secrets(folder), (None, PUBLIC_MNEMONIC), folder.name)

    def test_a_manifest_may_name_either_secret(self):
        for number, mnemonic in enumerate((PUBLIC_MNEMONIC, PRIVATE_MNEMONIC)):
            self.assertEqual(self.secrets(self.prepare(f"net{number}", rpcToken=TOKEN, mnemonic=mnemonic)), (TOKEN, mnemonic))

    def test_only_false_removes_a_token(self):
        for name, first in {"named": {"rpcToken": TOKEN}, "generated": {"rpcToken": True}, **EXPOSED}.items():
            with self.subTest(name):
                token, mnemonic = self.expect_private(self.prepare(name, **first))
                for later in (first, {"logLevel": "debug"}, {"rpcToken": True}):
                    self.assertEqual(self.secrets(self.prepare(name, **later)), (token, mnemonic), later)
                self.assertEqual(self.secrets(self.prepare(name, rpcToken=TOKEN * 2)), (TOKEN * 2, mnemonic))
                self.assertEqual(self.secrets(self.prepare(name, rpcToken=False)), (None, mnemonic))

    def test_a_chain_with_the_public_mnemonic_gets_a_token_only_if_the_manifest_names_that(self):
        folder = self.prepare("open")
        for settings in ({"rpcToken": TOKEN}, {"rpcToken": True}, *EXPOSED.values()):
            self.prepare("open", code=1, **settings)
            self.assertEqual(self.secrets(folder), (None, PUBLIC_MNEMONIC))
        self.prepare("open", rpcToken=TOKEN, mnemonic=PUBLIC_MNEMONIC)
        self.assertEqual(self.secrets(folder), (TOKEN, PUBLIC_MNEMONIC))


class Running(Access):
    def accepted(self, folder, *tokens):
        return [token for token in tokens if "result" in client(folder, token=token).answer("evm_mine")]

    def test_up_keeps_generated_secrets_and_never_prints_them(self):
        printed = self.up(rpcToken=True).text
        token, mnemonic = self.expect_private()
        self.command("down")
        printed += self.command(f"up --json {self.manifest(logLevel='debug')}").text + self.command("add ranger --json").text
        self.assertEqual((self.secrets(), self.accepted(self.folder, None, token)), ((token, mnemonic), [token]))
        key = account(mnemonic, 0).key.hex()
        self.assertEqual([secret for secret in (token, mnemonic, key) if secret in printed], [])
        self.assertEqual(variables(self.folder)["PRIVATE_KEY_0"], f"0x{key}")

    def test_up_prints_the_public_mnemonic(self):
        output = self.up().output
        self.assertEqual([secret in output for secret in (PUBLIC_MNEMONIC, account(PUBLIC_MNEMONIC, 0).key.hex())], [True, True])

    def test_a_snapshot_gets_a_new_token_elsewhere(self):
        self.up(rpcToken=TOKEN)
        _, mnemonic = self.expect_private()
        self.command("snapshot save one")
        self.assertEqual(mode(self.folder / "snapshots/one"), 0o700)
        copy, elsewhere = shutil.copytree(self.folder / "snapshots/one", self.outside / "one"), self.project / "elsewhere"
        self.command("snapshot restore one")
        self.assertEqual(self.accepted(self.folder, None, TOKEN), [TOKEN])
        self.command(f"snapshot restore {copy} --dir elsewhere --base-port 0")
        token, restored = self.expect_private(elsewhere)
        self.assertEqual((restored, self.accepted(elsewhere, None, TOKEN, token)), (mnemonic, [token]))

    def cheat_codes(self, folder):
        return [client(folder, name).error_code("anvil_setBalance", STRANGER, "0x1") is None for name in nodes(folder)]

    def test_development_alone_decides_about_cheat_codes(self):
        for number, (faults, development, served) in enumerate(
                [(None, None, True), (False, None, False), (False, True, True), (True, False, False)]):
            with self.subTest(allowFaultInjection=faults, development=development):
                self.up(f"--dir net{number}", allowFaultInjection=faults, development=development, automine=None, blockTime="200ms")
                self.assertEqual(self.cheat_codes(self.project / f"net{number}"), [served] * 2)
                self.kill_nodes()

    def test_one_node_can_refuse_cheat_codes(self):
        self.up()
        path = self.folder / "rn1/config.json"
        original = {key: value for key, value in json.loads(path.read_text()).items() if key != "development"}
        for changes, served in [({"development": False}, False), ({"allowFaultInjection": False}, False),
                                ({"allowFaultInjection": False, "development": True}, True)]:
            path.write_text(json.dumps(original | changes))
            self.command("restart rn1")
            self.assertEqual(self.cheat_codes(self.folder), [True, served], changes)
