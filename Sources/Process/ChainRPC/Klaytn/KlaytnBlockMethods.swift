import Calls
import Chain
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer

/// Blocks of one question with their consensus information; Kaia gives 51.
private let rangeMax: Height = 64

/// What Klaytn tells of blocks beside Ethereum: who sealed them, and who was paid.
func klaytnBlockMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    [
        RPCMethod(
            KaiaMethod.klay_getBlockWithConsensusInfoByNumber.inNamespace(family),
            "Returns a block by number, with full transactions, proposer and committee.",
            [.required("block", .block)], result: "object or null",
            .asking { arguments, writer throws(RPCError) in
                let block = try context.block(arguments.block(0))
                try await context.consensusInfo(of: block, &writer)
            }),
        RPCMethod(
            KaiaMethod.klay_getBlockWithConsensusInfoByHash.inNamespace(family),
            "Returns a block by hash, with full transactions, proposer and committee.",
            [.required("hash", .hash)], result: "object or null",
            .asking { arguments, writer throws(RPCError) in
                let block = try context.block(.hash(arguments.hash(0)))
                try await context.consensusInfo(of: block, &writer)
            }),
        RPCMethod(
            KaiaMethod.klay_getBlockWithConsensusInfoByNumberRange.inNamespace(family),
            "Returns up to \(rangeMax) blocks keyed by number, each with full transactions, proposer and committee.",
            [.required("first", .block), .required("last", .block)], result: "object",
            .asking { arguments, writer throws(RPCError) in
                let (first, last) = (
                    try context.stateHeight(arguments.block(0)), try context.stateHeight(arguments.block(1))
                )
                guard first <= last, last - first < rangeMax else {
                    throw .invalidParameters(
                        "expected a range of 1 to \(rangeMax) blocks, found blocks \(first) to \(last)")
                }
                writer.beginObject()
                for height in first...last {
                    writer.name(text: UInt256(height).quantity)
                    try await context.consensusInfo(of: context.block(.height(height)), &writer)
                }
                writer.endObject()
            }),
        RPCMethod(
            EthMethod.eth_getHeaderByNumber.inNamespace(family), "Returns a block header by number.",
            [.required("block", .block)],
            result: "header or null",
            .reading { arguments, writer throws(RPCError) in
                try writer.headerOrNull(context.block(arguments.block(0)))
            }),
        RPCMethod(
            EthMethod.eth_getHeaderByHash.inNamespace(family), "Returns a block header by hash.",
            [.required("hash", .hash)],
            result: "header or null",
            .reading { arguments, writer throws(RPCError) in
                try writer.headerOrNull(context.block(.hash(arguments.hash(0))))
            }),
    ]
}

extension RPCError {
    static func missingKaiaBlock(_ reference: BlockReference) -> RPCError {
        switch reference {
        case .height(let height): .server("the block does not exist (block number: \(height))")
        case .hash(let hash): .server("the block does not exist (block hash: \(hash.hex))")
        case .latest, .pending: .server("the block does not exist")
        }
    }
}

extension RPCMethod {
    /// As in Kaia, the methods that return a block fail if it does not exist, instead of returning null.
    func refusingMissingBlocks(_ context: RPCContext) -> RPCMethod {
        guard identity.traits.content == .block || identity.traits.content == .blockReceipts else { return self }
        @Sendable func check(_ arguments: Arguments) throws(RPCError) {
            let reference: BlockReference = try arguments.looseBlock(0)
            guard try context.height(of: reference) != nil else { throw .missingKaiaBlock(reference) }
        }
        switch body {
        case .reading(let run):
            return replacing(
                .reading { arguments, writer throws(RPCError) in
                    try check(arguments)
                    try run(arguments, &writer)
                })
        case .asking(let run):
            return replacing(
                .asking { arguments, writer throws(RPCError) in
                    try check(arguments)
                    try await run(arguments, &writer)
                })
        case .immediate, .subscribing, .together: return self
        }
    }
}

extension RPCContext {
    /// The block, and beside its members who proposed and who was drawn to seal. Seals are told by
    /// council_certificate.
    fileprivate func consensusInfo(of block: LoadedBlock?, _ writer: inout JSONWriter) async throws(RPCError) {
        guard let block else { return writer.null() }
        let height = block.header.number
        let found = try reading { () throws(ChainReadError) in try chain.certificate(at: height) }
        let committee = height <= firstHeight ? nil : await node.sealers(at: height)?.committee
        writer.mayGrow(largeAnswers, "request the block and its receipts separately")
        try writer.block(block, hydrated: true, asReceipts: true) { writer in
            writer.name("round")
            if let found { writer.number(Int(clamping: found.round)) } else { writer.null() }
            writer.name("sigHash")
            writer.hex(block.hash)
            writer.name("proposer")
            if let found, let committee {
                writer.hex(committee.proposer(height: height, round: found.round).address)
            } else {
                writer.null()
            }
            writer.name("originProposer")
            if let committee { writer.hex(committee.proposer(height: height, round: 0).address) } else { writer.null() }
            writer.name("committers")
            writer.addresses(found?.signers ?? [])
            writer.name("committee")
            if let committee { writer.addresses(committee.members.map(\.address)) } else { writer.null() }
        }
    }
}
