import Chain
public import EVM
public import Primitives

/// One value of the state that somebody reports otherwise than the correct execution gives it.
public struct StateDifference: Sendable, Hashable {
    /// The raw values are part of the JSON output.
    public enum Field: String, Sendable, CaseIterable {
        /// The values are 1 for an account that exists, and 0 for none.
        case existence
        case balance, nonce
        /// The values are hashes.
        case code
        case storage
        /// On a fork: 1 if the contract still has its storage of the origin, and 0 if SELFDESTRUCT has erased that.
        case originStorage
    }

    public var account: Address
    public var field: Field
    public var slot: UInt256?
    public var correct: UInt256
    public var reported: UInt256
    /// The reported code, if it is known and short.
    public var code: Bytes?

    /// Nil if the values are equal.
    public init?(_ field: Field, of account: Address, slot: UInt256? = nil, correct: UInt256, reported: UInt256) {
        guard correct != reported else { return nil }
        (self.account, self.field, self.slot, self.correct, self.reported) = (account, field, slot, correct, reported)
    }

    /// For decoders, which fill in every field.
    package static let blank: StateDifference = all(of: .zero, correct: nil, reported: Account())[0]

    /// A new account shows by its fields, unless it has none.
    public static func all(of address: Address, correct: Account?, reported: Account?) -> [StateDifference] {
        let (own, other): (Account, Account) = (correct ?? Account(), reported ?? Account())
        let fields: [StateDifference] = [
            Self(.balance, of: address, correct: own.balance, reported: other.balance),
            Self(.nonce, of: address, correct: UInt256(own.nonce), reported: UInt256(other.nonce)),
            Self(.code, of: address, correct: UInt256(own.codeHash), reported: UInt256(other.codeHash)),
        ].compactMap(\.self)
        let existence: StateDifference? = .init(
            .existence, of: address, correct: correct == nil ? 0 : 1, reported: reported == nil ? 0 : 1)
        return (reported == nil || fields.isEmpty ? [existence].compactMap(\.self) : []) + fields
    }

    /// Code and storage come first, then balances by their difference. Fees and nonces only follow from a forgery.
    var weight: (Int, UInt256) {
        switch field {
        case .code, .storage, .originStorage: (2, 0)
        case .balance: (1, max(correct, reported) - min(correct, reported))
        case .existence, .nonce: (0, 0)
        }
    }

    /// Such as "the balance of 0x…".
    public var subject: String { "\(slot.map { "slot \($0)" } ?? "the \(field.rawValue)") of \(account)" }

    /// Both values for people.
    public var texts: (correct: String, reported: String) {
        func text(_ value: UInt256) -> String {
            switch field {
            case .existence: value.isZero ? "none" : "exists"
            case .originStorage: value.isZero ? "erased" : "kept"
            case .code: value.hash == Account.emptyCodeHash ? "no code" : "code with hash \(value.hash.short)"
            case .balance, .nonce, .storage: value <= UInt256(UInt64.max) ? "\(value)" : value.hash.hex
            }
        }
        guard field != .balance else {
            let (own, other): (String, String) = correct.formattedKLAY(versus: reported)
            return (own, other)
        }
        return (
            text(correct),
            code.map { $0.count <= 32 ? "the code \($0.hex)" : "\($0.count.counted("byte")) of code" } ?? text(reported)
        )
    }

    /// What was forged, and by how much.
    public var sentence: String {
        let (own, other): (String, String) = texts
        switch field {
        case .existence: return "\(account) is \(reported.isZero ? "deleted" : "created as an empty account")"
        case .balance:
            let amount: UInt256 = max(correct, reported) - min(correct, reported)
            let size: String = amount.formattedKLAY(versus: 0).own
            return "\(account) has \(size) too \(reported > correct ? "much" : "little"): \(other) instead of \(own)"
        case .originStorage: return "the storage that \(account) has from the origin is \(other) instead of \(own)"
        case .code: return "\(account) has \(other) instead of \(own)"
        case .nonce: return "\(subject) is \(other) instead of \(own)"
        case .storage:
            let name: String = slot.map { $0 <= UInt256(UInt64.max) ? "\($0)" : $0.hash.hex } ?? ""
            return "slot \(name) of \(account) is \(other) instead of \(own)"
        }
    }
}

extension UInt256 {
    fileprivate init(_ hash: Hash32) { self.init(bigEndian: hash.bytes) }
}
