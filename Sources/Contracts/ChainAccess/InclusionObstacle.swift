public import Chain
public import Primitives

/// Why a transaction is not included. Commands that wait and the `*.blocked` findings take their words from here.
public struct InclusionObstacle: Hashable, Sendable, CustomStringConvertible {
    public enum Cause: Sendable {
        case halted, stalled, censored, reverts, funds, fee, nonce, gasLimit
        /// A node rejects it for another reason, or nothing explains the delay.
        case other
    }

    public let cause: Cause
    /// A clause in lower case.
    public var message: String
    /// What to do, as a sentence. Nil if the message says that already.
    public let advice: String?

    public init(_ cause: Cause, _ message: String, advice: String? = nil) {
        (self.cause, self.message, self.advice) = (cause, message, advice)
    }

    public var description: String { advice.map { "\(message). \($0)" } ?? message }

    /// For an account whose balance is known to be too low.
    public static func funds(of account: Address, _ message: String) -> InclusionObstacle {
        InclusionObstacle(.funds, message, advice: "Run `firetower fund \(account) AMOUNT`.")
    }

    /// For a transaction of `account` that could not be submitted.
    public init(_ failure: ChainError, of account: Address) {
        switch (failure, failure.rejection) {
        case (.unaffordable, _), (_, .insufficientFunds): self = .funds(of: account, failure.description)
        case (_, .reverted): self.init(.reverts, failure.description, advice: "The contract rejects the call.")
        case (_, .aboveBlockGasLimit): self.init(.gasLimit, failure.description, advice: Self.gasLimitAdvice)
        case (_, .stopped): self.init(.halted, failure.description, advice: Self.haltAdvice)
        default: self.init(.other, failure.description)
        }
    }

    /// Nil if the transaction has succeeded.
    public init?(_ result: TransactionResult, of account: Address) {
        guard let failure = result.failure else { return nil }
        switch result {
        case .included(let receipt):
            self.init(.reverts, failure, advice: "See `firetower trace \(receipt.transaction)`.")
        case .dropped(let rejection): self.init(.rejected(rejection), of: account)
        case .replaced, .rolledBack: self.init(.other, failure)
        }
    }

    public static let haltAdvice: String =
        "`firetower status` shows the fault. `firetower recover` resumes a root chain from its last valid block, and a "
        + "child chain is rolled back or frozen by its parent."
    fileprivate static let gasLimitAdvice: String =
        "Send it again with less gas, or raise the limit with `firetower vote block.gaslimit GAS`."
}

/// The fields of a transaction that decide whether the next block can include it.
public struct TransactionTerms: Hashable, Sendable {
    public var nonce: UInt64 = 0
    public var gasLimit: Gas = 0
    /// In peb per gas.
    public var feeCap: UInt256 = 0
    public var value: UInt256 = 0

    public init() {}

    public init(_ transaction: Transaction) {
        (nonce, gasLimit) = (transaction.nonce, transaction.gasLimit)
        (feeCap, value) = (transaction.maxFeePerGas, transaction.value)
    }
}

extension ChainView {
    /// The pool is read for at most this many senders.
    private static var sendersMax: Int { 16 }

    /// Why the next transaction of one of `senders` is not included. Nil if it only needs a block.
    ///
    /// - Parameters:
    ///   - senders: Empty if they are not known. The censorship of any account is then reported.
    ///   - own: The only sender's next transaction, for the case that the pool does not show one.
    public func obstacle(for senders: [Address], sending own: Transaction? = nil) async -> InclusionObstacle? {
        let interference: InclusionObstacle? = await interference(with: senders)
        // A report of censorship outlasts its cause, so a transaction's own defects come first.
        if let interference, interference.cause != .censored { return interference }
        do throws(ChainError) {
            for sender in senders.prefix(Self.sendersMax) {
                guard let terms = try await firstPooled(of: sender) ?? own.map(TransactionTerms.init) else { continue }
                if let found = try await obstacle(to: terms, of: sender) { return found }
            }
            return interference
        } catch {
            return interference ?? InclusionObstacle(.other, error.description)
        }
    }

    private func obstacle(to terms: TransactionTerms, of sender: Address) async throws(ChainError) -> InclusionObstacle?
    {
        let subject: String = "the transaction of \(sender) with nonce \(terms.nonce)"
        let balance: UInt256 = try await balance(of: sender, at: .latest)
        let (gasLimit, baseFee): (Gas, UInt256) = (try await head().gasLimit, try await fees().baseFee)
        // Read last, so that nothing above is held against a transaction that a block has included meanwhile.
        let next: UInt64 = try await nonce(of: sender, at: .latest)
        guard terms.nonce >= next else { return nil }
        if terms.nonce > next {
            // The pool may have got the missing one since it was read.
            guard try await nonce(of: sender, at: .pending) <= terms.nonce else { return nil }
            return InclusionObstacle(
                .nonce, "\(subject) waits for one with nonce \(next)", advice: "Send a transaction with that nonce.")
        }
        if terms.gasLimit > gasLimit {
            return InclusionObstacle(
                .gasLimit, "\(subject) asks for \(terms.gasLimit.grouped) gas, and a block has \(gasLimit.grouped)",
                advice: InclusionObstacle.gasLimitAdvice)
        }
        if terms.feeCap < baseFee {
            return InclusionObstacle(
                .fee, "\(subject) offers \(terms.feeCap.grouped) peb per gas, and the base fee is \(baseFee.grouped)",
                advice: "Replace that transaction with one that pays a higher fee.")
        }
        // A fee payer may pay for the gas, so only the value is certain to come from the sender.
        guard terms.value > balance else { return nil }
        let (needed, found): (String, String) = terms.value.formattedKLAY(versus: balance)
        return .funds(of: sender, "\(subject) sends \(needed), and the balance is \(found)")
    }

    public func interference(with senders: [Address]) async -> InclusionObstacle? { nil }

    public func firstPooled(of account: Address) async throws(ChainError) -> TransactionTerms? { nil }
}
