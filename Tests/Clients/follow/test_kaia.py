"""Audits Klaytn and Kaia chains: generated ones, and recordings that are read in place beside the fixtures."""

import copy
import gzip
import json
import pathlib
import subprocess
import urllib.request

import rlp
from eth_utils import keccak

from support.fixtures import CASES, skip_unless_available
from support.kaia_audits import AGREES, DOUBT, AuditCase
from support.kaia_chains import ADDRESSES, Node, announcement, raw, seal, text, vote
from support.program import program_path

DATA = CASES / "kaia-origin/data"
VOTES, WEIGHTED = DATA / "networks/klaytn-votes", DATA / "networks/klaytn-weighted"
FEES = {"lowerboundbasefee": 999, "upperboundbasefee": 1201, "gastarget": 100, "maxblockgasusedforbasefee": 200, "basefeedenominator": 8}


class GeneratedTests(AuditCase):
    def test_a_wrong_state_root_passes_and_the_report_says_so(self):
        node = Node.new()
        node.namespace = "kaia"
        node.add(stateRoot=text(bytes(32)))["baseFeePerGas"] = "0x0"
        self.assertEqual(AGREES, self.follow(node))
        self.assertIn("state root", self.report)
        self.assertNotIn("everything agrees", self.report)

    def test_the_base_fee_moves_within_its_bounds_and_a_wrong_one_is_proven(self):
        node = Node.new(magmaCompatibleBlock=1, governance={"kip71": FEES})
        for fee, gas in [(1000, 900), (1124, 200), (1200, 100), (1200, 50), (1124, 0), (1000, 0), (1002, 0)]:
            node.add(gas=gas, baseFeePerGas=hex(fee))
        self.assertEqual((1, [(7, "rules", "baseFeePerGas", [0, 1, 2])]), self.follow(node))
        self.expect_proof()

    def test_a_corrected_genesis_withdraws_the_finding(self):
        node = Node.new(magmaCompatibleBlock=2, governance={"kip71": dict(FEES)})
        node.add()
        node.add(baseFeePerGas="0x0")
        self.assertEqual(1, self.follow(node)[0])
        node.genesis["config"]["governance"]["kip71"]["lowerboundbasefee"] = 0
        self.assertEqual(AGREES, self.follow(node, resumes=True))

    def test_another_genesis_keeps_a_true_finding_about_seals(self):
        node = Node.new()
        for committers in [[0, 1, 2], [0, 1], [0, 1, 2]]:
            node.add(committers)
        expected = (1, [(2, "seals", "quorum", [])])
        self.assertEqual(expected, self.follow(node))
        digest = self.findings[0]["rulesDigest"]
        node.genesis["config"]["magmaCompatibleBlock"] = 1000
        self.assertEqual(expected, self.follow(node, resumes=True))
        self.assertNotEqual(digest, self.findings[0]["rulesDigest"])

    def test_a_parameter_of_the_contract_is_a_doubt_or_taken_from_the_node(self):
        node = Node.new(magmaCompatibleBlock=1, koreCompatibleBlock=1, governance={"kip71": FEES, "govParamContract": ADDRESSES[6]})
        node.add(baseFeePerGas=hex(500))
        self.assertEqual(DOUBT, self.follow(node))
        node.answers["klay_getParams"] = {"kip71.lowerboundbasefee": 500}
        self.assertEqual(AGREES, self.follow(node))

    def test_a_node_cannot_lower_the_quorum_without_the_sealed_list(self):
        for listed, committee, expected in [(2, 2, AGREES), (4, 2, DOUBT), (2, 4, DOUBT)]:
            node = Node.new(policy=2, istanbulCompatibleBlock=0)
            node.add([0], listed=range(listed))
            node.answers["klay_getCommittee"] = ADDRESSES[:committee]
            self.assertEqual(expected, self.follow(node))

    def test_a_pruned_committee_leaves_its_blocks_unverified_and_later_ones_checked(self):
        pruned = Node.new(policy=2, istanbulCompatibleBlock=0)
        for _ in range(2):
            pruned.add([0], listed=range(2))
        pruned.add()
        archive = copy.deepcopy(pruned)
        archive.answers["klay_getCommittee"] = ADDRESSES[:2]
        self.expect_in_both_orders(AGREES, archive, pruned)
        self.assertEqual(DOUBT, self.follow(pruned))
        self.assertIn("2 blocks from 1 to 2", self.report)
        pruned.add()
        self.assertEqual(DOUBT, self.follow(pruned, resumes=True))
        self.assertEqual(2, self.run_program("status", "--check", "--dir", self.audit).returncode)
        pruned.add(blockScore="0x2")
        self.assertEqual((1, [(5, "rules", "blockScore", [0, 1, 2])]), self.follow(pruned, resumes=True))

    def test_a_base_fee_that_only_the_state_explains_hides_no_later_finding(self):
        node = Node.new(magmaCompatibleBlock=1, koreCompatibleBlock=1, governance={"kip71": FEES, "govParamContract": ADDRESSES[6]})
        node.add(baseFeePerGas=hex(500))
        node.add(baseFeePerGas=hex(500), timestamp="0x1")
        self.assertEqual((1, [(2, "rules", "timestamp", [0, 1, 2])]), self.follow(node))

    def test_deeply_nested_data_of_a_sender_changes_no_verdict(self):
        node = Node.new()
        transaction = node.add(gas=21000)["transactions"][0]
        transaction["inputJSON"] = json.loads("[" * 300 + '"]"' + "]" * 300)
        node.add()
        self.assertEqual(AGREES, self.follow(node))
        transaction["value"] = "0x6"
        self.assertEqual((1, [(1, "answer", "transactionsRoot", [])]), self.follow(node))

    def test_a_response_without_a_result_is_retried(self):
        node = Node.new()
        node.add(gas=21000)
        honest, seen = node.answer, set()

        def answer(call):
            is_new = call["method"] not in seen
            seen.add(call["method"])
            return {"message": "try later"} if is_new else honest(call)

        node.answer = answer
        self.assertEqual(AGREES, self.follow(node))

    def test_an_audit_from_the_latest_block_resumes_where_it_started(self):
        node = Node.new()
        node.answers["klay_getCouncil"] = ADDRESSES[:4]
        node.add(blockScore="0x2")
        node.add()
        self.assertEqual(DOUBT, self.follow(node, until=3, options=["--from", "latest", "--timeout", "1s"]))
        node.add()
        node.add()
        self.assertEqual(AGREES, self.follow(node, options=["--from", "latest"], resumes=True))
        self.assertIn("blocks 3 to 4", self.report)

    def test_a_set_code_transaction_does_not_excuse_an_altered_block(self):
        node = Node.new()
        node.add(transactions=[{"typeInt": 0x7804}])
        self.assertEqual((1, [(1, "answer", "transactionsRoot", [])]), self.follow(node))

    def test_an_announced_committee_size_applies_one_epoch_later(self):
        for config, first, expected in [({}, 9, AGREES), ({}, 8, DOUBT), ({"koreCompatibleBlock": 0}, 8, AGREES)]:
            node = Node.new(**config)
            for height in range(1, 12):
                node.add([0] if height >= first else [0, 1, 2], **(announcement({"istanbul.committeesize": 3}) if height == 4 else {}))
            self.assertEqual(AGREES, self.follow(node, until=5))
            self.assertEqual(expected, self.follow(node, resumes=True))
        node.answers["klay_getCouncil"] = ADDRESSES[:4]
        self.assertEqual(AGREES, self.follow(node, options=["--from", 5]))

    def test_who_can_change_the_council(self):
        for mode, voters, expected in [
            ("single", [0], AGREES), ("none", [1], AGREES), ("ballot", [0, 1, 2], AGREES), ("ballot", [0, 1, 1], DOUBT),
            ("ballot", [0, 1, 1, 2], DOUBT), ("single", [1], DOUBT),
        ]:
            node = Node.new(mode)
            for voter in voters:
                node.add(**vote(voter, "add", 4, 5))
            node.add([0, 4, 5])
            self.assertEqual(expected, self.follow(node), (mode, voters))
        # Kaia 2 counts the last vote.
        node.answers["klay_getCouncil"] = ADDRESSES[:6]
        self.assertEqual(AGREES, self.follow(node))

    def test_invalid_seals_blame_no_validator(self):
        node = Node.new()
        for committers in [[0, 1], [0, 1, 1], [0, 1, 2, 4], [], [0, 1, 2]]:
            node.add(committers)
        rules = enumerate(["quorum", "seal", "seal", "quorum"], 1)
        self.assertEqual((1, [(height, "seals", rule, []) for height, rule in rules]), self.follow(node))

    def test_an_invented_block_cannot_vote_its_own_council_in(self):
        liar, honest = Node.new(), Node.new()
        liar.add([0], **vote(0, "add", 4, 5))
        liar.add([0, 4, 5])
        honest.add()
        honest.add()
        self.assertEqual((1, [(1, "seals", "quorum", []), (1, "history", "history", [])]), self.follow(liar, honest))
        self.assertEqual(honest.blocks[1]["hash"], self.findings[1]["expected"])

    def test_sealed_headers_that_break_a_rule(self):
        reveal = bytes(range(96))
        for rule, value in [("blockScore", "0x2"), ("timestamp", "0x1"), ("mixHash", text(keccak(reveal))), ("gasUsed", "0x1")]:
            node = Node.new(magmaCompatibleBlock=1, randaoCompatibleBlock=1, governance={"kip71": FEES})
            common = {"baseFeePerGas": hex(1000), "randomReveal": text(reveal)}
            node.add(**common, mixHash=text(keccak(reveal)))
            node.add(**{**common, "mixHash": text(bytes(32)), rule: value})
            self.assertEqual((1, [(2, "rules", rule, [] if rule == "gasUsed" else [0, 1, 2])]), self.follow(node))
            if rule != "gasUsed":
                self.expect_proof()

    def test_a_conflict_is_proven_and_altered_evidence_is_refused(self):
        first = Node.new()
        first.answers["klay_getCouncil"] = ADDRESSES[:4]
        first.add()
        second = copy.deepcopy(first)
        first.add()
        second.add([1, 2, 3], proposer=1)
        for options in [[], ["--from", 1]]:
            self.assertEqual((1, [(2, "history", "conflict", [1, 2])]), self.follow(first, second, options=options))
            self.expect_proof(proves_council=not options)
            path = pathlib.Path(self.findings[0]["bundle"])
            bundle = rlp.decode(path.read_bytes())
            ours, rival = bundle[3]
            for accused in [[], [ours, ours], [ours, [rival[0], bytes(20), *rival[2:]]]]:
                path.write_bytes(rlp.encode([*bundle[:3], accused, 0]))
                self.assertEqual(1, self.verify().returncode)

    def test_the_receipts_of_a_second_node_are_compared(self):
        honest = Node.new()
        block = honest.add(gas=21000)
        liar = copy.deepcopy(honest)
        liar.answers["klay_getTransactionReceipt", block["transactionsRoot"]]["gasUsed"] = "0x1"
        self.expect_in_both_orders((1, [(1, "answer", "receiptsRoot", [])]), honest, liar)

    def test_fields_that_no_root_covers_are_checked(self):
        node, expected = Node.new(), []
        shared = {"type": "TxTypeCancel", "senderTxHash": text(bytes(32)), "blockHash": None, "blockNumber": -1, "transactionIndex": "0x1"}
        for part, changes in {
            "transaction": shared,
            "receipt": {**shared, "gasPrice": "0x2", "typeInt": 9, "signatures": [], "contractAddress": ADDRESSES[0], "to": None},
            "log": {"removed": True, "logIndex": "0x1", "transactionHash": None, "blockHash": text(bytes(32))},
        }.items():
            for key, value in changes.items():
                root = keccak(rlp.encode([1, 1, bytes(256), [[bytes(20), [], b""]]]))
                transaction = node.add(gas=1, receiptsRoot=text(root))["transactions"][0]
                transaction.update(type="TxTypeValueTransfer", senderTxHash=transaction["hash"])
                receipt = node.answers["klay_getTransactionReceipt", transaction["hash"]]
                receipt["logs"] = [{"address": text(bytes(20)), "data": "0x"}]
                {"transaction": transaction, "receipt": receipt, "log": receipt["logs"][0]}[part][key] = value
                expected.append(key)
        self.follow(node)
        for key, finding in zip(expected, self.findings, strict=True):
            self.assertEqual("answer", finding["kind"])
            self.assertIn(f"{key}:", finding["found"])

    def test_an_altered_header_is_blamed_on_the_node(self):
        node = Node.new()
        node.add()["blockScore"] = "0x2"
        self.assertEqual((1, [(1, "answer", "block", [])]), self.follow(node, options=["--timeout", "2s"]))

    def test_missing_receipts_are_no_success(self):
        node = Node.new()
        node.add(gas=21000)
        node.answers.clear()
        self.assertEqual(DOUBT, self.follow(node, options=["--timeout", "1s"]))

    def test_unknown_rules_end_the_audit(self):
        for config, fields in [
            ({}, {"future": "0x01"}), ({}, {"baseFeePerGas": "0x2"}),
            ({}, {"transactions": [{"typeInt": 0x7805}]}), ({"atlantisCompatibleBlock": 2}, {}),
        ]:
            node = Node.new(**config)
            node.add()
            node.add(**fields)
            self.assertEqual(DOUBT, self.follow(node, until=0))
            self.assertIn("could not verify block 2", self.report)

    def test_the_start_must_be_that_of_the_genesis_or_the_option(self):
        node = Node.new()
        node.add()
        self.assertEqual(DOUBT, self.follow(node, options=["--from", f"0:{text(bytes(32))}"]))
        node.answers["klay_chainID"] = "0x8"
        self.assertEqual(DOUBT, self.follow(node))
        node.answers.clear()
        seal(node.blocks[0], [], listed=[4])
        self.assertEqual(DOUBT, self.follow(node))

    def test_a_running_audit_serves_its_progress_but_no_state(self):
        node = Node.new()
        node.add()
        self.assertEqual(AGREES, self.follow(node))
        words = ["follow", self.enterContext(node.serving()), "--genesis", self.genesis, "--dir", self.audit, "--listen", "127.0.0.1:0"]
        process = self.enterContext(subprocess.Popen([program_path(), *words], stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        url = next(line for line in process.stderr if "serving JSON-RPC" in line).split()[-1]

        def call(method, *params):
            body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
            with urllib.request.urlopen(urllib.request.Request(url, body, {"content-type": "application/json"})) as response:
                return json.load(response)

        self.assertEqual(1, json.loads(self.run_program("status", "--dir", self.audit, "--json").stdout)["checked"])
        self.assertEqual([], call("ranger_findings")["result"])
        self.assertIn("error", call("eth_getBalance", ADDRESSES[0], "latest"))
        self.assertIn("error", call("eth_getLogs", {}))
        with urllib.request.urlopen(f"{url}/metrics") as response:
            self.assertIn(b"firetower_validated_height 1", response.read())
        self.assertEqual(0, self.run_program("status", "--check", "--dir", self.audit).returncode)
        process.kill()
        process.wait()
        self.assertEqual(2, self.run_program("status", "--check", "--dir", self.audit).returncode)
        self.assertEqual(AGREES, self.follow(node, resumes=True))
        self.assertEqual(0, self.run_program("status", "--check", "--dir", self.audit).returncode)


class TwoNodeTests(AuditCase):
    def setUp(self):
        super().setUp()
        self.honest = Node.new()
        self.honest.answers.update(klay_getCouncil=ADDRESSES[:4], klay_getParams={"istanbul.committeesize": 22})
        self.pin = ["--from", f"1:{self.honest.add()['hash']}"]
        self.other = copy.deepcopy(self.honest)
        self.honest.add()
        self.honest.add([0, 1, 3])

    def expect(self, expected, **arguments):
        self.expect_in_both_orders(expected, self.honest, self.other, **arguments)

    def test_removed_seals_do_not_hide_a_conflict(self):
        self.other.add([1], proposer=1)
        self.other.add([1, 2, 3])
        # Validator 2 has sealed both histories, but at different heights.
        for until in [2, 3]:
            self.expect((1, [(2, "history", "conflict", [1, 3]), (2, "seals", "quorum", [])]), until=until)
            self.expect_proof(index=1)
        path = pathlib.Path(self.findings[1]["bundle"])
        bundle = rlp.decode(path.read_bytes())
        del bundle[3][1]
        path.write_bytes(rlp.encode(bundle))
        self.assertEqual(1, self.verify(1).returncode)

    def test_a_broken_rule_does_not_hide_a_conflict(self):
        self.other.add([1, 2, 3], timestamp="0x1")
        self.expect((1, [(2, "history", "conflict", [1, 2]), (2, "rules", "timestamp", [1, 2, 3])]), until=2)
        self.expect_proof(index=0)
        self.expect_proof(index=1)

    def test_a_conflict_of_one_block_below_the_head(self):
        self.other.add([1, 2, 3], proposer=1)
        self.other.blocks.append(self.honest.blocks[3])
        self.expect((1, [(2, "history", "conflict", [1, 2]), (3, "answer", "parentHash", [])]), options=["--timeout", "1s"])

    def test_the_seals_of_each_node_are_checked(self):
        self.other.add([])
        self.other.add([1, 2, 3])
        self.expect((1, [(2, "seals", "quorum", [])]))

    def test_a_false_council_cannot_frame_the_honest_node(self):
        for _ in range(2):
            self.other.add([4, 5, 6], proposer=5)
        for council, expected in [(ADDRESSES[4:], (1, [(2, "history", "history", [])])), (ADDRESSES, DOUBT)]:
            self.other.answers["klay_getCouncil"] = council
            self.expect(expected, options=self.pin)

    def test_a_false_council_of_an_earlier_run_cannot_either(self):
        self.other.answers["klay_getCouncil"] = ADDRESSES
        self.other.add([2, 3, 4, 5, 6], proposer=5)
        self.assertEqual(AGREES, self.follow(self.other, options=self.pin))
        self.assertEqual(DOUBT, self.follow(self.honest, options=self.pin, resumes=True))

    def test_a_false_committee_size_does_not_seal_another_block(self):
        self.other.add([1], proposer=1)
        for height, expected in [("0x2", (1, [(2, "history", "history", [])])), ("0x1", DOUBT)]:
            self.other.answers["klay_getParams", height] = {"istanbul.committeesize": 1}
            self.expect(expected, options=self.pin, until=2)

    def test_a_missing_answer_does_not_count_against_a_small_committee(self):
        honest, liar = (Node.new(policy=2, istanbulCompatibleBlock=0) for _ in range(2))
        for node in honest, liar:
            seal(node.blocks[0], [], listed=range(7))
            node.genesis["extraData"] = node.blocks[0]["extraData"]
        honest.add([0], listed=range(2))
        liar.add([4, 5, 6], proposer=4, listed=range(3, 7))
        liar.answers["klay_getCommittee"] = ADDRESSES[3:]
        self.expect_in_both_orders(DOUBT, honest, liar)
        self.assertEqual(AGREES, self.follow(liar))
        self.assertEqual(DOUBT, self.follow(honest, resumes=True))

    def test_values_that_do_not_fit_do_not_stop_the_audit(self):
        for answers in [{"klay_getCouncil": ADDRESSES[:2]}, {"klay_getParams": {"governance.deriveshaimpl": 0}}]:
            self.other = copy.deepcopy(self.honest)
            self.other.answers.update(answers)
            self.expect(AGREES, options=self.pin)

    def test_an_altered_starting_block_is_blamed_on_the_node(self):
        self.other.blocks[1]["stateRoot"] = text(bytes(32))
        self.expect((1, [(1, "answer", "block", [])]), options=self.pin, until=3)

    def test_an_incomplete_audit_names_the_cause(self):
        self.expect(DOUBT, options=["--compare", "all"], until=3)
        self.assertNotIn("agrees", self.report)
        self.assertEqual(DOUBT, self.follow(self.honest, options=self.pin, resumes=True))
        self.assertIn("--from", self.log)
        self.honest.genesis["config"]["deriveShaImpl"] = 0
        self.assertEqual(DOUBT, self.follow(self.honest))
        self.assertIn("1 or 2", self.report)


def recorded(folder):
    with gzip.open(folder / "rpc.jsonl.gz") as lines:
        calls = [call for call in map(json.loads, lines) if "result" in call]
    return Node(
        json.loads((folder / "genesis.json").read_bytes()),
        [call["result"] for call in calls if call["method"] == "klay_getBlockByNumber" and call["params"][1]],
        {(call["method"], (call["params"] or [None])[0]): call["result"] for call in calls})


@skip_unless_available(DATA)
class RecordedTests(AuditCase):
    def test_honest_networks_agree_from_the_genesis_and_from_a_trusted_block(self):
        for folder, count in [(VOTES, 26), (WEIGHTED, 26), (CASES.parent / "clients/networks/klaytn-a", 62)]:
            node = recorded(folder)
            self.assertEqual(AGREES, self.follow(node, node, options=["--compare", "all"]))
            self.assertIn(f"{count} transactions", self.report)
            start = ["--from", f"21:{node.blocks[21]['hash']}"]
            self.assertEqual(AGREES, self.follow(node, options=start, until=24))
            self.assertEqual(AGREES, self.follow(node, options=start, resumes=True))

    def test_each_alteration_is_blamed_on_the_node(self):
        for folder in [VOTES, WEIGHTED]:
            node = recorded(folder)
            first, second = [height for height, block in enumerate(node.blocks) if block["transactions"]][:2]
            altered = node.blocks[first]["transactions"][0]
            altered["gas"] = "0x1"
            node.answers["klay_getBlockReceipts", node.blocks[second]["hash"]][0].update(status="0x0", txError="0x9")
            seal(node.blocks[17], [0, 1])
            seal(node.blocks[25], [3])
            self.assertEqual((1, [
                (first, "answer", "transactionsRoot", []), (second, "answer", "receiptsRoot", []), (17, "seals", "quorum", []),
                (25, "seals", "seal", [])]), self.follow(node))
            self.assertEqual(altered["hash"], self.findings[0]["transaction"])
            self.assertEqual(DOUBT, self.follow(node, options=["--from", 16]))

    def test_a_repeated_transaction_is_found_although_the_binary_tree_has_the_same_root(self):
        node = recorded(WEIGHTED)
        # Such a block has an odd number of pairs.
        block = next(block for block in node.blocks if len(block["transactions"]) in range(6, 99, 4))
        for items in [block["transactions"], node.answers["klay_getBlockReceipts", block["hash"]]]:
            items.extend([{**item, "transactionIndex": hex(index)} for index, item in enumerate(items[-2:], len(items))])
        self.assertEqual((1, [(int(block["number"], 16), "answer", "transactionsRoot", [])]), self.follow(node))

    def test_another_history_blames_the_council_only_if_it_is_sealed(self):
        honest, other = recorded(VOTES), recorded(VOTES)
        seal(honest.blocks[40], [0, 1, 2])
        del other.blocks[41:]
        other.blocks[40]["stateRoot"] = text(keccak(raw(other.blocks[40]["stateRoot"])))
        for committers, rule, guilty in [([1, 4, 5], "history", []), ([1, 2, 3], "conflict", [1, 2])]:
            seal(other.blocks[40], committers, proposer=1)
            seals = [] if guilty else [(40, "seals", "seal", [])]
            self.assertEqual((1, [*seals, (40, "history", rule, guilty)]), self.follow(honest, other))
        self.expect_proof()
        self.genesis = WEIGHTED / "genesis.json"
        self.assertEqual(1, self.verify().returncode)
