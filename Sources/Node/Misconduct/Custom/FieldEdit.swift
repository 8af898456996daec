import Chain
import Crypto
public import Primitives

/// A new value, or a change of the present one. Arithmetic wraps around.
public enum ValueEdit: Hashable, Sendable {
    case set(UInt256)
    case add(UInt256)
    case xor(UInt256)
    case hash
    /// What the field was one block earlier.
    case previous
    case bytes(Bytes)

    init?(_ text: String, bits: Int) {
        if let word = ["hash": ValueEdit.hash, "previous": .previous][text.lowercased()] {
            self = word
            return
        }
        let sign: Character? = text.first.flatMap { "+-^".contains($0) ? $0 : nil }
        let digits: Substring = text.dropFirst(sign == nil ? 0 : 1)
        // Without a unit, an amount is in peb.
        let amount: UInt256? = bits == 256 ? UInt256(withUnit: String(digits)) : nil
        guard let number = UInt256(decimalOrHex: digits) ?? amount,
            bits == 256 || number >> bits == 0
        else { return nil }
        self = sign == nil ? .set(number) : sign == "^" ? .xor(number) : .add(sign == "+" ? number : 0 &- number)
    }

    func applied(to value: UInt256, previous: UInt256? = nil) -> UInt256 {
        switch self {
        case .set(let number): number
        case .add(let number): value &+ number
        case .xor(let mask): value ^ mask
        case .hash: UInt256(keccak256(value.hash))
        case .previous: previous ?? value &- 1
        case .bytes: value
        }
    }
}

/// By the name of a field.
typealias FieldEdits = [String: ValueEdit]

enum EditableField<Subject> {
    case number(bits: Int, read: (Subject) -> UInt256, write: (inout Subject, UInt256) -> Void)
    case data(countMax: Int, write: (inout Subject, Bytes) -> Void)

    static func of(_ path: WritableKeyPath<Subject, UInt64>) -> Self {
        .number(bits: 64, read: { UInt256($0[keyPath: path]) }, write: { $0[keyPath: path] = $1.truncatedToUInt64 })
    }

    static func of(_ path: WritableKeyPath<Subject, UInt64?>) -> Self {
        .number(
            bits: 64, read: { UInt256($0[keyPath: path] ?? 0) }, write: { $0[keyPath: path] = $1.truncatedToUInt64 })
    }

    static func of(_ path: WritableKeyPath<Subject, UInt256>) -> Self {
        .number(bits: 256, read: { $0[keyPath: path] }, write: { $0[keyPath: path] = $1 })
    }

    static func of(_ path: WritableKeyPath<Subject, Hash32>) -> Self {
        .number(bits: 256, read: { UInt256($0[keyPath: path]) }, write: { $0[keyPath: path] = $1.hash })
    }

    static func of(_ path: WritableKeyPath<Subject, Hash32?>) -> Self {
        .number(bits: 256, read: { UInt256($0[keyPath: path] ?? .zero) }, write: { $0[keyPath: path] = $1.hash })
    }

    static func of(_ path: WritableKeyPath<Subject, Address>) -> Self {
        .number(
            bits: 160, read: { UInt256($0[keyPath: path]) },
            write: { $0[keyPath: path] = Address(truncating: $1) })
    }

    static func of(_ path: WritableKeyPath<Subject, Bytes>) -> Self {
        .data(countMax: FaultBudget.Resource.bytes.limit) { $0[keyPath: path] = $1 }
    }
}

/// A value whose fields a fault file can name. The names are those of JSON-RPC.
protocol Editable {
    static var editableFields: KeyValuePairs<String, EditableField<Self>> { get }
}

extension Editable {
    func edited(by edits: FieldEdits, previous: Self? = nil) -> Self {
        var result: Self = self
        for (name, field) in edits.isEmpty ? [:] : Self.editableFields {
            switch (field, edits[name]) {
            case (.number(_, let read, let write), let edit?):
                write(&result, edit.applied(to: read(self), previous: previous.map(read)))
            case (.data(_, let write), .bytes(let bytes)?): write(&result, bytes)
            default: break
            }
        }
        return result
    }

    /// The numeric fields in hexadecimal.
    var editableValues: [String: String] {
        var values: [String: String] = [:]
        for case (let name, .number(_, let read, _)) in Self.editableFields { values[name] = read(self).quantity }
        return values
    }
}

extension FaultReader {
    mutating func edit(_ path: String, bits: Int = 256) throws(FaultFileError) -> ValueEdit? {
        if bits == 160, takeNodeName(path) { return .set(0) }
        let amount: String = bits == 256 ? " or an amount such as 5 KLAY" : ""
        return try value(
            path, "a number of at most \(bits) bits\(amount), which may follow +, - or ^, or one of hash and previous"
        ) {
            ValueEdit($0, bits: bits)
        }
    }

