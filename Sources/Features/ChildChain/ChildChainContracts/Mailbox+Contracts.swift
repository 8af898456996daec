import ABI
import Chain
import EVM
import NativeCalls
import Primitives
import Validation

// The address of a contract on a frozen chain may be nobody's here, or somebody else's. So its funds go to a payee: the
// beneficiary that it has named, or else the account that created it. The views let contracts here, such as the token
// bridge, pay out what they hold for the users of a frozen chain and of its descendants.
extension Mailbox {
    func contractExits<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(MailboxABI.setBeneficiary) {
                (call: inout SystemCall<State>, beneficiary: Address) throws(NativeFailure<State.Failure>) in
                try call.setStorage(ExitProof.beneficiarySlot(of: call.caller), to: UInt256(beneficiary))
                try call.emit(MailboxABI.beneficiarySet, call.caller, beneficiary)
            },
            SystemFunction(MailboxABI.beneficiary) {
                (call: inout SystemCall<State>, account: Address) throws(NativeFailure<State.Failure>) in
                Address(lastBytesOf: try call.storage(ExitProof.beneficiarySlot(of: account)).hash)
            },
            SystemFunction(MailboxABI.leaveContract, body: leaveContract),
            SystemFunction(MailboxABI.refundContract, body: refundContract),
            SystemFunction(MailboxABI.exitPayee, body: exitPayee),
            SystemFunction(MailboxABI.exitWord, body: exitWord),
            SystemFunction(MailboxABI.isRefundDue, body: isRefundDue),
        ]
    }

    private func leaveContract<State: StateReader>(
        _ call: inout SystemCall<State>, _ line: [UInt64], _ account: Address, _ encoded: Bytes
    ) throws(NativeFailure<State.Failure>) {
        let (chains, proof) = try verify(encoded, for: line, &call)
        let payee = try requirePayee(of: account, in: chains.state, proof, &call)
        let balance = try call.proven { () throws(StateGap) in try chains.state.account(account)?.balance ?? 0 }
        try payOnce(.balance(account), balance, to: payee, on: chains, escrowedFor: line.count, &call)
    }

    /// Refunds the value of a message in transit that `takeBack` and `refundDescendant` skip.
    private func refundContract<State: StateReader>(
        _ call: inout SystemCall<State>, _ line: [UInt64], toParent: Bool, _ encoded: Bytes
    ) throws(NativeFailure<State.Failure>) {
        let (chains, proof) = try verify(encoded, for: line, &call)
        let (message, number) = (try provenMessage(in: proof, toParent: toParent, chains, &call), proof.messageNumber)
        var isDue = try number > received(toParent: toParent, chains, &call)
        if isDue, !toParent {
            // The parent may have frozen the chain and refunded the message itself.
            let lane = Lane(to: chains.id)
            let returned = try word(lane.slot(.takenBack), onParent: true, chains, &call)
            let skipped = try word(lane.slot(ofSkipped: number), onParent: true, chains, &call)
            isDue = UInt256(number) > returned || !skipped.isZero
        }
        let isOnParent = message.isRefundeeOnParent(toParent: toParent)
        // This chain still delivers the frozen chain's withdrawals, and refunds its own accounts by `takeBack`.
        try call.require(isDue && (line.count > 1 || !(toParent || isOnParent)), "no refund is due for this message")
        let home = isOnParent ? chains.parentState : chains.state
        let isContract = try call.isContract(message.refundee, in: home)
        try call.require(isContract, "\(message.refundee) is not a contract")
        var owner: Address = message.refundee
        if rules.hasEscrowRefunds {
            let named: UInt256 = try call.provenWord(ExitProof.beneficiarySlot(of: owner), in: home)
            let parent: UInt64 = lane(onParent: false, chains).chain
            if EscrowRequest.isEscrow(owner, naming: named, parent: parent, child: chains.id) {
                let slot: UInt256 = EscrowRequest.senderSlot(of: message, number: number)
                let sender: UInt256 = try call.proven { () throws(StateGap) in try home.storage(message.refundee, slot)
                }
                if !sender.isZero { owner = Address(lastBytesOf: sender.hash) }
            }
        }
        let payee = try requirePayee(of: owner, in: home, proof, &call)
        let claim = DescendantClaim.message(toParent: toParent, number: number)
        try payOnce(claim, message.value, to: payee, on: chains, escrowedFor: line.count, &call)
    }

    // MARK: Views

    /// Zero if the proof shows none. The mailbox's own address marks an escrow for the users of a child chain.
    private func exitPayee<State: StateReader>(
        _ call: inout SystemCall<State>, _ line: [UInt64], _ account: Address, _ encoded: Bytes
    ) throws(NativeFailure<State.Failure>) -> Address {
        let (chains, proof) = try verify(encoded, for: line, &call)
        return try payee(of: account, in: chains.state, proof, &call)
    }

    private func exitWord<State: StateReader>(
        _ call: inout SystemCall<State>, _ line: [UInt64], _ account: Address, _ slot: UInt256, _ encoded: Bytes
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        let state = try verify(encoded, for: line, &call).0.state
        return try call.proven { () throws(StateGap) in try state.storage(account, slot) }
    }

    /// Whether a message between the last chain and its parent was never delivered, or has failed without its sender
    /// ever being told. In the second case the proof has the message that reports the failure.
    private func isRefundDue<State: StateReader>(
        _ call: inout SystemCall<State>, _ line: [UInt64], toParent: Bool, _ number: UInt64, _ encoded: Bytes
    ) throws(NativeFailure<State.Failure>) -> Bool {
        let (chains, proof) = try verify(encoded, for: line, &call)
        // This chain still delivers the frozen chain's messages, and refunds its own by `takeBack`.
        guard try number <= received(toParent: toParent, chains, &call) else { return line.count > 1 }
        guard number > 0, proof.messageNumber > 0, line.count > 1 || toParent else { return false }
        guard try provenMessage(in: proof, toParent: !toParent, chains, &call).answers == number else { return false }
        return try proof.messageNumber > received(toParent: !toParent, chains, &call)
    }

    // MARK: Payees

    private func requirePayee<State: StateReader>(
        of account: Address, in state: WitnessLedger, _ proof: ExitProof, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Address {
        let payee = try payee(of: account, in: state, proof, &call)
        try call.require(payee != Self.address, "\(account) is an escrow, which only its depositors can withdraw from")
        try call.require(payee != .zero, "\(account) has named no beneficiary, and the proof shows no creator")
        return payee
    }

    private func payee<State: StateReader>(
        of account: Address, in state: WitnessLedger, _ proof: ExitProof, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Address {
        if try call.proven({ () throws(StateGap) in try state.hasKey(account) }) { return account }
        let named = try call.provenWord(ExitProof.beneficiarySlot(of: account), in: state)
        guard named.isZero else { return Address(lastBytesOf: named.hash) }
        guard createAddress(sender: proof.creator, nonce: proof.nonce) == account else { return .zero }
        // A factory is not paid, because it does not own what it creates. One that has destroyed itself has no nonce.
        let isOwner = try call.proven { () throws(StateGap) in
            guard try state.hasKey(proof.creator) else { return false }
            return try state.account(proof.creator)?.nonce ?? 0 > proof.nonce
        }
        return isOwner ? proof.creator : .zero
    }

    // MARK: Proofs

    /// The proof may have further headers, so that one proof serves every prefix of a line.
    private func verify<State: StateReader>(
        _ encoded: Bytes, for line: [UInt64], _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (ProvenLine, ExitProof) {
        guard let proof = ExitProof(decoding: encoded) else { throw call.reverted("the proof cannot be decoded") }
        try call.require(
            (1...ParentTerms.lineMax + 1).contains(line.count) && proof.headers.count >= line.count,
            "expected 1 to \(ParentTerms.lineMax + 1) chain ids, and a header for each")
        return (try lastFinalStates(of: line, Array(proof.headers.prefix(line.count)), proof.witness, &call), proof)
    }

    /// A word of the mailbox of the last chain or of its parent, which may be this chain.
    private func word<State: StateReader>(
        _ slot: UInt256, onParent: Bool, _ chains: ProvenLine, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        guard onParent else { return try call.provenWord(slot, in: chains.state) }
        return chains.line.count == 1 ? try call.storage(slot) : try call.provenWord(slot, in: chains.parentState)
    }

    private func lane(onParent: Bool, _ chains: ProvenLine) -> Lane {
        Lane(to: onParent ? chains.id : chains.line.dropLast().last ?? rules.chainID)
    }

    /// How many messages between the last chain and its parent were delivered.
    private func received<State: StateReader>(
        toParent: Bool, _ chains: ProvenLine, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt64 {
        try word(lane(onParent: toParent, chains).slot(.received), onParent: toParent, chains, &call).asUInt64 ?? .max
    }

    private func provenMessage<State: StateReader>(
        in proof: ExitProof, toParent: Bool, _ chains: ProvenLine, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Letter {
        let (lane, number) = (lane(onParent: !toParent, chains), proof.messageNumber)
        try call.require(number > 0, "the proof has no message")
        let previous = try word(lane.slot(ofLetter: number - 1), onParent: !toParent, chains, &call)
        let (messages, hash) = try read([proof.message], after: previous.hash, &call)
        let sent = try word(lane.slot(ofLetter: number), onParent: !toParent, chains, &call)
        try call.require(sent == UInt256(hash), "this is not message \(number)")
        return messages[0]
    }
}

extension WitnessLedger {
    /// Whether a private key controls the account. Code that the witness lacks counts as a contract's, so an account
    /// with a delegation that has named a beneficiary may be paid either way.
    fileprivate func hasKey(_ address: Address) throws(StateGap) -> Bool {
        guard let account = try account(address), account.hasCode else { return true }
        return (try? code(account.codeHash)).map(isDelegation) ?? false
    }
}
