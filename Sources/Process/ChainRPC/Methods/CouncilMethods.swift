import Calls
import Chain
import EthRPC
import Incidents
import JSON
import NativeCalls
import NodeAPI
import Primitives
import RPCServer
import Validation

/// council_*: who seals, who sealed, and why a round failed.
func councilMethods(_ context: RPCContext) -> [RPCMethod] {
    sealMethods(context) + [
        .asking(CouncilAPI.members) { block in
            let height = context.sealedHeight(block)
            return await context.node.sealers(at: height).map { CouncilReport($0.council, $0.committee, at: height) }
        },
        .asking(CouncilAPI.proposer) { block, round in
            let height = context.sealedHeight(block)
            let round = if let round { round } else { await context.node.rounds(at: height)?.currentRound ?? 0 }
            guard let sealers = await context.node.sealers(at: height) else { return nil }
            return (height, round, sealers.committee.proposer(height: height, round: round))
        },
        .reading(CouncilAPI.contracts) { () throws(RPCError) in
            guard case .own(let chain) = context.profile.rules else { return [] }
            do throws(JSONError) { return try chain.interfaces.map(ContractReport.init(_:)) } catch {
                throw .internalError("the ABI of a native contract is invalid: \(error)")
            }
        },
        .asking(CouncilAPI.heightRecords) { await context.node.records(at: context.sealedHeight($0)) },
        .asking(CouncilAPI.roundSummary) { await context.node.rounds(at: context.sealedHeight($0)) },
    ]
}

/// What shows to others that a block is sealed.
private func sealMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        .asking(CouncilAPI.certificate) { block throws(RPCError) in
            guard let height = try context.height(of: block) else { return nil }
            let found = try reading { () throws(ChainReadError) in try context.chain.certificate(at: height) }
            guard let certificate = found else { return nil }
            return CertificateReport(certificate, of: await context.node.sealers(at: height)?.committee)
        },
        .asking(CouncilAPI.skipEmptyBlocks) { height throws(RPCError) in
            guard case let head = context.chain.headHeight, height < head else { return nil }
            return try reading { () throws(ChainReadError) in
                try context.chain.heightWithTransactions(in: height + 1...head, isLowest: true)
            }
        },
        // The stored bytes are written without decoding them.
        RPCMethod(
            CouncilAPI.sealedBlock.description,
            .reading { arguments, writer throws(RPCError) in
                guard let height = try context.height(of: arguments.parameters(of: CouncilAPI.sealedBlock)),
                    let block = try reading({ () throws(ChainReadError) in
                        try context.chain.encodedSealedBlock(at: height)
                    })
                else { return writer.null() }
                writer.hex(block)
            }),
        .asking(CouncilAPI.genesis) { if case .own(let chain) = context.profile.rules { chain.genesis } else { nil } },
        .asking(CouncilAPI.decision) { block in
            let height = context.sealedHeight(block)
            return await context.node.watchReport().eras?.decision(at: height)
        },
        .asking(CouncilAPI.history) { await context.node.councilHistory(before: context.sealedHeight($0)) },
    ]
}

extension RPCContext {
    /// The height that an argument means: the one being sealed now where it was left out or is `pending`.
    fileprivate func sealedHeight(_ block: BlockReference?) -> Height {
        switch block {
        case .latest: chain.headHeight
        case .height(let height): height
        case nil, .pending, .hash: chain.headHeight + 1
        }
    }
}
