import Chain
import EVM
public import Primitives
import Validation

/// A change of one account at the end of a block, which no transaction has made.
public struct StateEdit: Hashable, Sendable {
    /// Where the block admits the change.
    public enum Record: String, CaseIterable, Sendable {
        /// A proof can then name the field.
        case accessList
        case hidden
        /// As if a client had used a cheat code, before the transactions.
        case override
    }

    let address: Address
    let record: Record
    private var balance: ValueEdit?
    private var nonce: ValueEdit?
    private var code: ValueEdit?
    private var slot: UInt256?
    private var value: ValueEdit?

    public init(_ address: Address, balance: ValueEdit, as record: Record) {
        (self.address, self.balance, self.record) = (address, balance, record)
    }

    init(_ path: String, _ reader: inout FaultReader) throws(FaultFileError) {
        let address: Address? = try reader.address("\(path).address")
        record = try reader.choice("\(path).as", among: Record.allCases.map { ($0.rawValue, $0) }) ?? .accessList
        (balance, nonce) = try (reader.edit("\(path).balance"), reader.edit("\(path).nonce", bits: 64))
        code = try reader.data("\(path).code", countMax: Override.codeBytesMax)
        slot = try reader.value("\(path).slot", "a number") { UInt256(decimalOrHex: $0[...]) }
        value = try reader.edit("\(path).set")
        try reader.rejectUnknown(in: path)
        guard let address else { throw FaultFileError(path, "address is missing") }
        self.address = address
        guard (slot == nil) == (value == nil), balance ?? nonce ?? code ?? value != nil else {
            throw FaultFileError(path, "expected balance, nonce, code, or both slot and set")
        }
    }

    func changes<Failure>(account: Account?, storage: (UInt256) throws(Failure) -> UInt256) throws(Failure) -> [Override
        .Change]
    {
        var changes: [Override.Change] = []
        if let balance { changes.append(.balance(address, balance.applied(to: account?.balance ?? 0))) }
        if let nonce {
            changes.append(.nonce(address, nonce.applied(to: UInt256(account?.nonce ?? 0)).truncatedToUInt64))
        }
        if case .bytes(let bytes) = code { changes.append(.code(address, bytes)) }
        if let slot, let value {
            changes.append(.storage(address, slot: slot, value: value.applied(to: try storage(slot))))
        }
        return changes
    }

    func apply<State: StateReader>(to journal: inout Journal<State>) throws(State.Failure) {
        let account: Account? = try journal.account(address)
        let changes: [Override.Change] = try changes(account: account) { slot throws(State.Failure) in
            try journal.storage(address, slot)
        }
        try journal.apply(changes.map { Override(id: 0, $0) })
    }
}
