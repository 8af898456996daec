"""Tests that a node in a long sync holds up nobody."""

from support.constants import STRANGER
from support.network import Network


def test_the_others_serve_their_clients_while_a_ranger_syncs():
    with Network(like="anvil", council=1, rangers=1) as network:
        cn1, rn1 = network.clients
        network.run("stop", "rn1")
        for _ in range(20):
            cn1("anvil_mine", 64)
        head = int(cn1("eth_blockNumber"), 16)
        # With the delay, each request for blocks takes seconds on any machine.
        network.run("delay", "cn1", "2s")
        network.run("resync", "rn1")
        snapshot = cn1("evm_snapshot")
        cn1("anvil_setBalance", STRANGER, 5)
        before = cn1("council_position")["position"]
        assert cn1("evm_revert", snapshot)
        cn1("anvil_setBalance", STRANGER, 7)
        assert cn1("testnet_wait", None, True, [])["absent"] == [{"name": "rn1", "reason": "syncing"}]
        assert rn1("council_position", {"targets": [before]})["progress"] == "behind"
        assert network.exit_code("recover") == 1
        assert int(rn1("eth_blockNumber"), 16) < head
        network.run("heal")
        assert network.wait() == {}
        assert network.exit_code("recover") == 0
        assert network.everywhere("eth_getBalance", STRANGER, "latest") == {'"0x7"'}
