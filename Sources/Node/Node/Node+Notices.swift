import Chain
public import FaultCatalog
import Primitives

extension Node {
    /// What the note adds to the evidence about faults. Hosts keep it, whatever they log.
    public func notice(of note: Note) -> FaultSign? {
        var sign: FaultSign? =
            switch note {
            case .proposalRefused(let height, let round, let proposer, _):
                .init(.notice(.proposalRefused), about: proposer, height: height, round: round)
            case .sealsRejected(let height, let sender, _): .init(.notice(.tooFewSeals), about: sender, height: height)
            case .peerPenalised(let peer, _): .init(.notice(.peerDropped), about: peer, height: tail.height + 1)
            case .falseReport(let sender): .init(.notice(.reportRejected), about: sender)
            case .unrequestedOverride(let height, _): .init(.notice(.unrequestedOverride), height: height)
            case .keyClash(let address, _, _): .init(.notice(.keyClash), about: address)
            case .voteLogRepaired: .init(.notice(.voteLogRepaired), about: address)
            case .stopped: .init(.notice(.stoppedFollowing))
            case .blobs(.rejected(let sender, let block)): .init(.notice(.blobRejected), about: sender, block: block)
            case .blobs(.unavailable(let height, let block)):
                .init(.notice(.blobUnavailable), height: height, block: block)
            case .blobs(.arrived(let height, let block)): .init(.notice(.blobArrived), height: height, block: block)
            case .sealed, .contractSaid, .roundChanged, .conflict, .fault, .proofRefused, .blockRefused, .peerUp,
                .peerDown, .syncing, .votesLost, .votesAgain, .halted, .rolledBack, .remark:
                nil
            }
        let height: Height = sign?.height ?? .max
        sign?.era = eras.recovery(at: height)?.era ?? 0
        return sign
    }
}
