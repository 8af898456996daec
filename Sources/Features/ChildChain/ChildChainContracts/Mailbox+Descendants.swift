import ABI
import Chain
import EVM
import NativeCalls
import Primitives
import Validation

// A frozen chain relays nothing for its own children. Their users withdraw here, as of the last checkpoints that were
// final in the frozen chain's last good block.
extension Mailbox {
    func descendantExits<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(MailboxABI.leaveDescendant, body: leaveDescendant),
            SystemFunction(MailboxABI.refundDescendant, body: refundDescendant),
            SystemFunction(MailboxABI.releaseDescendantBond, body: releaseDescendantBond),
        ]
    }

    private func leaveDescendant<State: StateReader>(
        _ call: inout SystemCall<State>, _ line: [UInt64], _ headers: [Bytes], _ witness: [Bytes], _ account: Address
    ) throws(NativeFailure<State.Failure>) {
        let chains = try provenLine(line, headers, witness, &call)
        let found = try call.proven { () throws(StateGap) in try chains.state.account(account) }
        try call.require(found?.hasCode != true, "\(account) is a contract on chain \(chains.id): it cannot leave")
        try payOnce(.balance(account), found?.balance ?? 0, to: account, on: chains, escrowedFor: line.count, &call)
    }

    private func releaseDescendantBond<State: StateReader>(
        _ call: inout SystemCall<State>, _ line: [UInt64], _ headers: [Bytes], _ witness: [Bytes]
    ) throws(NativeFailure<State.Failure>) {
        let chains = try provenLine(line, headers, witness, &call)
        let slots = RegistryCall.bondSlots(of: chains.id)
        let (owner, bond) = try call.proven { () throws(StateGap) in
            try (
                chains.parentState.storage(ChainRegistry.address, slots.owner),
                chains.parentState.storage(ChainRegistry.address, slots.bond)
            )
        }
        // The bond is on the descendant's parent, so it is not in the descendant's own escrow.
        try payOnce(.bond, bond, to: Address(lastBytesOf: owner.hash), on: chains, escrowedFor: line.count - 1, &call)
    }

    /// Refunds the value of the next messages that were in transit between the descendant and its parent.
    private func refundDescendant<State: StateReader>(
        _ call: inout SystemCall<State>, _ line: [UInt64], _ headers: [Bytes], _ witness: [Bytes], toParent: Bool,
        _ encoded: [Bytes]
    ) throws(NativeFailure<State.Failure>) {
        let chains = try provenLine(line, headers, witness, &call)
        let (up, down) = (Lane(to: line[line.count - 2]), Lane(to: chains.id))
        let (claim, source, lane): (DescendantClaim, WitnessLedger, Lane) =
            toParent ? (.withdrawals, chains.state, up) : (.deposits, chains.parentState, down)
        let received = toParent ? 0 : try call.provenWord(up.slot(.received), in: chains.state)
        let done = max(received, try progress(of: claim, on: chains, &call)).asUInt64 ?? .max
        let (messages, hash) = try read(
            encoded, after: try call.provenWord(lane.slot(ofLetter: done), in: source).hash, &call)
        let (last, overflows) = done.addingReportingOverflow(UInt64(messages.count))
        let sent = try call.provenWord(lane.slot(ofLetter: last), in: source)
        try call.require(
            !overflows && !messages.isEmpty && sent == UInt256(hash),
            "these are not the messages that follow number \(done)")
        try call.setStorage(claim.slot(on: line[...]), to: UInt256(last))
        for message in messages where !message.value.isZero {
            let home = message.isRefundeeOnParent(toParent: toParent) ? chains.parentState : chains.state
            // `refundContract` pays for contracts. A message without cover must not block later ones.
            guard try !call.isContract(message.refundee, in: home) else { continue }
            _ = try pay(message.value, to: message.refundee, on: chains, escrowedFor: line.count, &call)
        }
    }

    // MARK: Paying

    func payOnce<State: StateReader>(
        _ claim: DescendantClaim, _ amount: UInt256, to account: Address, on chains: ProvenLine,
        escrowedFor count: Int, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let isPaid = try !progress(of: claim, on: chains, &call).isZero
        try call.require(!isPaid && !amount.isZero, "\(account) has nothing left to withdraw from chain \(chains.id)")
        try call.setStorage(claim.slot(on: chains.line[...]), to: 1)
        let isCovered = try pay(amount, to: account, on: chains, escrowedFor: count, &call)
        try call.require(isCovered, "chain \(chains.id) has less than its people have")
    }

    /// Pays out of the escrows of the first `count` chains, so that no chain takes the deposits of another's users.
    ///
    /// - Returns: False if one of them has too little. Nothing is paid then.
    private func pay<State: StateReader>(
        _ amount: UInt256, to account: Address, on chains: ProvenLine, escrowedFor count: Int,
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bool {
        var totals: [(slot: UInt256, paid: UInt256)] = []
        for index in 1..<count {
            let held = try call.provenWord(Lane(to: chains.line[index]).slot(.held), in: chains.states[index - 1])
            let slot = DescendantClaim.total.slot(on: chains.line[...index])
            let paid = try call.storage(slot)
            guard paid <= held, amount <= held - paid else { return false }
            totals.append((slot, paid + amount))
        }
        guard try take(amount, from: Lane(to: chains.line[0]), &call) else { return false }
        for (slot, paid) in totals { try call.setStorage(slot, to: paid) }
        try call.transfer(amount, to: account)
        try call.emit(Self.left, chains.id, account, amount)
        return true
    }

    /// How far this chain, or one of the descendant's ancestors before the freeze, has paid `claim`.
    private func progress<State: StateReader>(
        of claim: DescendantClaim, on chains: ProvenLine, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        var progress = try call.storage(claim.slot(on: chains.line[...]))
        for index in 1..<chains.line.count {
            let slot = claim.slot(on: chains.line[index...])
            progress = max(progress, try call.provenWord(slot, in: chains.states[index - 1]))
        }
        return progress
    }

    // MARK: Proofs

    /// - Parameter line: Chain ids, from the frozen child down to the descendant.
    private func provenLine<State: StateReader>(
        _ line: [UInt64], _ headers: [Bytes], _ witness: [Bytes], _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> ProvenLine {
        try call.require(
            (2...ParentTerms.lineMax + 1).contains(line.count) && headers.count == line.count,
            "expected 2 to \(ParentTerms.lineMax + 1) chain ids, and a header for each")
        return try lastFinalStates(of: line, headers, witness, &call)
    }

    /// - Precondition: There is a header for each of one or more chains.
    func lastFinalStates<State: StateReader>(
        of line: [UInt64], _ headers: [Bytes], _ witness: [Bytes], _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> ProvenLine {
        var states = [try lastGoodState(of: line[0], headers[0], witness, &call)]
        try call.charge(SystemGas.hashing(headers.reduce(0) { $0 + $1.count }))
        let decoded = headers.compactMap { try? Header(rlp: $0) }
        try call.require(decoded.count == line.count, "one of the headers cannot be decoded")
        for index in 1..<line.count {
            try call.charge(ChildChain.keptMax * ProvenLine.wordGas)
            let final = try call.proven { () throws(StateGap) in
                try ChildChain.lastFinalBlock(of: line[index], at: Moment(decoded[index - 1]), in: states[index - 1])
            }
            try call.require(
                final == decoded[index].hash, "this is not the last final block of chain \(line[index])")
            states.append(states[0].state(of: decoded[index].stateRoot))
        }
        return ProvenLine(line: line, states: states)
    }
}
