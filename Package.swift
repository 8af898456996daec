// swift-tools-version: 6.3
import PackageDescription

// The architecture: the folders of Sources in the order of a block's way, and in each its modules with all that they
// import. A module uses only modules declared above it. Tests/Tools/TidyTests holds the code to this file.
//
// `pure` modules are deterministic: no I/O, no clock, no randomness, no Foundation.
// `shell` modules may wait, read and write.

// What everything is made of: bytes, numbers, hashes, signatures, tries, curves. Nothing here knows a chain.
let basics: [Target] = [
    library("COpenSSL", "openssl", apt: "libssl-dev", brew: "openssl@3"),
    library("CSecp256k1", "libsecp256k1", apt: "libsecp256k1-dev", brew: "secp256k1"),
    library("CSQLite", "sqlite3", apt: "libsqlite3-dev", brew: "sqlite"),
    library("CZlib", "zlib", apt: "zlib1g-dev", brew: "zlib"),
    .systemLibrary(name: "CMachine"),
    // A function of glibc that Swift does not import.
    .systemLibrary(name: "CSpawn"),
    // All differences between Linux and macOS: system imports and calls, process look-ups.
    shell("Platform", uses: ["CSpawn"]),
    // `ChangeSignal` waits for an event, and `Poll` for a condition that has no event.
    shell("Waiting", uses: []),
    // The sample files and the dashboard, as text in the program.
    pure("EmbeddedFiles"),
    // UInt256, hashes, addresses, RLP, endpoints.
    pure("Primitives"),
    // Health findings and reports, and the checks that every node runs.
    pure("Health", uses: ["Primitives"]),
    // The latency of links, their injected faults, and what becomes of each frame, on processes and in the simulator.
    pure("LinkModel", uses: ["Primitives"]),
    // HTML and SVG in which interpolated text is escaped.
    pure("Markup"),
    // The byte format of append-only files: checksums, and crash recovery of the vote log.
    pure("Journals", uses: ["Primitives"]),
    // gzip decompression with a size limit (zlib).
    pure("Compression", uses: ["CZlib", "Primitives"]),
    // The round functions of Keccak and BLAKE2b.
    pure("Permutations", uses: ["CMachine"]),
    // The arithmetic that recovers several secp256k1 keys at once, generic over the vector lanes.
    pure("CurveLanes", uses: ["CMachine", "Primitives", "Permutations"]),
    // The functions of these two compiled for AVX2 and BMI, selected at run time.
    pure("Accelerated", uses: ["Permutations", "CurveLanes"]),
    // The recovery compiled for AVX-512 IFMA.
    pure("AcceleratedWide", uses: ["CurveLanes"]),
    // Keccak-256 (implemented here), secp256k1 (libsecp256k1), P-256, SHA-256 and RIPEMD-160 (OpenSSL).
    pure(
        "Crypto",
        uses: [
            "COpenSSL", "CSecp256k1", "CMachine", "Primitives", "Permutations", "CurveLanes", "Accelerated",
            "AcceleratedWide",
        ]),
    // Merkle Patricia tries over any node store: roots, proofs, witnesses.
    pure("Trie", uses: ["Primitives", "Crypto"]),
    // BN254 and BLS12-381 for the precompiled contracts: fields, groups, pairings, point evaluation.
    pure("Curves", uses: ["Primitives"]),
    // Commitments to blobs, blob proofs and cell proofs. `scripts/trusted_setup.py` writes its copy of the trusted
    // setup.
    pure("KZG", uses: ["Primitives", "Crypto", "Curves"]),
    // The JSON parser, with a lenient mode for files that people write, and the writer; the types that declare
    // documents and methods.
    shell("JSON", uses: ["Primitives", .nio]),
    // The Solidity ABI. An `ABIMethod` declares a function once, for the contract and for its callers.
    pure("ABI", uses: ["Primitives", "Crypto"]),
]

// What a block is, what running it leads to, and whether it is valid.
let blocks: [Target] = [
    // The Ethereum virtual machine, up to Amsterdam. It reads a state and returns the changes, with hooks for tracers.
    pure("EVM", uses: ["Primitives", "Crypto", "Curves"]),
    // The data types: block, transaction, receipt, council, vote, certificate, genesis.
    pure("Chain", uses: ["Primitives", "Crypto", "Trie"]),
    // The sidecars of blob transactions: their encodings and their verification.
    pure("Blobs", uses: ["Primitives", "Crypto", "KZG", "Chain"]),
    // `validate`, and `build` and `execute`, which share its code. `ChainSpec` defines a chain.
    pure("Validation", uses: ["Primitives", "Crypto", "Trie", "ABI", "EVM", "Chain"]),
    // Ethereum's block rules from Homestead to Amsterdam, for conformance suites and imported chains.
    pure("EthereumChain", uses: ["Primitives", "Crypto", "Trie", "EVM", "Chain", "Blobs", "Validation"]),
    // How the state that an invalid block has signed differs from the correct one.
    pure("Forgery", uses: ["Primitives", "Crypto", "EVM", "Chain", "Validation"]),
    // The seal formats of external permissioned networks.
    pure("Seals", uses: ["Primitives", "Crypto", "EthereumChain"]),
    // Calls, gas estimation, simulated blocks, traces.
    pure(
        "Calls", uses: ["Primitives", "Crypto", "Trie", "EVM", "Chain", "Validation", "EthereumChain"]),
]

// What can be proven to anybody, and the contracts of the chain, which can check such a proof.
let contracts: [Target] = [
    // `FaultProof` and `verify`, which needs no node.
    pure(
        "FaultProofs", uses: ["Primitives", "Crypto", "Trie", "EVM", "Chain", "Blobs", "Validation", "Forgery"],
        excluding: ["README.md"]),
    // WebAssembly validation and lowering, and one interpreter that runs on flat memory or on a witness.
    pure("Wasm", uses: ["Primitives", "Crypto"]),
    // `ChainView`, which is all that an agent can do with a chain; `ChainCursor`, which reports commits and rollbacks;
    // `TransactionSender`.
    pure("ChainAccess", uses: ["Primitives", "Crypto", "ABI", "EVM", "Chain", "FaultProofs"]),
    // What channel and Plasma nodes share: durable records, deadlines, and sending the calls that are due.
    pure("OffChain", uses: ["Primitives", "Crypto", "ChainAccess"]),
    // How a contract written in Swift is called and charged, and `ChainFeature`.
    pure("NativeCalls", uses: ["Primitives", "Crypto", "ABI", "EVM", "Chain", "Validation", "FaultProofs"]),
    // The native contracts Council, Rewards, Development and AccountKeys, and Klaytn's precompiled contracts.
    pure("Governance", uses: ["Primitives", "Crypto", "ABI", "EVM", "Chain", "Validation", "NativeCalls"]),
]

