"""Which tests belong to which feature. The full run does not depend on this table: it runs every test."""

# Each is the script of the same name in Tests/Clients.
ANVIL_PARTS: list[str] = [
    "anvil-state", "anvil-reset", "anvil-forks", "anvil-providers", "anvil-cheat-codes", "anvil-start-options",
    "anvil-transactions", "anvil-fees", "anvil-events", "anvil-queries", "anvil-simulations", "anvil-traces",
    "anvil-otterscan", "anvil-defaults", "anvil-exact", "anvil-saving", "anvil-state-shapes", "anvil-loading",
    "anvil-large-state",
]
BLOB_PARTS: list[str] = ["blob-rpc", "blob-rules", "blob-faults", "sidecars"]
STORAGE_PARTS: list[str] = ["history", "flush-crashes", "cached-reads"]

# An entry that starts with a capital letter is a Swift test module or suite, written as `swift test list` prints it.
# Any other entry is a part in plan.py. A feature should take at most two minutes on a warm build.
FEATURES = {
    "basics": ["PrimitivesTests", "CryptoTests", "TrieTests", "CurvesTests", "ChainTests", "TidyTests"],
    "blobs": [
        "BlobTests", "NodeTests.SidecarTests", "SimulatorTests.BlobFaultTests", "SimulatorTests.SidecarRunTests", *BLOB_PARTS,
        "trusted-setup",
    ],
    "bridge": ["bridge-contracts", "bridge-transfers", "bridge-deployment", "bridge-rollbacks"],
    "channels": [
        "ChannelTests", "ProcessTests.Processes/ChannelFaultTests", "channel-nodes", "channel-contracts",
        "off-chain-recovery",
    ],
    "child-chains": [
        "ChildChainTests", "ProcessTests.Processes/`A chain below another one`", "child-chain-clients", "differential",
    ],
    "cheat-codes": ["anvil", "anvil-compatibility", "overrides"],
    "chain-trees": ["ProcessTests.Processes/`A chain tree`"],
    "commands": ["command-conventions", "everyday-commands", "supervision", "upkeep"],
    "coordination": ["SimulatorTests.CoordinationTests", "NodeTests.NetworkOperationTests", "barriers"],
    "consensus": [
        "ConsensusTests", "NodeTests", "SimulatorTests.ChangingCouncilTests", "SimulatorTests.HealingTests",
        "SimulatorTests.AnnouncementTests",
        "ProcessTests.Processes/`A council that votes`", "ProcessTests.Processes/`A network that goes back`",
    ],
    "client": [
        "ChainClientTests", "ProcessTests.Processes/`The chain client`",
        "ProcessTests.Processes/`Commands on a stalled chain`",
    ],
    "contracts": [
        "SystemContractsTests", "ProcessTests.Processes/`Time and state at will`",
        "ProcessTests.Processes/`The sample feature`",
    ],
    "court": ["CourtTests", "WasmTests", "court-tasks", "court-dogecoin", "court-market", "court-files"],
    "dashboard": ["RPCTests.PageTests", "dashboard-incidents", "dashboard-controls", "remote-health"],
    "dogecoin": ["dogecoin-payments", "dogecoin-rewards", "dogecoin-council", "dogecoin-real-headers", "court-dogecoin"],
    "drop-in": ANVIL_PARTS,
    "economy": [
        "EconomyTests", "SimulatorTests.ClaimTests", "ProcessTests.Processes/`A network with an economy`",
        "economy-clients", "partners",
    ],
    "evm": [
        "EVMTests", "ValidationTests", "EthereumChainTests", "CallsTests", "ConformanceTests", "specification", "old-hardforks",
    ],
    "exits": ["forced-exits", "reward-tokens"],
    "faults": [
        "FaultProofsTests", "MisconductTests", "LabTests", "ProcessTests.Processes/`A fault`",
        "ProcessTests.Processes/`An answer for a test`", "ProcessTests.Processes/`A proof file on an empty machine`",
        "ProcessTests.Processes/LabTests", "SimulatorTests.MutationTests", "custom-faults", "random-faults",
        "SimulatorTests.InjectionScenarioTests", "injections", "remote-faults", "conduct", "every-fault",
        "SimulatorTests.VerdictTests", "SimulatorTests.ControlScenarioTests",
    ],
    "follow": [
        "FollowerTests", "SealsTests", "ProcessTests.FollowProgramTests",
        "ProcessTests.Processes/`Following a council`", "follow-recordings",
    ],
    "fork": ["forks", "fork-origins", "fork-recordings"],
    "gateway": ["GatewayTests", "request-limits", "gateway-providers", "gateway-coverage", "gateway-faults", "gateway-chaos"],
    "health": ["HealthTests"],
    "kaia": ["kaia-api", "kaia-profile", "kaia-tools", "klaytn-tools", "klaytn-rpc", "klaytn-signing"],
    "launcher": [
        "LauncherTests", "ProcessTests.Processes/`A network of processes`",
        "ProcessTests.Processes/`A snapshot of a network`", "ProcessTests.Processes/`Starting a network`",
        "ProcessTests.Processes/`The program node`", "tour",
    ],
    "network": ["NetworkTests", "dead-links", "ProcessTests.Processes/`Transfers sent to different nodes`"],
    "plasma": ["PlasmaTests", "plasma-nodes", "plasma-contract", "plasma-demo", "off-chain-recovery"],
    "reserve": ["reserve-clients"],
    "shards": ["ShardTests", "shard-basics", "shard-router", "shard-clients", "shard-demo", "differential"],
    "rpc": [
        "RPCTests", "ProcessTests.Processes/`A node over WebSocket`", "rpc-conversations", "klaytn-rpc",
        "web3-basics",
        "access-control",
        "access-features",
    ],
    "scenarios": ["ProcessTests.Processes/FeatureScenarioTests", "SimulatorTests.CouncilScenarioTests", "incident-scenarios"],
    "settings": ["limits", "mining-modes", "settings-walk", "url-walk", "remote-commands", "remote-features"],
    "simulator": ["SimulatorTests"],
    "storage": [
        *STORAGE_PARTS, "stored-network",
        "StorageTests", "ProcessTests.Processes/`A stored network`", "ProcessTests.Processes/`A node and its disk`",
        "ProcessTests.Processes/`A node that starts again`",
    ],
    "tracing": ["CallDecodingTests", "RPCTests.ParityTraceTests", "traces"],
}

