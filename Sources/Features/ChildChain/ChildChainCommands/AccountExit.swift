import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Crypto
import Primitives

/// What a forced exit has done.
package struct ExitResult: Sendable {
    /// One for each payment.
    package var lines: [String] = []
    /// What could not be withdrawn, and why.
    var failures: [String] = []

    static func += (result: inout ExitResult, other: ExitResult) {
        result.lines += other.lines
        result.failures += other.failures
    }

    static func paid(_ funds: String, of owner: Address, to payee: Address, by line: ExitLine) -> ExitResult {
        let target = (payee == owner ? "" : "\(payee) on ") + "chain \(line.payer.chainID)"
        return ExitResult(lines: ["withdrew \(funds) of \(owner) from chain \(line.id) to \(target)"])
    }

    static func lacksPayee(_ funds: String, of owner: Address) -> ExitResult {
        ExitResult(failures: [
            "\(funds) of the contract \(owner), which has no beneficiary or creator that could be paid"
        ])
    }

    func requireNoFailures() throws(ChainError) {
        guard failures.isEmpty else { throw .failed("cannot withdraw", reason: failures.joined(separator: "; ")) }
    }
}

// The KLAY of single accounts and contracts on the last chain.
extension ExitLine {
    func withdrawBalance(of account: Address, paidBy key: AccountKey) async throws(ChainError) -> ExitResult {
        var prover = ExitProver(self)
        let balance = try await client(last).balance(of: account, at: .height(height(last)))
        guard !balance.isZero, try await prover.progress(of: .balance(account)).isZero else { return ExitResult() }
        guard try await prover.code(of: account, on: last).isEmpty else {
            return try await payContract(account, on: last, balance, prover, paidBy: key) {
                MailboxABI.leaveContract.data((ids, account, $0))
            }
        }
        let data =
            last == 0
            ? MailboxCall.leave(id, account, header: headers[0], witness: prover.proof.witness)
            : MailboxABI.leaveDescendant.data((ids, headers, prover.proof.witness, account))
        try await payer.send(.mailbox(data), from: key)
        return .paid(balance.formattedKLAY, of: account, to: account, by: self)
    }

    /// The index of the chain on which the refundee of a message in transit has its account.
    func home(of message: Letter, toParent: Bool) -> Int {
        message.isRefundeeOnParent(toParent: toParent) ? last - 1 : last
    }

    /// Refunds the messages in transit whose value belongs to contracts.
    func refundContracts(where isWanted: (Address) -> Bool, paidBy key: AccountKey) async throws(ChainError)
        -> ExitResult
    {
        var result = ExitResult()
        let rules: ChainRules = try await payer.genesis().rules
        guard rules.hasTreeRules else { return result }
        for toParent in last == 0 ? [false] : [false, true] {
            for (number, message) in try await messagesInTransit(toParent: toParent) {
                var prover = ExitProver(self)
                let (owner, index) = (message.refundee, home(of: message, toParent: toParent))
                guard !message.value.isZero, index >= 0, try await !prover.code(of: owner, on: index).isEmpty,
                    try await prover.progress(of: .message(toParent: toParent, number: number)).isZero
                else { continue }
                let requester: Address? = try await prover.requester(of: message, number: number, on: index)
                guard isWanted(requester ?? owner) else { continue }
                if !toParent {
                    let slots = [Lane(to: id).takenBackSlot, Lane(to: id).slot(ofSkipped: number)]
                    let words = try await prover.words(slots, of: SystemAddress.mailbox, on: last - 1)
                    guard UInt256(number) > words[0] || !words[1].isZero else { continue }
                }
                if let requester, !rules.hasEscrowRefunds {
                    result.failures.append(
                        "\(message.value.formattedKLAY) that \(requester) has sent through the bridge \(owner), because "
                            + "chain \(payer.chainID) lacks the \(FeatureEntry.escrowRefunds.name) amendment")
                    continue
                }
                try await prover.prove(message, number: number, toParent: toParent)
                result += try await payContract(requester ?? owner, on: index, message.value, prover, paidBy: key) {
                    MailboxABI.refundContract.data((ids, toParent, $0))
                }
            }
        }
        return result
    }

    /// - Parameter call: Makes the call of the mailbox from the encoded proof.
    private func payContract(
        _ contract: Address, on index: Int, _ amount: UInt256, _ prover: ExitProver, paidBy key: AccountKey,
        _ call: (Bytes) -> Bytes
    ) async throws(ChainError) -> ExitResult {
        var prover = prover
        let funds = amount.formattedKLAY
        guard try await payer.genesis().rules.hasTreeRules else {
            return ExitResult(failures: [
                "\(funds) of the contract \(contract), because chain \(payer.chainID) has the rules of an older version"
            ])
        }
        guard let payee = try await prover.payee(of: contract, on: index), payee != SystemAddress.mailbox else {
            return .lacksPayee(funds, of: contract)
        }
        try await payer.send(.mailbox(call(prover.proof.encoded)), from: key)
        return .paid(funds, of: contract, to: payee, by: self)
    }
}