// The deterministic part of each feature: its native contracts and its agents.
let featureRules: [Target] = [
    // The native contracts Staking, Rangers and Contributions.
    pure(
        "EconomyContracts",
        uses: ["Primitives", "Crypto", "ABI", "EVM", "Chain", "Validation", "FaultProofs", "NativeCalls", "Governance"]),
    // `StakingAgent`: a node's claims, drills and answers.
    pure(
        "EconomyAgents",
        uses: [
            "Primitives", "Health", "Crypto", "ABI", "EVM", "Chain", "Validation", "Calls", "FaultProofs",
            "ChainAccess",
            "NativeCalls", "EconomyContracts",
        ]),
    // The native contracts ChainRegistry and Mailbox.
    pure(
        "ChildChainContracts",
        uses: ["Primitives", "Crypto", "Trie", "ABI", "EVM", "Chain", "Validation", "FaultProofs", "NativeCalls"]),
    // `Relayer`; `ParentFollower`, which applies the parent's verdicts and rollbacks; the health checks of the link.
    pure(
        "ChildChainAgents",
        uses: [
            "Primitives", "Health", "Crypto", "ABI", "Chain", "FaultProofs", "ChainAccess", "NativeCalls",
            "ChildChainContracts",
        ], excluding: ["README.md"]),
    // The native contract Court.
    pure(
        "CourtContracts",
        uses: ["Primitives", "Crypto", "ABI", "EVM", "Chain", "Validation", "FaultProofs", "Wasm", "NativeCalls"]),
    // `CourtAgent`, which is the solver and the challenger, and its strategy in a dispute.
    pure(
        "CourtAgents",
        uses: ["Primitives", "Health", "Crypto", "ABI", "Chain", "Wasm", "ChainAccess", "CourtContracts"]),
    // Which faults apply to a request, and which blocks and logs the gateway delivers.
    pure("GatewayAgents", uses: ["Primitives", "Chain"]),
    // `ChannelNode`, which is the user, the hub and the watchtower of payment channels, and its chain agent.
    pure("ChannelAgents", uses: ["Primitives", "Crypto", "ABI", "Chain", "ChainAccess", "OffChain"]),
    // `PlasmaOperator` and `PlasmaWallet`, with the sparse Merkle tree and the exit game.
    pure("PlasmaAgents", uses: ["Primitives", "Crypto", "ABI", "Chain", "ChainAccess", "OffChain"]),
    // The native contracts Shard and Shards: directory, messages between shards, moves.
    pure(
        "ShardContracts",
        uses: ["Primitives", "Crypto", "ABI", "EVM", "Chain", "Validation", "NativeCalls", "ChildChainContracts"]),
    // `ShardAgent`, which is a shard's relayer; the router's index; the balancer.
    pure(
        "ShardAgents",
        uses: [
            "Primitives", "Crypto", "ABI", "Chain", "Validation", "ChainAccess", "ChildChainContracts",
            "ChildChainAgents", "ShardContracts",
        ]),
]

// The assembly of a chain from its genesis and its features.
let assembly: [Target] = [
    // Assembles a `ChainSpec` from a genesis and the features that it names.
    pure(
        "SystemContracts",
        uses: [
            "Primitives", "Crypto", "ABI", "EVM", "Chain", "Validation", "NativeCalls", "Governance",
            "EconomyContracts", "ChildChainContracts", "CourtContracts",
        ])
]

// How nodes agree on blocks and watch each other: one whole node as a value.
let node: [Target] = [
    // Barriers, snapshots and rollbacks across processes, as a state machine.
    pure("Coordination", uses: ["Primitives", "Chain"], excluding: ["README.md"]),
    // The queue from which a node replays what a rollback has discarded: its entries, and what becomes of each.
    pure("Replays", uses: ["Primitives", "Crypto", "EVM", "Chain", "Validation"], excluding: ["README.md"]),
    // QBFT as a state machine that turns events into actions.
    pure("Consensus", uses: ["Primitives", "Crypto", "Chain"]),
    // The table of faults, their levels, and the signs that nodes report.
    pure("FaultCatalog", uses: ["Primitives", "FaultProofs"]),
    // Block verdicts, the vote archive, which proofs are kept, and the account of each validator's conduct.
    pure("Ranger", uses: ["Primitives", "Chain", "FaultProofs"], excluding: ["README.md"]),
    // A whole node as a state machine: messages, sync, transaction pool, roles.
    pure(
        "Node",
        uses: [
            "Primitives", "Health", "Crypto", "EVM", "Chain", "Blobs", "Validation", "FaultProofs", "Coordination",
            "Replays",
            "Consensus", "FaultCatalog", "Ranger",
        ]),
    // The records of injections, the merged conduct, and the judge; the explanation of a height, and the diagnosis of a
    // stall.
    pure(
        "Incidents", uses: ["Primitives", "Health", "Chain", "FaultProofs", "Coordination", "FaultCatalog", "Ranger"]),
    // All Byzantine behavior, as a wrapper around an unmodified honest node; fault files.
    pure(
        "Misconduct",
        uses: [
            "Primitives", "Crypto", "EVM", "Chain", "Blobs", "Validation", "FaultProofs", "Consensus", "FaultCatalog",
            "Ranger", "Node", "Incidents",
        ]),
]

