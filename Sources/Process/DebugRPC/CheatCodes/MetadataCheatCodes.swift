import Calls
import Chain
import Crypto
import EVM
import EthRPC
import EthereumChain
import JSON
import Primitives
import RPCServer
import ToolProfiles

/// The methods with which tools ask a development node about itself.
func metadataCheatCodes(_ context: RPCContext) -> [RPCMethod] {
    let metadata = bothTools("metadata").map { name in
        RPCMethod(
            name, "Returns chain metadata: clientVersion, chainId, instanceId, latestBlockNumber, latestBlockHash.",
            result: "object",
            .reading { _, writer throws(RPCError) in try writer.metadata(context, in: context.dialect(of: name)) })
    }
    return metadata + [
        RPCMethod(
            "anvil_nodeInfo",
            "Returns node information in anvil's format: currentBlockNumber, currentBlockTimestamp, "
                + "currentBlockHash, hardFork, transactionOrder, environment, forkConfig.", result: "object",
            .reading { _, writer throws(RPCError) in try writer.nodeInfo(context) }),
        RPCMethod(
            "anvil_getGenesisTime", "Returns the timestamp of block 0.", result: "number",
            .reading { _, writer throws(RPCError) in
                guard let genesis = try context.blocks.block(at: 0) else { throw .headerNotFound }
                writer.number(genesis.header.timestamp)
            }),
    ]
}

extension Origin {
    fileprivate var json: JSONValue {
        [
            "chainId": .number(String(chainID)), "forkBlockNumber": .number(String(pin.number)),
            "forkBlockHash": .string(pin.hash.hex),
        ]
    }
}

extension JSONWriter {
    fileprivate mutating func metadata(_ context: RPCContext, in dialect: ToolProfile) throws(RPCError) {
        let head = try context.head()
        beginObject()
        name("clientVersion")
        string(context.clientVersion)
        name("chainId")
        number(context.profile.chainID)
        name("instanceId")
        hex(context.identity.map { keccak256($0.address) } ?? Hash32.zero)
        name("latestBlockNumber")
        number(head.header.number)
        name("latestBlockHash")
        hex(head.hash)
        if dialect.hasLongMetadata || context.origin != nil {
            name("forkedNetwork")
            value(context.origin?.pinned.json ?? .null)
        }
        if dialect.hasLongMetadata {
            // A snapshot's id contains its block, so nodes keep no list of snapshots.
            name("snapshots")
            value([:])
        }
        endObject()
    }

    fileprivate mutating func nodeInfo(_ context: RPCContext) throws(RPCError) {
        let (head, gasPrice) = (try context.head(), try context.gasPrice(as: context.cheatCodes.tool))
        beginObject()
        name("currentBlockNumber")
        quantity(head.header.number)
        name("currentBlockTimestamp")
        number(head.header.timestamp)
        name("currentBlockHash")
        hex(head.hash)
        name("hardFork")
        string(context.profile.fork(of: head.header).rawValue.uppercased())
        name("transactionOrder")
        string(context.cheatCodes.tool.ordersByArrival ? "fifo" : "fees")
        name("environment")
        beginObject()
        name("baseFee")
        quantity(head.header.baseFee)
        name("chainId")
        number(context.profile.chainID)
        name("gasLimit")
        quantity(head.header.gasLimit)
        name("gasPrice")
        quantity(gasPrice)
        endObject()
        name("forkConfig")
        value([
            "forkUrl": context.origin.map { .string($0.name) } ?? .null,
            "forkBlockNumber": context.origin.map { .number(String($0.pinned.pin.number)) } ?? .null,
            "forkRetryBackoff": .null,
        ])
        endObject()
    }
}