    /// Reads "0x6001", or "100*0x00" for a repetition.
    ///
    /// - Parameter copies: How often the block will have it.
    mutating func data(_ path: String, countMax: Int, copies: Int = 1) throws(FaultFileError) -> ValueEdit? {
        let pattern: (unit: Bytes, times: Int)? = try value(
            path, "at most \(countMax.grouped) bytes, such as 0x6001 or 100*0x00", isData: true
        ) { text in
            let parts: [Substring.UTF8View] = text[...].utf8.split(separator: UInt8(ascii: "*"), maxSplits: 1)
            guard let last = parts.last, let unit = try? Bytes(hex: String(Substring(last)).lowercased()),
                let times = parts.count == 2 ? Int(Substring(parts[0])) : 1, (0...countMax).contains(times),
                times * unit.count <= countMax
            else { return nil }
            return (unit, unit.isEmpty ? 0 : times)
        }
        guard let (unit, times) = pattern else { return nil }
        try budget.spend(unit.count * times * max(1, copies), of: .bytes, at: path)
        var bytes: Bytes = unit
        while bytes.count < unit.count * times { bytes += bytes }
        return .bytes(Bytes(bytes.prefix(unit.count * times)))
    }

    mutating func edits<Subject: Editable>(_ path: String, of subject: Subject.Type, copies: Int = 1)
        throws(FaultFileError)
        -> FieldEdits
    {
        var edits: FieldEdits = [:]
        for (name, field) in Subject.editableFields {
            switch field {
            case .number(let bits, _, _): edits[name] = try edit("\(path).\(name)", bits: bits)
            case .data(let countMax, _): edits[name] = try data("\(path).\(name)", countMax: countMax, copies: copies)
            }
        }
        return edits
    }
}

extension Header: Editable {
    /// The editable fields that a header has only from Amsterdam on.
    static let amsterdamFields: [String] = ["blockAccessListHash", "slotNumber"]

    static var editableFields: KeyValuePairs<String, EditableField<Header>> {
        [
            "parentHash": .of(\.parentHash), "sha3Uncles": .of(\.ommersHash), "miner": .of(\.beneficiary),
            "stateRoot": .of(\.stateRoot),
            "transactionsRoot": .of(\.transactionsRoot), "receiptsRoot": .of(\.receiptsRoot),
            "logsBloom": .data(countMax: 256) {
                $0.logsBloom = LogsBloom(Bytes(repeating: 0, count: 256 - $1.count) + $1)
            },
            "difficulty": .of(\.difficulty), "number": .of(\.number), "gasLimit": .of(\.gasLimit),
            "gasUsed": .of(\.gasUsed), "timestamp": .of(\.timestamp),
            "extraData": .data(countMax: 32) { $0.extraData = $1 }, "mixHash": .of(\.prevRandao), "nonce": .of(\.nonce),
            "baseFeePerGas": .of(\.baseFeePerGas),
            "withdrawalsRoot": .of(\.withdrawalsRoot), "blobGasUsed": .of(\.blobGasUsed),
            "excessBlobGas": .of(\.excessBlobGas),
            "parentBeaconBlockRoot": .of(\.parentBeaconBlockRoot), "requestsHash": .of(\.requestsHash),
            "blockAccessListHash": .of(\.blockAccessListHash), "slotNumber": .of(\.slotNumber),
        ]
    }
}

extension BlockExtension: Editable {
    static var editableFields: KeyValuePairs<String, EditableField<BlockExtension>> {
        [
            "councilHash": .of(\.councilHash), "rulesVersion": .of(\.rulesVersion),
            "accessListRoot": .of(\.accessListRoot),
            "timestampMilliseconds": .of(\.timestampMilliseconds), "parentRun": .of(\.cheats.parentRun),
        ]
    }
}

extension Transaction.Content: Editable {
    static var editableFields: KeyValuePairs<String, EditableField<Self>> {
        [
            "chainId": .of(\.chainID), "nonce": .of(\.nonce), "gas": .of(\.gasLimit), "value": .of(\.value),
            "input": .of(\.data),
            "maxFeePerGas": .of(\.maxFeePerGas), "maxPriorityFeePerGas": .of(\.maxPriorityFeePerGas),
            "to": .number(
                bits: 160, read: { UInt256($0.to ?? .zero) }, write: { $0.to = Address(truncating: $1) }),
        ]
    }
}

extension Receipt: Editable {
    static var editableFields: KeyValuePairs<String, EditableField<Receipt>> {
        [
            "status": .number(
                bits: 1, read: { $0.succeeded ? 1 : 0 },
                write: { $0 = $0.with(succeeded: $1.truncatedToUInt64 & 1 == 1) }),
            "cumulativeGasUsed": .number(
                bits: 64, read: { UInt256($0.cumulativeGasUsed) }, write: { $0 = $0.with(gas: $1.truncatedToUInt64) }),
            "logCount": .number(
                bits: 32, read: { UInt256(UInt64($0.logs.count)) },
                write: { $0 = $0.with(logCount: Int(clamping: $1.truncatedToUInt64)) }),
        ]
    }

    private func with(succeeded: Bool? = nil, gas: Gas? = nil, logCount: Int = .max) -> Receipt {
        Receipt(
            kind: kind, succeeded: succeeded ?? self.succeeded, cumulativeGasUsed: gas ?? cumulativeGasUsed,
            logs: Array(logs.prefix(logCount)))
    }
}

extension Vote: Editable {
    static var editableFields: KeyValuePairs<String, EditableField<Vote>> {
        ["height": .of(\.height), "round": .of(\.round), "block": .of(\.block), "preparedRound": .of(\.preparedRound)]
    }
}