// Where a node meets the world: sockets, disk, clients.
let process: [Target] = [
    // Framed TLS 1.3 connections over TCP (SwiftNIO and OpenSSL); HTTPS for clients.
    shell("Network", uses: ["COpenSSL", "Platform", "Primitives", "LinkModel", "Crypto", .nio, .nioPosix]),
    // Blocks, state, history and tries in SQLite; the vote log.
    shell(
        "Storage",
        uses: [
            "CSQLite", "Platform", "Primitives", "Journals", "Crypto", "Trie", "EVM", "Chain", "Validation", "Forgery",
            "Replays",
        ]),
    // The dashboard's files, and those that features add.
    shell("Page", uses: ["EmbeddedFiles"], excluding: ["Files"]),
    // Recognizes and writes HTTP heads that repeat on a connection, which saves decoding and encoding them.
    shell("HTTPHeads", uses: ["Primitives", .nio, .nioHTTP1]),
    // The HTTP and WebSocket server of every port; JSON-RPC dispatch, `rpc.discover`, metrics. It knows no chain.
    shell(
        "RPCServer",
        uses: [
            "Platform", "Waiting", "Primitives", "Compression", "Crypto", "JSON", "Page", "HTTPHeads", .nio, .nioPosix,
            .nioHTTP1, .nioWebSocket,
        ]),
    // The declarations of a node's methods and documents, which its server and its clients share. `Catalog` has the
    // effect, subject and aliases of every method.
    shell(
        "NodeAPI",
        uses: [
            "Primitives", "Health", "Crypto", "JSON", "ABI", "Chain", "EthereumChain", "Forgery", "FaultProofs",
            "ChainAccess", "Coordination", "Consensus", "FaultCatalog", "Ranger", "Incidents",
        ]),
    // Reads blocks, transactions and receipts from the JSON of other clients; reads and writes the accounts of a large
    // genesis.
    shell("EthJSON", uses: ["Primitives", "Crypto", "JSON", "Chain", "EthereumChain"]),
    // Decodes `console.log`, and calls, events and revert data by their ABIs.
    shell("CallDecoding", uses: ["Primitives", "Crypto", "JSON", "ABI", "EVM"]),
    // Everything in which geth, anvil and Hardhat differ, as one value.
    pure("ToolProfiles", uses: ["Primitives", "EVM"]),
    // `eth_` and `net_`, and the context and formats that all methods share.
    shell(
        "EthRPC",
        uses: [
            "Waiting", "Primitives", "Health", "Crypto", "JSON", "EVM", "Chain", "Blobs", "Validation", "EthereumChain",
            "Calls", "FaultProofs", "Governance", "Coordination", "Consensus", "Ranger", "Incidents", "RPCServer",
            "NodeAPI", "ToolProfiles",
        ]),
    // Reads and writes anvil's state files, and serves the blocks of a loaded one.
    shell(
        "StateFiles",
        uses: [
            "Primitives", "Compression", "Crypto", "JSON", "EVM", "Chain", "Blobs", "Validation", "EthereumChain",
            "Calls", "Storage", "RPCServer", "NodeAPI", "EthJSON", "EthRPC", .nio,
        ]),
    // `debug_`, `trace_`, `txpool_`, `ots_`, anvil's queries and simulation.
    shell(
        "DebugRPC",
        uses: [
            "Primitives", "Crypto", "JSON", "EVM", "Chain", "Validation", "EthereumChain", "Calls", "Governance",
            "RPCServer", "NodeAPI", "CallDecoding", "ToolProfiles", "EthRPC", "StateFiles",
        ]),
    // `council_`, `ranger_`, `klay_` and `testnet_`; assembles the method table.
    shell(
        "ChainRPC",
        uses: [
            "Platform", "Primitives", "Health", "Markup", "Crypto", "JSON", "EVM", "Chain", "Validation",
            "EthereumChain", "Calls", "FaultProofs", "NativeCalls", "Governance", "EconomyContracts", "Ranger",
            "Incidents", "RPCServer", "NodeAPI", "ToolProfiles", "EthRPC", "StateFiles", "DebugRPC", .nio, .nioPosix,
        ]),
    // Which node a client or the gateway uses, what providers' errors mean, their limits, and when to retry.
    pure("Providers", uses: ["Primitives"]),
    // The JSON configuration files: genesis, node, manifest; the table of settings.
    shell(
        "Configuration",
        uses: [
            "Platform", "EmbeddedFiles", "Primitives", "LinkModel", "Crypto", "JSON", "Chain", "EthereumChain",
            "NativeCalls", "EthJSON", "ToolProfiles",
        ]),
    // The typed JSON-RPC client: a `ChainView` over a chain's nodes, with failover; `ChainFollower`; `UpstreamClient`,
    // for providers.
    shell(
        "ChainClient",
        uses: [
            "Platform", "Waiting", "Primitives", "Compression", "Crypto", "JSON", "Chain", "FaultProofs", "ChainAccess",
            "Coordination", "Ranger", "Incidents", "Network", "HTTPHeads", "NodeAPI", "Providers", "Configuration",
            .nio, .nioPosix, .nioHTTP1, .nioWebSocket,
        ]),
    // Verifies the chains of external networks through their JSON-RPC. `Kaia` has the rules of Klaytn and Kaia, whose
    // blocks it does not execute.
    shell(
        "Follower",
        uses: [
            "Primitives", "Crypto", "Trie", "JSON", "EVM", "Chain", "Validation", "EthereumChain", "Forgery", "Seals",
            "Calls", "FaultProofs", "Storage", "NodeAPI", "EthJSON", "Providers", "ChainClient",
        ]),
    // Asks all nodes about injections and heights, for commands and JSON-RPC alike.
    shell(
        "IncidentClient",
        uses: [
            "Primitives", "JSON", "Chain", "FaultProofs", "ChainAccess", "Ranger", "Incidents", "NodeAPI",
            "ChainClient",
        ]),
    // A running node: performs the actions of `Node` on sockets, disk and clock.
    shell(
        "NodeHost",
        uses: [
            "CMachine", "Platform", "Waiting", "Primitives", "Health", "LinkModel", "Journals", "Crypto", "Trie",
            "JSON", "EVM",
            "Chain", "Blobs", "Validation", "EthereumChain", "Forgery", "Calls", "FaultProofs", "ChainAccess",
            "NativeCalls", "EconomyAgents", "SystemContracts", "Coordination", "Replays", "Consensus", "FaultCatalog",
            "Ranger",
            "Node", "Incidents", "Misconduct", "Network", "Storage", "RPCServer", "NodeAPI", "CallDecoding",
            "ToolProfiles", "EthRPC", "StateFiles", "ChainRPC", "Configuration", "ChainClient", "IncidentClient", .nio,
            .nioPosix, .logging,
        ]),
    // What the features' own processes, such as channel and Plasma nodes, share: directory, SQLite records, API,
    // health, and the check that can refuse a rollback.
    shell(
        "ServiceHost",
        uses: [
            "Platform", "Waiting", "Primitives", "Health", "Crypto", "JSON", "Chain", "Validation", "ChainAccess",
            "OffChain", "Coordination", "Storage", "RPCServer", "NodeAPI", "EthRPC", "Configuration", "ChainClient",
            "NodeHost", .nio, .nioPosix, .nioHTTP1, .logging,
        ]),
]

// What features add to a running node: JSON-RPC methods and background agents.
let featureServices: [Target] = [
    // Runs that agent, also in rangers.
    shell(
        "CourtService",
        uses: [
            "Waiting", "Primitives", "Health", "Crypto", "JSON", "EVM", "Chain", "Validation", "EthereumChain",
            "ChainAccess", "CourtContracts", "CourtAgents", "Coordination", "RPCServer", "NodeAPI", "EthRPC",
            "Configuration", "ChainClient", "NodeHost", .logging,
        ]),
    // `economy_` methods.
    shell(
        "EconomyService",
        uses: [
            "Primitives", "Health", "JSON", "ABI", "EVM", "Chain", "Validation", "Calls", "FaultProofs", "Governance",
            "EconomyContracts", "EconomyAgents", "Incidents", "RPCServer", "NodeAPI", "EthRPC", "ChainRPC",
        ]),
    // Runs both in a child's nodes; their JSON-RPC methods.
    shell(
        "ChildChainService",
        uses: [
            "Platform", "Waiting", "Primitives", "Health", "Crypto", "JSON", "ABI", "Chain", "Validation", "Calls",
            "ChainAccess", "NativeCalls", "ChildChainContracts", "ChildChainAgents", "Coordination", "Incidents",
            "RPCServer", "NodeAPI", "EthRPC", "ChainRPC", "Configuration", "ChainClient", "NodeHost", .logging,
        ]),
    // Runs a channel node, with its log, links and HTTP API; reports on channel nodes in a chain node.
    shell(
        "ChannelService",
        uses: [
            "Platform", "Waiting", "Primitives", "Crypto", "JSON", "ABI", "Chain", "ChainAccess", "OffChain",
            "ChannelAgents", "Coordination", "Network", "RPCServer", "NodeAPI", "Configuration", "ChainClient",
            "NodeHost",
            "ServiceHost", .nio, .nioHTTP1,
        ]),
    // Runs either, with its HTTP API.
    shell(
        "PlasmaService",
        uses: [
            "Primitives", "Crypto", "JSON", "Chain", "Validation", "ChainAccess", "OffChain", "PlasmaAgents",
            "Coordination", "RPCServer", "NodeAPI", "Configuration", "ChainClient", "NodeHost", "ServiceHost",
            .nioHTTP1,
        ]),
    // Runs that agent in rangers; the router.
    shell(
        "ShardService",
        uses: [
            "Waiting", "Primitives", "Health", "Crypto", "JSON", "ABI", "EVM", "Chain", "Validation", "Calls",
            "ChainAccess", "OffChain", "ChildChainContracts", "ChildChainAgents", "ShardContracts", "ShardAgents",
            "Coordination", "RPCServer", "NodeAPI", "EthRPC", "Configuration", "ChainClient", "NodeHost", "ServiceHost",
            "ChildChainService", .logging,
        ]),
    // Runs the gateway: upstreams, filters, faults, reorganizations.
    shell(
        "GatewayService",
        uses: [
            "Platform", "Waiting", "Primitives", "Crypto", "JSON", "Chain", "Blobs", "ChainAccess", "GatewayAgents",
            "Coordination", "RPCServer", "NodeAPI", "EthRPC", "Providers", "Configuration", "ChainClient", "NodeHost",
            "ServiceHost", .nio, .nioPosix, .nioHTTP1,
        ]),
    // Cheat codes; `ChainTimeline`, which owns snapshot, revert, reset and load.
    shell(
        "DropInService",
        uses: [
            "Platform", "Waiting", "EmbeddedFiles", "Primitives", "Health", "Compression", "Crypto", "JSON", "EVM",
            "Chain", "Blobs", "Validation", "EthereumChain", "Calls", "ChainAccess", "Governance", "Coordination",
            "Incidents", "RPCServer", "NodeAPI", "ToolProfiles", "EthRPC", "StateFiles", "DebugRPC", "Configuration",
            "ChainClient", "NodeHost", .logging,
        ]),
    // Fetches and caches the origin's values; forwards queries for blocks before the fork; finds the origin of a reset.
    shell(
        "ForkService",
        uses: [
            "Platform", "Waiting", "Primitives", "Health", "Crypto", "JSON", "EVM", "Chain", "Validation",
            "EthereumChain", "Calls", "ChainAccess", "Storage", "RPCServer", "NodeAPI", "EthJSON", "ToolProfiles",
            "EthRPC", "StateFiles", "Providers", "Configuration", "ChainClient", "NodeHost", "DropInService", .nio,
            .logging,
        ], excluding: ["README.md"]),
]

