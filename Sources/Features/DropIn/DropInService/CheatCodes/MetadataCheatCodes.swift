import Calls
import Chain
import DebugRPC
import EVM
import EmbeddedFiles
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// The methods with which tools ask a development node about itself.
func metadataCheatCodes(
    _ context: any NodeDescribing, _ session: DevelopmentSession,
    instance: @escaping @Sendable () throws(RPCError) -> Hash32
) -> [RPCMethod] {
    let metadata = CheatCodeMethod.anvil_metadata.withAliases.map { method in
        RPCMethod(
            method, "Returns chain metadata: clientVersion, chainId, instanceId, latestBlockNumber, latestBlockHash.",
            result: "object",
            .reading { _, writer throws(RPCError) in
                try writer.metadata(context, session, instance: instance(), in: context.dialect(of: method.name))
            })
    }
    let wallTime: RPCMethod? = context.cheatCodes.overrides.map { service in
        RPCMethod(
            CheatCodeMethod.anvil_getLastBlockWallTime,
            "Returns the real time at which this node got the latest block, in Unix milliseconds.",
            result: "number", .asking { _, writer in writer.number(await service.clock().headArrival) })
    }
    return metadata + [wallTime].compactMap(\.self) + [
        RPCMethod(
            CheatCodeMethod.anvil_nodeInfo,
            "Returns node information in anvil's format: currentBlockNumber, currentBlockTimestamp, "
                + "currentBlockHash, hardFork, transactionOrder, environment, forkConfig.", result: "object",
            .reading { _, writer throws(RPCError) in try writer.nodeInfo(context) }),
        RPCMethod(
            CheatCodeMethod.anvil_getGenesisTime, "Returns the timestamp of block 0.", result: "number",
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
    fileprivate mutating func metadata(
        _ context: any NodeDescribing, _ session: DevelopmentSession, instance: Hash32, in dialect: ToolProfile
    ) throws(RPCError) {
        let head = try context.head()
        beginObject()
        name("clientVersion")
        string(context.clientVersion)
        name("chainId")
        number(context.profile.chainID)
        name("instanceId")
        hex(instance)
        name("latestBlockNumber")
        number(head.header.number)
        name("latestBlockHash")
        hex(head.hash)
        if dialect.hasLongMetadata || context.origin != nil {
            name("forkedNetwork")
            value(context.origin?.pinned.json ?? .null)
        }
        if dialect.hasLongMetadata {
            name("clientSemver")
            let parts: [Substring] = context.clientVersion.split(separator: "/").map { $0.drop { $0 == "v" } }
            value(parts.first { $0.first?.isNumber == true }.map { .string(String($0)) } ?? .null)
            name("clientCommitSha")
            value(embeddedCommit().map { .string($0) } ?? .null)
            name("snapshots")
            let snapshots: [JSONObject.Member] = (context.cheatCodes.tool.showsSession ? session.snapshots : []).map {
                .init($0.id.quantity, .array([.number(String($0.height)), .string($0.block.hex)]))
            }
            value(.object(JSONObject(snapshots)))
        }
        endObject()
    }

    fileprivate mutating func nodeInfo(_ context: any NodeDescribing) throws(RPCError) {
        let (head, gasPrice) = (try context.head(), try context.gasPrice(as: context.cheatCodes.tool))
        let isNext: Bool = context.cheatCodes.tool.describesNextBlock
        let hardfork: String = context.profile.fork(of: head.header).rawValue
        beginObject()
        name("currentBlockNumber")
        quantity(head.header.number)
        name("currentBlockTimestamp")
        number(head.header.timestamp)
        name("currentBlockHash")
        hex(head.hash)
        name("hardFork")
        string(isNext ? hardfork.prefix(1).uppercased() + hardfork.dropFirst() : hardfork.uppercased())
        name("transactionOrder")
        string(context.cheatCodes.tool.ordersByArrival ? "fifo" : "fees")
        name("environment")
        beginObject()
        name("baseFee")
        quantity(isNext ? try context.nextBaseFee(after: head.header) : head.header.baseFee)
        name("chainId")
        number(context.profile.chainID)
        name("gasLimit")
        quantity(isNext ? try context.nextGasLimit(after: head.header) : head.header.gasLimit)
        name("gasPrice")
        quantity(gasPrice)
        endObject()
        name("network")
        string("ethereum")
        name("forkConfig")
        value([
            "forkUrl": context.origin.map { .string($0.name) } ?? .null,
            "forkBlockNumber": context.origin.map { .number(String($0.pinned.pin.number)) } ?? .null,
            "forkRetryBackoff": .null,
        ])
        if isNext { blobParameters(context.profile.blobSchedule, under: context.profile.fork(of: head.header)) }
        endObject()
    }

    /// A fork of this node prices blobs with them. Before Cancun, anvil reports those of Cancun.
    private mutating func blobParameters(_ schedule: BlobSchedule?, under fork: Fork) {
        let blobs: BlobRules = .init(
            schedule: schedule ?? BlobSchedule(Hardfork.cancun), under: fork >= .osaka ? .osaka : .prague)
        name("blobParams")
        value([
            "targetBlobCount": .number(String(blobs.schedule.target)),
            "maxBlobCount": .number(String(blobs.schedule.max)),
            "updateFraction": .quantity(blobs.schedule.baseFeeUpdateFraction), "minBlobFee": "0x1",
            "maxBlobsPerTx": .number(String(blobs.transactionBlobsMax)),
            "blobBaseCost": .number(String(fork >= .osaka ? BlobSchedule.blobBaseCost : 0)),
        ])
    }
}
