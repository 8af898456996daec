import Node

/// What a run came across. Seeds that never come to a place prove nothing about it.
public enum Reach: Int, CaseIterable, Sendable {
    case roundChange, laterRound, reproposal, refusedProposal, refusedBlock
    case conflict, fault, refusedProof, penalty, keyClash
    case catchingUp, lostVotes, recollection, standstill, wayBack, newCouncil
    case crash, tornVote, wholeVote, damagedLog, damagedBlock, clock, oneWay, partition
    case garbledMessage, double, usurper, insistence, journal, restoredDisk
}

extension Reach: CustomStringConvertible {
    public var description: String {
        switch self {
        case .roundChange: "round changes"
        case .laterRound: "blocks sealed in a later round"
        case .reproposal: "blocks re-proposed"
        case .refusedProposal: "proposals rejected"
        case .refusedBlock: "sealed blocks rejected"
        case .conflict: "conflicting votes"
        case .fault: "faults proven"
        case .refusedProof: "proofs rejected"
        case .penalty: "peers penalised"
        case .keyClash: "keys seen at two addresses"
        case .catchingUp: "nodes that had to catch up"
        case .lostVotes: "vote logs lost"
        case .recollection: "validators that resumed voting"
        case .standstill: "nodes halted by a fault"
        case .wayBack: "rollbacks"
        case .newCouncil: "council changes"
        case .crash: "crashes between two actions"
        case .tornVote: "torn vote log writes"
        case .wholeVote: "votes written but never confirmed"
        case .damagedLog: "vote logs damaged"
        case .restoredDisk: "disks restored from a backup"
        case .damagedBlock: "damaged blocks served"
        case .clock: "clock jumps"
        case .oneWay: "one-way message losses"
        case .partition: "partitions"
        case .garbledMessage: "messages with a corrupted field"
        case .double: "duplicated nodes"
        case .usurper: "unauthorized recovery records"
        case .insistence: "transactions resubmitted"
        case .journal: "transactions restored from a journal"
        }
    }
}

extension Note {
    /// Where this note shows that a run has been.
    var reach: Reach? {
        switch self {
        case .roundChanged: .roundChange
        case .sealed(_, let round, _, _) where round > 0: .laterRound
        case .proposalRefused: .refusedProposal
        case .blockRefused, .sealsRejected: .refusedBlock
        case .conflict: .conflict
        case .fault: .fault
        case .proofRefused: .refusedProof
        case .peerPenalised: .penalty
        case .keyClash: .keyClash
        case .syncing: .catchingUp
        case .votesLost: .lostVotes
        case .votesAgain: .recollection
        case .stopped: .standstill
        case .rolledBack: .wayBack
        default: nil
        }
    }
}