// Many nodes, simulated or as processes, what befalls them, and the program that people start.
let tools: [Target] = [
    // What a recovery, a council change or an injection does, or why it is refused. The launcher and the simulator
    // carry out these plans.
    pure(
        "Plans",
        uses: [
            "Primitives", "Crypto", "Chain", "FaultProofs", "Governance", "Coordination", "FaultCatalog", "Ranger",
            "Incidents",
        ]),
    // Scenarios, the fault catalog, and the evaluation of results.
    pure("Lab", uses: ["Primitives", "LinkModel", "Chain", "FaultProofs", "FaultCatalog", "Ranger", "Incidents"]),
    // Many nodes and agents on a simulated network, clock and disk. A seed determines the run.
    pure(
        "Simulator",
        uses: [
            "Primitives", "Health", "LinkModel", "Journals", "Crypto", "Trie", "ABI", "EVM", "Chain", "Blobs",
            "Validation", "FaultProofs", "ChainAccess", "OffChain", "NativeCalls", "Governance", "EconomyContracts",
            "EconomyAgents", "ChildChainContracts", "ShardContracts", "SystemContracts", "Coordination", "Replays",
            "Consensus",
            "FaultCatalog", "Ranger", "Node", "Incidents", "Misconduct", "Plans", "Lab",
        ]),
    // Reads the lab's scenario files.
    shell(
        "Scenarios",
        uses: [
            "Platform", "Primitives", "LinkModel", "JSON", "Chain", "FaultProofs", "FaultCatalog", "Misconduct",
            "Configuration", "Lab",
        ]),
    // How Besu, GoQuorum, geth and Kaia each read a genesis, one file per client; their state dumps.
    shell(
        "ClientProfiles",
        uses: [
            "Primitives", "Compression", "Crypto", "JSON", "EVM", "Chain", "Validation", "EthereumChain", "Seals",
            "Configuration", "Follower",
        ], excluding: ["README.md"]),
    // Creates networks and controls their processes; status, faults, membership.
    shell(
        "Launcher",
        uses: [
            "Platform", "Waiting", "Primitives", "Health", "LinkModel", "Crypto", "JSON", "ABI", "Chain", "Validation",
            "EthereumChain", "Forgery", "FaultProofs", "ChainAccess", "NativeCalls", "Governance", "CourtAgents",
            "SystemContracts", "Coordination", "FaultCatalog", "Ranger", "Incidents", "Misconduct", "Storage",
            "NodeAPI", "ToolProfiles", "StateFiles", "Configuration", "ChainClient", "IncidentClient", "Plans",
        ]),
    // Sweeps over a scenario's keys, their CSV files, and the HTML reports of sweeps and incidents.
    shell(
        "Studies",
        uses: [
            "Primitives", "Markup", "JSON", "Chain", "FaultProofs", "FaultCatalog", "Incidents", "NodeAPI",
            "Configuration", "Lab", "Scenarios", "Launcher",
        ]),
    // The load generator, which sends thousands of transactions a second and measures their inclusion.
    shell(
        "Load",
        uses: [
            "Waiting", "Primitives", "Crypto", "JSON", "ABI", "Chain", "ChainAccess", "NodeAPI", "Configuration",
            "ChainClient", "Launcher",
        ]),
    // Runs scenarios and benchmarks on real processes.
    shell(
        "LabRunner",
        uses: [
            "Platform", "Waiting", "Primitives", "LinkModel", "Crypto", "JSON", "Chain", "Forgery", "FaultProofs",
            "ChainAccess", "Coordination", "FaultCatalog", "Ranger", "Incidents", "Misconduct", "Network", "NodeAPI",
            "Configuration", "ChainClient", "IncidentClient", "Plans", "Lab", "Scenarios", "Launcher", "Load",
            .nioPosix,
        ]),
    // The sample programs and contracts that `firetower example` gives.
    shell("Examples", uses: ["Platform", "EmbeddedFiles"]),
    // The core commands, and `Feature`.
    shell(
        "Commands",
        uses: [
            "Platform", "Waiting", "EmbeddedFiles", "Primitives", "Health", "LinkModel", "Crypto", "Trie", "JSON",
            "EVM", "Chain", "Validation", "EthereumChain", "Seals", "Calls", "FaultProofs", "ChainAccess",
            "NativeCalls", "Governance", "SystemContracts", "Coordination", "Consensus", "FaultCatalog", "Ranger",
            "Node", "Incidents", "Misconduct", "Storage", "Page", "RPCServer", "NodeAPI", "CallDecoding", "EthRPC",
            "ChainRPC", "Configuration", "ChainClient", "Follower", "IncidentClient", "NodeHost", "ServiceHost",
            "Plans", "Lab", "Simulator", "Scenarios", "ClientProfiles", "Launcher", "Studies", "Load", "LabRunner",
            "Examples", .nio, .nioPosix, .logging, .arguments,
        ]),
]

// The simulation of each feature. That of child chains also combines the others.
let featureSimulators: [Target] = [
    // Simulated solvers, challengers and task owners.
    pure(
        "CourtSimulator",
        uses: [
            "Primitives", "Crypto", "ABI", "Chain", "Wasm", "ChainAccess", "CourtContracts", "CourtAgents", "Simulator",
        ]),
    // Simulated channel nodes, and the audit of their payments.
    pure(
        "ChannelSimulator",
        uses: ["Primitives", "Crypto", "ABI", "Chain", "ChainAccess", "OffChain", "ChannelAgents", "Simulator"]),
    // Simulated wallets, operator and thief.
    pure(
        "PlasmaSimulator",
        uses: ["Primitives", "Crypto", "ABI", "Chain", "ChainAccess", "OffChain", "PlasmaAgents", "Simulator"]),
    // Simulated shards, and the audit of their accounts.
    pure(
        "ShardSimulator",
        uses: [
            "Primitives", "Crypto", "ABI", "EVM", "Chain", "Validation", "ChainAccess", "NativeCalls",
            "ChildChainContracts", "ChildChainAgents", "ShardContracts", "ShardAgents", "FaultCatalog", "Node",
            "Misconduct", "Simulator",
        ]),
    // Simulated chain trees, also with all other features.
    pure(
        "ChildChainSimulator",
        uses: [
            "Primitives", "Health", "Crypto", "ABI", "EVM", "Chain", "Validation", "FaultProofs", "ChainAccess",
            "NativeCalls", "Governance", "EconomyContracts", "EconomyAgents", "ChildChainContracts", "ChildChainAgents",
            "CourtContracts", "CourtAgents", "ChannelAgents", "PlasmaAgents", "FaultCatalog", "Ranger", "Node",
            "Misconduct", "Plans", "Simulator", "CourtSimulator", "ChannelSimulator", "PlasmaSimulator",
            "ShardSimulator",
        ]),
]

