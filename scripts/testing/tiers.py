"""Which parts each run of `scripts/test` has. A part that is not named here runs with `more` and with `all`."""

from features import GROUPS

# The Swift test modules of the default run. It compiles no others.
CORE_MODULES: list[str] = ["ConsensusTests", "ValidationTests", "EVMTests", "FaultProofsTests", "StorageTests", "NodeTests"]

# The default run, with each part's CPU seconds as its summary prints them on a 2 GHz Xeon. The costliest start first.
DEFAULT_COSTS: dict[str, int] = {
    "build-tests": 165,
    "swift-core": 130,
    "smoke-on-request": 15,
    "smoke-challenge-periods": 20,
    "smoke-shards": 10,
    "tour": 25,
    "stored-network": 15,
    "surface": 5,
    "seeds": 5,
}
# The default run must be shorter than the first build, which takes 740 CPU seconds there and never waits.
DEFAULT_BUDGET: int = 600

# These parts run with `all`, and when they or their group are named.
ONLY_WITH_ALL: list[str] = [
    *GROUPS["packages"], "container-image", *GROUPS["containers"], *GROUPS["demos"], *GROUPS["released-clients"],
    # Third-party frameworks and contracts.
    *GROUPS["frameworks"], *GROUPS["upstream-suites"], "klaytn-tools", "kaia-tools", "channel-contracts", "differential",
    # Long runs with a browser.
    "dashboard-incidents", "web3-clients", "court-tasks", "shard-clients", "access-features",
    # Searches, load and long scenarios. Each of these features has other tests on real processes in CI.
    "gateway-chaos", "random-faults", "soak-step", "child-chain-clients", "economy-clients", "court-dogecoin", "bridge-contracts",
    "bridge-deployment", "fork-origins", "fork-recordings", "incident-scenarios", "dead-links", "url-walk", "remote-features",
    "transcripts-guides", "transcripts-features", "transcripts-other", "dogecoin-council", "dogecoin-real-headers",
    "anvil-large-state", "every-fault",
]
