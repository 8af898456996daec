import Chain
package import Primitives

/// A storage slot that counts things with deadlines, such as claims or child chains.
package struct DeadlineCounter: Sendable {
    let contract: Address
    let slot: UInt256

    package init(slot: UInt256, of contract: Address) {
        self.contract = contract
        self.slot = slot
    }
}

// How far an `EmptyRun` may reach. Proposers keep these limits, but they are no rules of validity.
extension ChainSpec {
    /// Anybody may run a challenger or a relayer, and no barrier knows those. A run would pass all their deadlines at once.
    ///
    /// - Parameter read: The word in a slot of a contract, before the run.
    package func mayDeriveBlocks<Failure: Error>(
        reading read: (Address, UInt256) throws(Failure) -> UInt256
    ) throws(Failure) -> Bool {
        guard rules.allowsEmptyRuns else { return false }
        for counter in deadlineCounters where try !read(counter.contract, counter.slot).isZero { return false }
        return true
    }

    /// The first height above `height` from which a vote changes a parameter. A run has the same ones throughout.
    package func nextVotedChange<Failure: Error>(
        after height: Height, reading read: (Address, UInt256) throws(Failure) -> UInt256
    ) throws(Failure) -> Height? {
        func word(_ slot: UInt256) throws(Failure) -> UInt256 { try read(SystemAddress.council, slot) }
        var heights: [Height] = []
        for parameter in ChainParameter.allCases {
            let terms: ParameterTerms = ParameterTerms(of: parameter)
            for index in (0..<(try terms.count(reading: word))).reversed() {
                let first: Height = try terms.term(index, reading: word).first
                guard first > height else { break }
                heights.append(first)
            }
        }
        return heights.min()
    }
}

extension BuildRequest {
    /// The same request, with its run shortened to what the parent's state allows. Other blocks may have been sealed
    /// since the client checked. The override keeps its id, so the client finds the actual length in the block.
    package func limitingRun<Ledger: LedgerReader>(
        reading ledger: Ledger, on chain: ChainSpec
    ) throws(Ledger.Failure) -> BuildRequest {
        guard let last = overrides.last, case .mine(let step, let run) = last.change, run > 0 else { return self }
        let height: Height = ancestry.height
        let state: BlockState<Ledger> = .init(
            before: height, parentHash: ancestry.parentHash, on: ledger, of: chain.fork)
        func read(_ contract: Address, _ slot: UInt256) throws(Ledger.Failure) -> UInt256 {
            try state.storage(contract, slot)
        }
        var allowed: UInt64 = try chain.mayDeriveBlocks(reading: read) ? run : 0
        if let change = try chain.nextVotedChange(after: height, reading: read) {
            allowed = min(allowed, change - height - 1)
        }
        var request: BuildRequest = self
        request.overrides[overrides.count - 1] = Override(id: last.id, .mine(step: step, run: allowed))
        return request
    }
}