// The commands of each feature, and its part of the dashboard.
let featureCommands: [Target] = [
    // The commands `drill`, `contributions`, and the economy in `add` and `status`.
    shell(
        "EconomyCommands",
        uses: [
            "Platform", "Primitives", "Crypto", "JSON", "ABI", "EVM", "Chain", "Validation", "Calls", "ChainAccess",
            "Governance", "EconomyContracts", "SystemContracts", "FaultCatalog", "Incidents", "Storage", "NodeAPI",
            "Configuration", "ChainClient", "NodeHost", "EconomyService", "Scenarios", "Launcher", "LabRunner",
            "Commands", .arguments,
        ], excluding: ["Dashboard"]),

    // The commands `register`, `relay`, `exit`, and child chains in `up`, `reset` and `status`.
    shell(
        "ChildChainCommands",
        uses: [
            "Waiting", "Primitives", "Health", "Crypto", "JSON", "ABI", "Chain", "Validation", "ChainAccess",
            "NativeCalls", "ChildChainContracts", "ChildChainAgents", "FaultCatalog", "Incidents", "Misconduct",
            "NodeAPI", "Configuration", "ChainClient", "IncidentClient", "NodeHost", "ChildChainService", "Simulator",
            "Scenarios", "Launcher", "LabRunner", "Commands", "ChildChainSimulator", .arguments,
        ], excluding: ["Dashboard"]),
    // Deploys the token bridge, and sends and tracks transfers over it.
    shell(
        "BridgeCommands",
        uses: [
            "Primitives", "Crypto", "JSON", "ABI", "EVM", "Chain", "ChainAccess", "NativeCalls", "ChildChainContracts",
            "ChildChainAgents", "NodeAPI", "Configuration", "ChainClient", "ChildChainService", "Launcher", "Commands",
            "ChildChainCommands", .arguments,
        ], excluding: ["Dashboard"]),

    // The commands `task`, `solver` and `challenger`.
    shell(
        "CourtCommands",
        uses: [
            "Waiting", "Primitives", "Crypto", "JSON", "ABI", "Chain", "Wasm", "ChainAccess", "CourtContracts",
            "CourtAgents", "Configuration", "ChainClient", "NodeHost", "CourtService", "Simulator", "Scenarios",
            "Launcher", "LabRunner", "Commands", "CourtSimulator", .arguments,
        ], excluding: ["Dashboard"]),

    // The command `dogecoin` and its demo; reads Dogecoin's blocks and Merkle proofs.
    shell(
        "DogecoinCommands",
        uses: [
            "Primitives", "Compression", "Crypto", "JSON", "ABI", "Chain", "Wasm", "ChainAccess", "CourtContracts",
            "CourtAgents", "Configuration", "ChainClient", "CourtService", "Launcher", "Examples", "Commands",
            "CourtCommands", .arguments,
        ]),

    // The command `channel`.
    shell(
        "ChannelCommands",
        uses: [
            "Waiting", "Primitives", "Crypto", "JSON", "Chain", "ChainAccess", "ChannelAgents", "Configuration",
            "ChainClient", "ServiceHost", "ChannelService", "Simulator", "Scenarios", "Launcher", "LabRunner",
            "Commands", "ChannelSimulator", .arguments,
        ], excluding: ["Dashboard"]),

    // The command `plasma`.
    shell(
        "PlasmaCommands",
        uses: [
            "Waiting", "Primitives", "Crypto", "JSON", "ABI", "Chain", "ChainAccess", "PlasmaAgents",
            "Configuration", "ChainClient", "ServiceHost", "PlasmaService", "Simulator", "Scenarios", "Launcher",
            "LabRunner", "Commands", "PlasmaSimulator", .arguments,
        ], excluding: ["Dashboard"]),
    // The command `reserve`.
    shell(
        "ReserveCommands",
        uses: [
            "Primitives", "Health", "Crypto", "JSON", "ABI", "Chain", "ChainAccess", "FaultCatalog", "NodeAPI",
            "Configuration", "ChainClient", "Plans", "Launcher", "Commands", .arguments,
        ]),
    // The commands `gateway`, `chaos` and its shrinking.
    shell(
        "GatewayCommands",
        uses: [
            "Waiting", "Primitives", "JSON", "Chain", "GatewayAgents", "RPCServer", "Configuration", "ChainClient",
            "NodeHost", "GatewayService", "Launcher", "Commands", .arguments,
        ], excluding: ["Dashboard"]),
    // The command `anvil`, with its options and its periodic saves.
    shell(
        "DropInCommands",
        uses: [
            "Platform", "Waiting", "Primitives", "Compression", "Crypto", "JSON", "Chain", "ChainAccess", "Incidents",
            "RPCServer", "NodeAPI", "ToolProfiles", "StateFiles", "Configuration", "ChainClient", "NodeHost",
            "DropInService", "ClientProfiles", "Launcher", "Commands", .arguments,
        ]),
    // The commands `fork`, and the cache in snapshots and `status`.
    shell(
        "ForkCommands",
        uses: [
            "Primitives", "JSON", "Chain", "Configuration", "ChainClient", "NodeHost", "DropInService",
            "ForkService", "Launcher", "Commands", .arguments,
        ]),
    // The commands `shards`, the operator's duties, and `load` through the router.
    shell(
        "ShardCommands",
        uses: [
            "Platform", "Waiting", "Primitives", "Health", "Crypto", "JSON", "ABI", "EVM", "Chain", "ChainAccess",
            "ChildChainContracts", "ChildChainAgents", "ShardContracts", "ShardAgents", "Coordination", "FaultCatalog",
            "NodeAPI", "Configuration", "ChainClient", "NodeHost", "ServiceHost", "ShardService", "Simulator",
            "Launcher", "Load", "Commands", "ShardSimulator", .arguments,
        ], excluding: ["Dashboard"]),
]

// The executable, with the list of its features.
let executable: [Target] = [
    program(
        "NodeCommand", in: "Sources/NodeCommand",
        uses: [
            "Commands", "EconomyCommands", "ChildChainCommands", "BridgeCommands", "CourtCommands", "DogecoinCommands",
            "ChannelCommands", "PlasmaCommands", "ReserveCommands", "GatewayCommands", "DropInCommands", "ForkCommands",
            "ShardCommands",
        ])
]

// What several tests share.
let samples: [Target] = [
    shell("Fixtures", uses: ["Primitives", "Compression"]),
    pure("SampleChain", uses: ["Primitives", "Crypto", "EVM", "Chain", "Validation", "SystemContracts", "Misconduct"]),
    pure("ContractCases", uses: ["Primitives", "Crypto", "ABI", "EVM", "NativeCalls"]),
    pure("SealMaker", uses: ["Primitives", "Crypto", "EVM", "Chain", "Validation", "EthereumChain", "Seals"]),
    shell("FuzzCases", uses: ["Primitives", "Crypto", "EVM", "Fixtures"]),
    shell(
        "MessageCases",
        uses: [
            "Primitives", "Crypto", "ABI", "EVM", "Chain", "Validation", "ChainAccess", "ChildChainContracts",
            "ChildChainAgents", "ShardContracts", "ShardAgents", "Simulator", "ShardSimulator", "FuzzCases",
        ]),
    pure("WasmCases", uses: ["Primitives", "Wasm"]),
    pure(
        "CourtCases",
        uses: [
            "Primitives", "ABI", "EVM", "Chain", "Validation", "Wasm", "CourtContracts", "CourtAgents",
            "SystemContracts", "SampleChain", "WasmCases",
        ]),
    shell(
        "ProofCases",
        uses: [
            "Primitives", "Crypto", "Chain", "Validation", "FaultProofs", "SystemContracts", "Consensus", "Misconduct",
            "Fixtures", "SampleChain",
        ]),
    shell(
        "RPCCases",
        uses: [
            "Primitives", "Crypto", "JSON", "EVM", "Chain", "Validation", "EthereumChain", "Calls", "FaultProofs",
            "SystemContracts", "Incidents", "RPCServer", "NodeAPI", "EthRPC", "ChainRPC", "EconomyService",
            "ChildChainService", "SampleChain", .nio,
        ]),
]

