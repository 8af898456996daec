import Chain
import Consensus
import EVM
import Primitives
import Ranger

extension Note {
    /// The note as one line of a node's log or of a simulation's trace.
    public var logText: String {
        switch self {
        case .sealed(let height, let round, let block, let transactions):
            return "sealed \(height) \(block.short) round \(round), \(transactions.counted("transaction"))"
        case .contractSaid(let remark, let height):
            // Quoted, so that it stays on one line and contains no terminal control codes.
            let text = String(decoding: remark.text, as: UTF8.self).debugDescription
            return "vmLog of \(remark.contract) in block \(height): \(text)"
        case .roundChanged(let height, let round, let why): return "round \(round) of height \(height) failed: \(why)"
        case .proposalRefused(let height, let round, let proposer, let why):
            return "refused the proposal of \(proposer.short) for height \(height), round \(round): \(why)"
        case .conflict(let conflict):
            let (first, second) = (conflict.first, conflict.second)
            return """
                \(first.validator.short) signed two \(first.vote.kind.plural) for height \(first.vote.height), \
                round \(first.vote.round): \(first.vote.block.short) and \(second.vote.block.short)
                """
        case .fault(let id, let fault): return "FAULT \(id.short): \(fault)"
        case .proofRefused(let id, let why): return "rejected report \(id.short): \(why)"
        case .falseReport(let sender): return "\(sender.short) has sent a false fault report"
        case .blockRefused(let height, let why), .sealsRejected(let height, _, let why):
            return "refused block \(height): \(why)"
        case .voteLogRepaired(let bytes): return "vote log tail repaired, \(bytes.counted("byte"))"
        case .peerUp(let name, let address): return "connected to \(name) (\(address.short))"
        case .peerDown(let name): return "disconnected from \(name)"
        case .peerPenalised(let address, let why): return "dropped peer \(address.short): \(why)"
        case .syncing(let from, let to): return "catching up from \(from) to \(to)"
        case .votesLost:
            return "the vote log is missing: this validator will not vote until its peers report what it signed"
        case .votesAgain(let height, let recalled):
            return "voting resumes at height \(height); recovered \(recalled.counted("earlier vote")) from peers"
        case .halted(let why): return "node halted: \(why)"
        case .rolledBack(let height, let era): return "the chain resumes from block \(height) in era \(era)"
        case .stopped(let head, let stop):
            let signers = stop.guilty.map(\.hex).joined(separator: ", ")
            return """
                STOPPED at block \(head): \(stop.reason) (block \(stop.block))\
                \(signers.isEmpty ? "" : ", signed by \(signers)"). Blocks up to \(head) are served as the last good \
                state; transactions are refused. \(stop.advice)
                """
        case .keyClash(let address, let first, let second):
            return "same key at two addresses: \(address) at \(first) and at \(second)"
        case .unrequestedOverride(let height, let text):
            return "block \(height) has an override that no client requested: \(text)"
        case .blobs(let note): return note.text
        case .remark(let text): return text
        }
    }
}
