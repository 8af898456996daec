"""Tests state files that leave out old empty blocks."""

import json

from drop_in.state_files import WithFile, block, dump, history, send
from support.anvil import ONE_NODE, start_anvil

KEEPER = ("--transaction-block-keeper", "1")
LOGGER = "0x60006000a000"


def heights(state):
    return [int(one["header"]["number"], 16) for one in state["blocks"]]


def age(rpc):
    """Puts all blocks outside the latest 256 with a derived run. Returns the height of its first, sealed block."""
    first = rpc.head("number") + 1
    rpc("anvil_mine", 1_000)
    return first


class PrunedFiles(WithFile):
    def test_only_old_empty_blocks_are_left_out(self):
        rpc = self.start(*KEEPER)
        snapshot = rpc("evm_snapshot")
        rpc("anvil_mine", 7)
        # These become replaced blocks of the file. The dump also makes the node remember them as empty.
        replaced = dump(rpc)["blocks"][1:]
        rpc("evm_revert", snapshot)
        for _ in range(2):
            send(rpc, data=LOGGER)
            rpc("anvil_mine", 3)
        first = age(rpc)
        expected, head, state = history(rpc, [0, 1, 5]), block(rpc), self.stop()
        self.assertEqual([height for height in heights(state) if height < first], [0, 1, 5])
        self.file.write_text(json.dumps(state | {"blocks": state["blocks"] + replaced}))

        rpc = self.start("--prune-history")
        self.expect_continuation(rpc, head)
        first = age(rpc)
        head, later = block(rpc), self.stop()
        self.assertEqual(later["blocks"][:7], replaced)
        self.assertEqual([height for height in heights(later)[7:] if height < first], [0, 1, 5])

        rpc = self.start()
        self.assertEqual(history(rpc, [0, 1, 5]), expected)
        early = [block(rpc, height) for height in range(10)]
        self.assertEqual([one["parentHash"] for one in early[1:]], [one["hash"] for one in early[:-1]])
        self.expect_continuation(rpc, head)
        self.expect_block_hash(rpc, int(head["number"], 16) - 250)

    def test_a_fork_returns_to_its_pinned_block(self):
        _, origin, _ = start_anvil(self.addCleanup, *ONE_NODE)
        origin("evm_mine")
        rpc = self.start("--fork-url", origin.url, *KEEPER)
        rpc("anvil_mine", 3)
        receipt, first = send(rpc, data=LOGGER), age(rpc)
        self.assertEqual([height for height in heights(self.stop()) if height < first], [2, 5])
        origin("evm_mine")
        rpc = self.start("--fork-url", origin.url)
        self.assertEqual(rpc("anvil_metadata")["forkedNetwork"]["forkBlockNumber"], 1)
        self.assertEqual(rpc("eth_getTransactionReceipt", receipt["transactionHash"]), receipt)