// A minimal feature, and a program that has it. It shows that a feature needs no edit outside its own folder.
let sampleFeature: [Target] = [
    pure("HeartbeatContracts", uses: ["Primitives", "ABI", "EVM", "Chain", "NativeCalls"]),
    pure("HeartbeatAgents", uses: ["Crypto", "ChainAccess", "HeartbeatContracts"]),
    shell(
        "HeartbeatService",
        uses: [
            "Waiting", "Crypto", "JSON", "ABI", "Chain", "Validation", "ChainAccess", "NativeCalls", "RPCServer",
            "EthRPC", "Configuration", "ChainClient", "NodeHost", "HeartbeatContracts", "HeartbeatAgents", .logging,
        ]),
    shell(
        "HeartbeatCommands",
        uses: ["ChainAccess", "Launcher", "Commands", "HeartbeatContracts", "HeartbeatService", .arguments]),
    program("SampleNode", uses: ["Commands", "DropInCommands", "HeartbeatCommands"]),
]

// Other people's tests, fuzzing and measurements: programs of their own, since they only make sense in release.
let trials: [Target] = [
    program(
        "conformance", in: "Tests/Programs/Conformance",
        uses: ["Primitives", "Crypto", "Trie", "EVM", "Chain", "Validation", "EthereumChain", "Fixtures", .arguments]),
    program(
        "conversations", in: "Tests/Programs/Conversations",
        uses: ["Primitives", "JSON", "Configuration", "ChainClient", "Launcher", "Fixtures", .arguments]),
    program(
        "fuzz", in: "Tests/Programs/Fuzz",
        uses: [
            "Platform", "Primitives", "EVM", "FuzzCases", "MessageCases", "CourtCases", "ProofCases", "RPCCases",
            .arguments,
        ],
        exclude: ["compare.py", "specs_oracle.py", "requirements.txt"]),
    program(
        "wasm-trial", in: "Tests/Programs/WasmTrial", uses: ["Primitives", "Crypto", "Wasm", "WasmCases"],
        exclude: ["bench.py", "compare.py", "requirements.txt"]),
    .target(name: "CAllocationCount", path: "Tests/Programs/Benchmarks/CAllocationCount"),
    program(
        "benchmarks", in: "Tests/Programs/Benchmarks/Benchmarks",
        uses: [
            "Primitives", "Crypto", "Curves", "EVM", "Chain", "Blobs", "Validation", "EthereumChain", "Seals",
            "FaultProofs",
            "NativeCalls", "EconomyContracts", "SystemContracts", "Node", "Misconduct", "Storage", "Launcher", "Load",
            "SampleChain", "SealMaker", "CAllocationCount", .arguments,
        ]),
]

// Grouped like Sources.
let basicsTests: [Target] = [
    tests("PrimitivesTests", uses: ["Primitives"]),
    tests("LinkModelTests", uses: ["Primitives", "LinkModel"]),
    tests("CryptoTests", uses: ["Primitives", "Permutations", "CurveLanes", "Crypto"]),
    tests("TrieTests", uses: ["Primitives", "Crypto", "Trie"]),
    tests("CurvesTests", uses: ["Primitives", "Curves"]),
    tests("HealthTests", uses: ["Primitives", "Health", "Chain", "EconomyAgents", "ChildChainAgents", "CourtAgents"]),
]

let blocksTests: [Target] = [
    tests("EVMTests", uses: ["Primitives", "Crypto", "EVM", "FuzzCases"]),
    tests("BlobTests", uses: ["Primitives", "Crypto", "Curves", "KZG", "Chain", "Blobs"]),
    tests("ChainTests", uses: ["Primitives", "Crypto", "Trie", "Chain", "Validation"]),
    tests(
        "ValidationTests",
        uses: [
            "Primitives", "Crypto", "Trie", "EVM", "Chain", "Validation", "FaultProofs", "Misconduct", "SampleChain",
        ]),
    tests(
        "EthereumChainTests",
        uses: ["Primitives", "Crypto", "EVM", "Chain", "Validation", "EthereumChain", "conformance"]),
    tests("SealsTests", uses: ["Primitives", "Crypto", "EthereumChain", "Seals", "SealMaker"]),
    tests("CallsTests", uses: ["Primitives", "EVM", "Chain", "Validation", "EthereumChain", "Calls", "SampleChain"]),
    tests(
        "ConformanceTests",
        uses: ["Primitives", "Crypto", "EVM", "Chain", "EthereumChain", "Launcher", "conformance"]),
]

let contractsTests: [Target] = [
    tests(
        "FaultProofsTests",
        uses: [
            "Primitives", "Crypto", "Trie", "JSON", "EVM", "Chain", "Blobs", "Validation", "FaultProofs",
            "SystemContracts", "Consensus", "Misconduct", "SampleChain", "ProofCases",
        ]),
    tests("WasmTests", uses: ["Primitives", "Crypto", "Wasm", "WasmCases"]),
    tests(
        "SystemContractsTests",
        uses: [
            "Primitives", "Crypto", "Trie", "ABI", "EVM", "Chain", "Validation", "FaultProofs", "Wasm", "NativeCalls",
            "Governance", "ChildChainContracts", "CourtContracts", "SystemContracts", "Misconduct", "SampleChain",
            "ContractCases",
        ]),
]

let featuresTests: [Target] = [
    tests(
        "EconomyTests",
        uses: [
            "Primitives", "Crypto", "ABI", "EVM", "Chain", "Validation", "FaultProofs", "ChainAccess", "NativeCalls",
            "Governance", "EconomyContracts", "EconomyAgents", "SystemContracts", "Misconduct", "SampleChain",
            "ContractCases",
        ]),
    tests(
        "ChildChainTests",
        uses: [
            "Primitives", "Crypto", "ABI", "EVM", "Chain", "Validation", "FaultProofs", "ChainAccess", "NativeCalls",
            "Governance", "ChildChainContracts", "ChildChainAgents", "SystemContracts", "FaultCatalog", "Node",
            "Misconduct", "Configuration", "Simulator", "ChildChainSimulator", "SampleChain", "ContractCases",
        ]),
    tests(
        "CourtTests",
        uses: [
            "Primitives", "Crypto", "ABI", "Chain", "Validation", "FaultProofs", "Wasm", "ChainAccess",
            "CourtContracts", "CourtAgents", "SystemContracts", "Misconduct", "Configuration", "Simulator",
            "CourtSimulator", "SampleChain", "ContractCases", "WasmCases", "CourtCases",
        ]),
    tests(
        "ChannelTests",
        uses: [
            "Primitives", "Crypto", "JSON", "Chain", "ChainAccess", "OffChain", "ChannelAgents", "Configuration",
            "ServiceHost", "ChannelService", "Simulator", "ChannelSimulator", .nioHTTP1,
        ]),
    tests(
        "PlasmaTests",
        uses: [
            "Primitives", "Crypto", "JSON", "ABI", "Chain", "ChainAccess", "OffChain", "PlasmaAgents", "Configuration",
            "ServiceHost", "PlasmaService", "Simulator", "PlasmaSimulator",
        ]),
    tests(
        "GatewayTests",
        uses: [
            "Primitives", "JSON", "Chain", "GatewayAgents", "RPCServer", "NodeAPI", "EthRPC", "Providers",
            "ChainClient", "GatewayService", .nio, .nioPosix,
        ]),
    tests(
        "ShardTests",
        uses: [
            "Primitives", "Crypto", "ABI", "EVM", "Chain", "Validation", "ChainAccess", "NativeCalls", "Governance",
            "ChildChainContracts", "ChildChainAgents", "ShardContracts", "ShardAgents", "SystemContracts", "Simulator",
            "ShardSimulator", "MessageCases",
        ]),
]

