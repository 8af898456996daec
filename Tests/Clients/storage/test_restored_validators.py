"""A validator that is restored from a backup contradicts nothing that it has signed since, and a copied network starts."""

import shutil

import pytest

from support.client import block, mined, wait_until
from support.constants import DEV1
from support.network import Network


def back_up(network):
    network.run("down")
    backup = shutil.copytree(network.folder, network.directory / "backup")
    network.run("up")
    return backup


def replace(folder, backup):
    shutil.rmtree(folder)
    backup.rename(folder)


def overwrite(folder, backup):
    """Keeps the inodes, and restores the modification times."""
    shutil.copytree(backup, folder, dirs_exist_ok=True)


def pay(rpc, count=1):
    return [mined(rpc, rpc.pay()) for _ in range(count)][-1]


def is_silent(rpc):
    return rpc("council_status")["silentThrough"] is not None


@pytest.mark.parametrize("restore", [replace, overwrite])
def test_restored_proposer_does_not_propose_twice(restore):
    with Network(council=4, rangers=1) as network:
        ranger = network.clients[-1]
        backup = back_up(network)
        pay(ranger, 2)
        network.wait()
        name = network.names[ranger("council_proposer")["proposer"]["address"].lower()]
        witness, *absent = (other for other in ("cn1", "cn2", "cn3", "cn4") if other != name)
        for other in absent:
            network.run("stop", other)
        log = network.folder / witness / "data/votes.log"
        size = log.stat().st_size
        sent = [ranger.pay()]
        wait_until("the witness's vote", lambda: log.stat().st_size > size)

        # Nobody who has seen the proposal is running when the proposer returns.
        for other in (name, witness):
            network.run("stop", other)
        restore(network.folder / name, backup / name)
        sent.append(ranger.pay(DEV1))
        network.run("stop", "rn1")
        for other in (*absent, name, witness, "rn1"):
            network.run("start", other)
        for transaction in sent:
            mined(ranger, transaction)
        network.wait()
        assert network.faults() == []


@pytest.mark.parametrize("has_started", [True, False])
def test_restored_sole_validator_waits_for_the_blocks_of_a_killed_ranger(has_started):
    with Network(council=1, rangers=1) as network:
        validator, ranger = network.clients
        backup = back_up(network) / "cn1"
        if not has_started:
            shutil.rmtree(backup / "data")
            (backup / "data").mkdir()
            (backup / "data/never-voted").touch()
        last = pay(ranger, 12)
        network.run("kill", "rn1")
        network.run("stop", "cn1")
        replace(network.folder / "cn1", shutil.copytree(backup, network.directory / "restored"))
        network.run("start", "cn1")
        sent = validator.pay(DEV1)
        assert validator("eth_getTransactionReceipt", sent) is None

        network.run("start", "rn1")
        assert int(mined(validator, sent)["blockNumber"], 16) == int(last["blockNumber"], 16) + 1
        assert block(validator, last["blockNumber"])["hash"] == last["blockHash"]
        assert network.faults() == []


def test_restored_sole_validator_waits_for_a_paused_ranger():
    with Network(council=1, rangers=1) as network:
        validator, ranger = network.clients
        backup = back_up(network)
        last = pay(ranger, 2)
        network.run("pause", "rn1")
        network.run("stop", "cn1")
        overwrite(network.folder / "cn1", backup / "cn1")
        network.run("start", "cn1")
        wait_until("the blocks in the ranger's database", lambda: block(validator)["hash"] == last["blockHash"])
        assert is_silent(validator)

        network.run("resume", "rn1")
        wait_until("the end of the silence", lambda: not is_silent(validator))
        network.wait()
        assert block(validator)["hash"] == last["blockHash"]


def test_copied_network_seals_without_one_validator():
    with Network(council=4, rangers=1) as network:
        first = network.clients[0]
        height = int(pay(first)["blockNumber"], 16)
        network.run("down")
        replace(network.folder, shutil.copytree(network.folder, network.directory / "copy"))
        for name in ("cn1", "cn2", "cn3"):
            network.run("start", name)
        assert int(pay(first)["blockNumber"], 16) == height + 1

        # Its log is its own now, so it needs no answer from the paused validators.
        network.run("kill", "cn1")
        for name in ("cn2", "cn3"):
            network.run("pause", name)
        network.run("start", "cn1")
        assert not is_silent(first)


def test_data_that_was_moved_aside_and_back_is_not_trusted():
    with Network(council=1, rangers=1) as network:
        validator, ranger = network.clients
        data, aside = network.folder / "cn1/data", network.directory / "aside"
        pay(validator)
        network.run("stop", "cn1")
        shutil.copytree(data.rename(aside), data)
        network.run("start", "cn1")
        payment = pay(ranger, 12)
        network.run("down")
        replace(data, aside)
        network.run("start", "cn1")
        assert is_silent(validator)
        network.run("start", "rn1")
        pay(validator)
        assert validator("eth_getTransactionReceipt", payment["transactionHash"]) == payment
        assert network.faults() == []
