#!/usr/bin/env python3
"""Books hotel rooms across two shards, with plain web3.py against the router.

    firetower up --shards 4
    python book.py http://127.0.0.1:8544
"""

import sys
from pathlib import Path
from typing import Any

from vyper import compile_code
from web3 import HTTPProvider, Web3
from web3.logs import DISCARD


def shard_of(web3: Any, account: str) -> int:
    return int(web3.provider.make_request("shard_locate", [account])["result"]["shard"])


def deploy(web3: Any, name: str, creator: str, *arguments: object) -> Any:
    source = Path(__file__).with_name(f"{name}.vy").read_text(encoding="utf-8")
    code = compile_code(source, output_formats=["abi", "bytecode"])
    sent = web3.eth.contract(**code).constructor(*arguments).transact({"from": creator})
    contract = web3.eth.contract(web3.eth.wait_for_transaction_receipt(sent)["contractAddress"], abi=code["abi"])
    print(f"the {name.lower()} is on shard {shard_of(web3, contract.address)}")
    return contract


def main(url: str) -> None:
    web3 = Web3(HTTPProvider(url))
    accounts = list(web3.eth.accounts)
    hotelier = accounts[0]
    # A contract lives with its creator.
    agent = next(account for account in accounts if shard_of(web3, account) != shard_of(web3, hotelier))
    hotel = deploy(web3, "Hotel", hotelier, 1)
    agency = deploy(web3, "Agency", agent, hotel.address)
    for customer in accounts[1:][-2:]:
        before = web3.eth.get_balance(customer)
        # The receipt comes when the call, its answer and any refund have all arrived, and it has the logs of both shards.
        sent = agency.functions.book().transact({"from": customer, "value": Web3.to_wei(1, "ether")})
        receipt = web3.eth.wait_for_transaction_receipt(sent)
        paid = Web3.from_wei(before - web3.eth.get_balance(customer), "ether")
        for event in agency.events.Booked().process_receipt(receipt, DISCARD):
            print(f"{customer} has room {event.args.room}, and has paid {paid} KLAY")
        for event in agency.events.Declined().process_receipt(receipt, DISCARD):
            (reason,) = web3.codec.decode(["string"], event.args.reason[4:])
            print(f"{customer} has paid {paid} KLAY: {reason}")


if __name__ == "__main__":
    main(sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:8544")