let nodeTests: [Target] = [
    tests("ConsensusTests", uses: ["Primitives", "Crypto", "Chain", "Consensus"]),
    tests(
        "NodeTests",
        uses: [
            "Primitives", "Crypto", "EVM", "Chain", "Blobs", "Validation", "FaultProofs", "SystemContracts",
            "Coordination", "Consensus", "Ranger", "Node", "Misconduct", "SampleChain",
        ]),
    tests(
        "MisconductTests",
        uses: [
            "Primitives", "Crypto", "EVM", "Chain", "Validation", "SystemContracts", "Consensus", "FaultCatalog",
            "Node", "Incidents", "Misconduct", "SampleChain",
        ]),
]

let processTests: [Target] = [
    tests(
        "NetworkTests",
        uses: ["Primitives", "LinkModel", "Crypto", "Chain", "Node", "Network", .nio, .nioPosix, .nioEmbedded]),
    tests(
        "StorageTests",
        uses: [
            "Platform", "Primitives", "Journals", "Crypto", "Trie", "EVM", "Chain", "Validation", "SystemContracts",
            "Replays", "Storage",
        ]),
    tests(
        "RPCTests",
        uses: [
            "Platform", "Waiting", "Primitives", "Health", "Compression", "Crypto", "Trie", "JSON", "EVM", "Chain",
            "Validation", "EthereumChain", "Calls", "FaultProofs", "SystemContracts", "Coordination", "Consensus",
            "FaultCatalog", "Ranger", "Incidents", "RPCServer", "NodeAPI", "EthJSON", "EthRPC", "ChainRPC",
            "SampleChain", "RPCCases", .nio, .nioPosix, .nioHTTP1,
        ]),
    tests("CallDecodingTests", uses: ["Primitives", "Crypto", "JSON", "ABI", "CallDecoding", "ContractCases"]),
    tests(
        "FollowerTests",
        uses: [
            "Primitives", "Crypto", "JSON", "EVM", "Chain", "Validation", "EthereumChain", "Seals", "Calls",
            "FaultProofs", "SystemContracts", "Misconduct", "Storage", "NodeAPI", "EthRPC", "ChainRPC", "ChainClient",
            "Follower", "NodeHost", "ClientProfiles", "Commands", "SampleChain", "SealMaker", "RPCCases", .nio,
            .nioPosix,
        ]),
    tests(
        "ChainClientTests",
        uses: [
            "Primitives", "Crypto", "JSON", "Chain", "FaultProofs", "ChainAccess", "OffChain", "Node", "NodeAPI",
            "Providers", "ChainClient",
        ]),
]

let toolsTests: [Target] = [
    tests(
        "LabTests",
        uses: [
            "Primitives", "JSON", "Chain", "FaultProofs", "FaultCatalog", "Incidents", "Configuration", "Plans", "Lab",
            "Scenarios",
        ]),
    tests(
        "SimulatorTests",
        uses: [
            "Primitives", "LinkModel", "Crypto", "ABI", "EVM", "Chain", "Blobs", "Validation", "FaultProofs",
            "ChainAccess", "EconomyAgents", "ChildChainContracts", "ChildChainAgents", "SystemContracts", "Consensus",
            "FaultCatalog", "Ranger", "Node", "Incidents", "Misconduct", "Configuration", "Plans", "Lab", "Simulator",
            "Scenarios", "ChannelSimulator", "ShardSimulator", "ChildChainSimulator",
        ]),
    tests(
        "LauncherTests",
        uses: [
            "COpenSSL", "Platform", "Waiting", "Primitives", "Health", "LinkModel", "Crypto", "JSON", "EVM", "Chain",
            "FaultProofs", "ChainAccess", "NativeCalls", "FaultCatalog", "Ranger", "Node", "Incidents", "Misconduct",
            "Network", "RPCServer", "NodeAPI", "EthJSON", "Configuration", "ChainClient", "Lab", "Launcher", "Load",
            "LabRunner", .nio, .nioPosix, .nioHTTP1,
        ]),
    tests("SignalTests", uses: ["Launcher"]),
    tests(
        "ProcessTests",
        uses: [
            "Primitives", "Health", "Compression", "Crypto", "JSON", "ABI", "EVM", "Chain", "Validation",
            "EthereumChain", "Calls", "FaultProofs", "ChainAccess", "EconomyContracts", "ChildChainContracts",
            "ChildChainAgents", "CourtAgents", "SystemContracts", "Coordination", "FaultCatalog", "Node", "Incidents",
            "Misconduct", "Storage", "RPCServer", "NodeAPI", "EthJSON", "ToolProfiles", "EthRPC", "StateFiles",
            "Configuration", "ChainClient", "NodeHost", "EconomyService", "ChildChainService", "ShardService",
            "GatewayService", "DropInService", "ForkService", "ClientProfiles", "Launcher", "Load", "Commands",
            "EconomyCommands", "ChildChainCommands", "ChannelCommands", "PlasmaCommands", "DropInCommands",
            "SampleChain", "RPCCases", .nio, .nioPosix, .nioHTTP1, .nioWebSocket, .logging,
        ]),
    tests(
        "StudyTests",
        uses: ["Primitives", "Markup", "JSON", "Ranger", "Incidents", "Configuration", "Lab", "Scenarios", "Studies"]),
    tests("CommandTests", uses: ["Commands", "NodeCommand", .arguments]),
    tests("TidyTests", uses: []),
]

let package = Package(
    name: "firetower",
    platforms: [.macOS(.v26)],
    products: [.executable(name: "node", targets: ["NodeCommand"])],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        // swift-nio compiles these in, and would accept any later version.
        .package(url: "https://github.com/apple/swift-atomics.git", exact: "1.3.0"),
        .package(url: "https://github.com/apple/swift-collections.git", exact: "1.6.0"),
    ],
    targets: [
        folder("Sources/Basics", basics), folder("Sources/Blocks", blocks), folder("Sources/Contracts", contracts),
        features(featureRules), folder("Sources/Contracts", assembly), folder("Sources/Node", node),
        folder("Sources/Process", process), features(featureServices), folder("Sources/Tools", tools),
        features(featureSimulators), features(featureCommands), executable, folder("Tests/Support", samples),
        folder("Tests/Support/SampleFeature", sampleFeature),
        trials, folder("Tests/Basics", basicsTests), folder("Tests/Blocks", blocksTests),
        folder("Tests/Contracts", contractsTests), folder("Tests/Features", featuresTests),
        folder("Tests/Node", nodeTests), folder("Tests/Process", processTests), folder("Tests/Tools", toolsTests),
    ].flatMap { $0 },
    swiftLanguageModes: [.v6]
)

// SwiftPM warns of a pinned package that no module names.
executable[0].dependencies.append(.product(name: "Atomics", package: "swift-atomics"))

if let generated = Context.environment["FIRETOWER_EMBEDDED_FILES"] {
    // The scripts generate this module themselves, because SwiftPM can crash when it runs a plugin (scripts/build.sh).
    package.targets.first { $0.name == "EmbeddedFiles" }?.path = generated
    package.targets += folder("Tests/Support/EntryPoint", [tests("EntryPointAnchor", uses: [])])
    // SwiftPM links all test modules into one program, so a filter alone would save no compilation.
    let selected: [String] = Context.environment["FIRETOWER_TEST_TARGETS"]?.split(separator: " ").map(String.init) ?? []
    if !selected.isEmpty {
        package.targets = targets(neededBy: selected + ["NodeCommand", "EntryPointAnchor"], among: package.targets)
    }
} else {
    package.targets.first { $0.name == "EmbeddedFiles" }?.plugins = ["EmbedFiles"]
    package.targets.append(.plugin(name: "EmbedFiles", capability: .buildTool()))
    for module in package.targets where module.isTest { module.dependencies.append("CTestDefaults") }
    package.targets += folder("Tests/Support", [.target(name: "CTestDefaults")])
}

