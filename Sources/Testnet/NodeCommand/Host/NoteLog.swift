import Chain
import Consensus
import EVM
import Logging
import Node
import Primitives
import Ranger

extension Logger {
    /// Puts a note into words.
    func write(_ note: Note) {
        switch note {
        case .sealed(let height, let round, let block, let transactions):
            info("sealed \(height) \(block.short) round \(round), \(transactions) transactions")
        case .contractSaid(let remark, let height):
            // Quoted, so that it is one line, and nothing that a terminal obeys.
            info(
                "vmLog of \(remark.contract) in block \(height): \(String(decoding: remark.text, as: UTF8.self).debugDescription)"
            )
        case .roundChanged(let height, let round, let why):
            notice("round \(round) of height \(height) failed: \(why)")
        case .proposalRefused(let height, let round, let proposer, let why):
            warning("refused the proposal of \(proposer.short) for height \(height), round \(round): \(why)")
        case .conflict(let conflict):
            let (first, second) = (conflict.first, conflict.second)
            warning(
                """
                \(first.validator.short) signed two \(first.vote.kind)s for height \(first.vote.height), \
                round \(first.vote.round): \(first.vote.block.short) and \(second.vote.block.short)
                """)
        case .fault(let id, let fault): critical("FAULT \(id.short): \(fault)")
        case .proofRefused(let id, let why): warning("rejected report \(id.short): \(why)")
        case .blockRefused(let height, let why): error("refused block \(height): \(why)")
        case .peerUp(let name, let address): info("connected to \(name) (\(address.short))")
        case .peerDown(let name): info("lost \(name)")
        case .peerPenalised(let address, let why): warning("dropped peer \(address.short): \(why)")
        case .syncing(let from, let to): info("catching up from \(from) to \(to)")
        case .votesLost:
            warning("the vote log is gone: this validator keeps silent until the others have told what it has signed")
        case .votesAgain(let height, let recalled):
            notice("votes again from height \(height) on; votes that others remembered: \(recalled)")
        case .halted(let why): critical("stopped taking part: \(why)")
        case .continued(let height, let era):
            notice("the chain goes on from block \(height), in era \(era)")
        case .stopped(let head, let stop):
            let signers = stop.guilty.map(\.hex).joined(separator: ", ")
            critical(
                """
                STOPPED at block \(head): \(stop.reason) (block \(stop.block))\
                \(signers.isEmpty ? "" : ", signed by \(signers)"). Blocks up to \(head) are served as the last good \
                state; transactions are refused. \(stop.advice)
                """)
        case .keyClash(let address, let first, let second):
            warning("same key at two addresses: \(address) at \(first) and at \(second)")
        case .remark(let text): warning("\(text)")
        }
    }
}
