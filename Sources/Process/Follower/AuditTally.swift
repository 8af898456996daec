public import Primitives
import Seals

/// What an audit counts.
public struct AuditTally: Hashable, Sendable {
    /// What one validator did.
    public struct Work: Hashable, Sendable {
        public fileprivate(set) var proposed: UInt64 = 0
        public fileprivate(set) var sealed: UInt64 = 0
        /// Rounds in which it was this validator's turn, and no block came of it.
        public fileprivate(set) var missed: UInt64 = 0
        /// Blocks that it might have sealed.
        public fileprivate(set) var due: UInt64 = 0
    }

    public private(set) var blocks: UInt64 = 0
    public private(set) var transactions: UInt64 = 0
    /// GoQuorum's, whose content only some nodes know.
    public private(set) var privateTransactions: UInt64 = 0
    /// Rounds that brought about no block.
    public private(set) var lostRounds: UInt64 = 0
    public private(set) var validators: [Address: Work] = [:]

    public init() {}

    mutating func count(transactions: Int, private hidden: Int, _ seals: SealReport?) {
        blocks += 1
        self.transactions += UInt64(transactions)
        privateTransactions += UInt64(hidden)
        guard let seals else { return }
        lostRounds += max(min(seals.round, UInt64(UInt32.max)), UInt64(seals.missed.count))
        validators[seals.proposer, default: Work()].proposed += 1
        for validator in seals.validators { validators[validator, default: Work()].due += 1 }
        for signer in seals.signers { validators[signer, default: Work()].sealed += 1 }
        for validator in seals.missed { validators[validator, default: Work()].missed += 1 }
    }

    /// Takes back a block that a rollback has discarded. Invalid seals were never counted, so no count goes below zero.
    mutating func uncount(transactions: Int, _ seals: SealReport) {
        var block: AuditTally = AuditTally()
        block.count(transactions: transactions, private: 0, seals)
        for count in [\AuditTally.blocks, \.transactions, \.lostRounds] {
            self[keyPath: count] -= min(self[keyPath: count], block[keyPath: count])
        }
        for (validator, done) in block.validators {
            var work: Work = validators[validator] ?? Work()
            for count in [\Work.proposed, \.sealed, \.missed, \.due] {
                work[keyPath: count] -= min(work[keyPath: count], done[keyPath: count])
            }
            validators[validator] = work == Work() ? nil : work
        }
    }
}

extension AuditTally: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            for count in [blocks, transactions, privateTransactions, lostRounds] { list.append(count) }
            list.list { list in
                for (validator, work) in validators.sorted(by: { $0.key < $1.key }) {
                    list.append(validator)
                    for count in [work.proposed, work.sealed, work.missed, work.due] { list.append(count) }
                }
            }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        (blocks, transactions) = (try list.uint64(), try list.uint64())
        (privateTransactions, lostRounds) = (try list.uint64(), try list.uint64())
        var entries = try list.list()
        while !entries.isAtEnd {
            let validator = try entries.address()
            var work = Work()
            (work.proposed, work.sealed) = (try entries.uint64(), try entries.uint64())
            (work.missed, work.due) = (try entries.uint64(), try entries.uint64())
            validators[validator] = work
        }
        try list.finish()
    }
}