/// The named modules and their dependencies. A module uses only modules above it, so one pass upwards finds all.
func targets(neededBy names: [String], among modules: [Target]) -> [Target] {
    var needed = Set(names)
    for module in modules.reversed() where needed.contains(module.name) {
        for case .byNameItem(let name, _) in module.dependencies { needed.insert(name) }
    }
    return modules.filter { needed.contains($0.name) }
}

extension Target.Dependency {
    static var nio: Self { .product(name: "NIOCore", package: "swift-nio") }
    static var nioPosix: Self { .product(name: "NIOPosix", package: "swift-nio") }
    static var nioHTTP1: Self { .product(name: "NIOHTTP1", package: "swift-nio") }
    static var nioWebSocket: Self { .product(name: "NIOWebSocket", package: "swift-nio") }
    static var nioEmbedded: Self { .product(name: "NIOEmbedded", package: "swift-nio") }
    static var logging: Self { .product(name: "Logging", package: "swift-log") }
    static var arguments: Self { .product(name: "ArgumentParser", package: "swift-argument-parser") }
}

/// A C library of the system: its name for pkg-config, and the packages that bring it.
func library(_ name: String, _ pkgConfig: String, apt: String, brew: String) -> Target {
    .systemLibrary(name: name, pkgConfig: pkgConfig, providers: [.apt([apt]), .brew([brew])])
}

/// Decides in values. Only pure modules and C libraries that compute may stand below it.
func pure(_ name: String, uses dependencies: [Target.Dependency] = [], excluding excluded: [String] = []) -> Target {
    .target(name: name, dependencies: dependencies, exclude: excluded, swiftSettings: .strict + .tuning(of: name))
}

/// Acts on the world: sockets, files, processes, clocks.
func shell(
    _ name: String, uses dependencies: [Target.Dependency],
    excluding excluded: [String] = []
) -> Target {
    .target(
        name: name, dependencies: dependencies, exclude: excluded, swiftSettings: .strict + .tuning(of: name))
}

func program(
    _ name: String, in path: String? = nil, uses dependencies: [Target.Dependency], exclude: [String] = []
) -> Target {
    .executableTarget(
        name: name, dependencies: dependencies, path: path, exclude: exclude, swiftSettings: .strict + .tuning(of: name)
    )
}

/// Tests with their vectors: `Fixtures` comes by itself.
func tests(_ name: String, uses dependencies: [Target.Dependency]) -> Target {
    .testTarget(name: name, dependencies: dependencies + ["Fixtures"], swiftSettings: .strict)
}

/// Modules that stand in one folder, each in a folder of its own name.
func folder(_ path: String, _ modules: [Target]) -> [Target] {
    for module in modules { module.path = "\(path)/\(module.name)" }
    return modules
}

/// Places each module in the folder of its feature: `CourtAgents` is in Sources/Features/Court.
func features(_ modules: [Target]) -> [Target] {
    for module in modules {
        let layer =
            ["Contracts", "Agents", "Service", "Simulator", "Commands"].first(where: module.name.hasSuffix) ?? ""
        module.path = "Sources/Features/\(module.name.dropLast(layer.count))/\(module.name)"
    }
    return modules
}

extension [SwiftSetting] {
    /// What a module is compiled with for the sake of speed, its own or the build's.
    ///
    /// The compilation mode is not set here, because Swift Build fails if a module's options change it. The scripts
    /// compile whole modules (scripts/build.sh).
    static func tuning(of module: String) -> Self {
        var (always, debug, release): ([String], [String], [String]) = ([], [], [])
        // Tests spend most of their time in these few, which seldom change. Their assertions stay.
        let hot: [String] = [
            "Primitives", "Journals", "Permutations", "Accelerated", "Crypto", "Trie", "Curves", "JSON", "ABI", "EVM",
            "Wasm", "HTTPHeads", "KZG", "CurveLanes", "AcceleratedWide",
        ]
        if hot.contains(module) { debug += ["-O", "-assert-config", "Debug"] }
        // These wait for nodes or people, and optimizing would make their build four times as long.
        let waiting = ["Configuration", "ClientProfiles", "Scenarios", "Studies", "Launcher", "LabRunner", "Examples"]
        // These handle thousands of messages a second.
        let busy = [
            "ServiceHost", "ChannelService", "PlasmaService", "ShardService", "GatewayService", "DropInService",
            "ForkService",
        ]
        let isIdleService = module.hasSuffix("Service") && !busy.contains(module)
        if waiting.contains(module) || module.hasSuffix("Commands") || isIdleService {
            release += ["-Onone"]
        }
        // Little time is spent in these, and less code is compiled sooner.
        let small =
            ["ChainAccess", "ChainClient", "ChainRPC", "Follower", "Lab", "Misconduct", "NodeHost", "OffChain"] + busy
        if small.contains(module) || module.hasSuffix("Agents") { release += ["-Osize"] }
        // Clang applies these only if the target is x86-64. `#if arch` would test the machine that runs the build.
        if module.hasPrefix("Accelerated") {
            let wide = module == "AcceleratedWide" ? ["-mavx512f", "-mavx512ifma"] : []
            always += (["-mbmi", "-mbmi2", "-mavx2"] + wide).flatMap { ["-Xcc", "-Xarch_x86_64", "-Xcc", $0] }
            always += ["-Xcc", "-Qunused-arguments"]
        }
        return flags(debug: always + debug, release: always + release) + internalOptions(of: module)
    }

    /// Options of the optimizers of Swift 6.3. A compiler rejects those that it does not know, so others get none.
    static func internalOptions(of module: String) -> Self {
        #if compiler(<6.4)
            // Limbs that are written one by one and read as a vector have to wait for the cache, and whether LLVM joins
            // them depends on the code around. Looking for such chances is also a tenth of the build.
            let always: [String] = ["-slp-schedule-budget=0", "-slp-threshold=9999"]
            var (debug, release): ([String], [String]) = (always, always)
            // These two passes over the interpreter would be half of the module's build.
            if module == "Wasm" {
                debug += ["-sil-disable-pass=early-redundant-load-elimination,redundant-load-elimination"]
            }
            // Each function begins a line of the cache, so its loops lie the same way wherever the linker puts it.
            if ["Primitives", "Accelerated", "EVM"].contains(module) { release += ["-align-all-functions=6"] }
            if module == "EVM" { release += ["-combiner-store-merging=false"] }
            // Swift 6.3.1 drops the hop back to the caller's actor at the end of a specialized async function, so that
            // the actor continues on another thread. Swift 6.4 does not have this bug (swiftlang/swift#89693).
            release += ["-sil-disable-pass=optimize-hop-to-executor"]
            return flags(debug: debug.flatMap { ["-Xllvm", $0] }, release: release.flatMap { ["-Xllvm", $0] })
        #else
            return []
        #endif
    }

    static func flags(debug: [String], release: [String]) -> Self {
        [.unsafeFlags(debug, .when(configuration: .debug)), .unsafeFlags(release, .when(configuration: .release))]
    }

    static var strict: Self {
        // Another compiler may have new warnings. `CI` is not the switch, because users build in their own CI too.
        let rejectsWarnings: Bool = Context.environment["FIRETOWER_WARNINGS_AS_ERRORS"] == "1"
        return (rejectsWarnings ? [.treatAllWarnings(as: .error)] : []) + [
            .strictMemorySafety(),
            .enableUpcomingFeature("ExistentialAny"),
            .enableUpcomingFeature("InternalImportsByDefault"),
            .enableUpcomingFeature("MemberImportVisibility"),
            .enableUpcomingFeature("InferIsolatedConformances"),
            .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
        ]
    }
}
