"""An indexer that reads only finalized blocks, checks each against its header, and repeats what fails."""

import time
from collections import Counter

from requests import RequestException
from web3.contract import Contract
from web3.exceptions import BlockNotFound, Web3RPCError


class Indexer:
    def __init__(self, token: Contract, first_block: int) -> None:
        self.token = token
        self.block = first_block - 1
        self.balances: Counter[str] = Counter()

    def poll(self) -> None:
        try:
            final = self.token.w3.eth.get_block("finalized")["number"]
            while self.block < final and self.index(self.block + 1):
                self.block += 1
        except RequestException as error:
            # Nothing has changed, so the next poll continues at the same block.
            time.sleep(0 if error.response is None else int(error.response.headers.get("Retry-After", 0)))
        except (BlockNotFound, Web3RPCError):
            # This node is behind the one that has named the block.
            return

    def index(self, number: int) -> bool:
        eth, transfer = self.token.w3.eth, self.token.events.Transfer()
        header = eth.get_block(number)
        if not any(header["logsBloom"]):
            return True
        # A node answers a range that it lacks with an empty list, and a hash that it lacks with an error. If it has the
        # block but not yet its logs, the header gives it away.
        logs = eth.get_logs({"blockHash": header["hash"]})
        for log in logs:
            if log["address"] == self.token.address and log["topics"][0].to_0x_hex() == transfer.topic:
                event = transfer.process_log(log)
                self.balances[event["args"]["sender"]] -= event["args"]["value"]
                self.balances[event["args"]["receiver"]] += event["args"]["value"]
        return bool(logs)