# The parts of the latest release that Tests/Compatibility/released_clients.py runs: those that use commands, APIs or
# the Python package. The others test the dashboard's markup, files of their own checkout, or other projects' programs.
RELEASED_CLIENTS: list[str] = [
    "anvil", "anvil-compatibility", "barriers", "bridge-contracts", "bridge-deployment", "bridge-rollbacks",
    "bridge-transfers", "channel-nodes", "child-chain-clients", "command-conventions", "court-market", "court-tasks",
    "custom-faults", "economy-clients", "everyday-commands", "follow-recordings", "forced-exits", "fork-origins", "forks",
    "gateway-chaos", "gateway-faults", "gateway-providers", "history", "klaytn-rpc", "klaytn-signing", "off-chain-recovery",
    "overrides", "plasma-nodes", "request-limits", "reserve-clients", "shard-basics", "shard-router", "tour", "traces",
    "upkeep", "web3-clients",
]

# The pages whose examples each part runs.
TRANSCRIPTS: dict[str, list[str]] = {
    "readme": ["README.md"], "guides": ["docs/guides"], "features": ["docs/features"],
    "other": ["docs/start", "docs/reference", "docs/internals"],
}

# The suites of Tests/Packages/containers.py that each part runs.
CONTAINER_SUITES: dict[str, list[str]] = {
    "container-compose": ["Compose", "ShippedCompose"], "container-pods": ["Pods"], "container-single": ["SingleContainer"],
}

# Other names for several parts, with no limit on their time.
GROUPS = {
    "clients": [
        "web3-clients", "economy-clients", "child-chain-clients", "klaytn-tools", "klaytn-rpc", "klaytn-signing",
        *FEATURES["bridge"], "forced-exits", "traces", "examples", "manual",
    ],
    "containers": [*CONTAINER_SUITES, "container-manifests"],
    "demos": ["dashboard-court", "dashboard-demos", "plasma-demo", "shard-demo"],
    "frameworks": ["brownie", "ape", "wake"],
    "upstream-suites": ["ape-foundry", "ape-hardhat", "moccasin", "safe-eth-py"],
    "packages": ["wheel-and-deb", "npm-package", "install"],
    "released-clients": [f"released-{name}" for name in RELEASED_CLIENTS],
    "transcripts": [f"transcripts-{name}" for name in TRANSCRIPTS],
    "smoke": ["smoke-on-request", "smoke-challenge-periods", "smoke-shards"],
}
