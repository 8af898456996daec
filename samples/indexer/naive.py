"""An indexer that believes whatever its provider says."""

from collections import Counter

from web3.contract import Contract
from web3.exceptions import Web3RPCError


class Indexer:
    def __init__(self, token: Contract, first_block: int) -> None:
        self.token = token
        self.block = first_block - 1
        self.balances: Counter[str] = Counter()

    def poll(self) -> None:
        head = self.token.w3.eth.block_number
        if head > self.block:
            try:
                events = self.token.events.Transfer().get_logs(from_block=self.block + 1, to_block=head)
            except Web3RPCError as error:
                if "beyond current head" not in str(error):
                    raise
                # The head has just gone back. The next poll asks again.
                return
            for event in events:
                self.balances[event["args"]["sender"]] -= event["args"]["value"]
                self.balances[event["args"]["receiver"]] += event["args"]["value"]
            self.block = head
