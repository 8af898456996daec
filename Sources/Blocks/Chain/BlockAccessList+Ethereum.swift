import Crypto
public import Primitives

// The form that Ethereum gives an access list from Amsterdam on (EIP-7928): the same entries, grouped by account,
// without the results of transactions.
extension BlockAccessList {
    /// The gas of a block's limit that allows it one more account or slot in its list.
    public static let gasPerItem: Gas = 2_000

    /// How many accounts and slots the list names.
    public var itemCount: Int {
        accounts.reduce(0) { count, account in
            count + 1 + Self.slots(.storageWrite, in: account).count + Self.slots(.storageRead, in: account).count
        }
    }

    /// What `blockAccessListHash` is in a header.
    public var ethereumHash: Hash32 { keccak256(ethereumRLP) }

    /// For each account: its address, written slots, read slots, and the changes of its balance, nonce and code.
    public var ethereumRLP: Bytes {
        var encoder: RLPEncoder = RLPEncoder()
        encoder.list { list in
            for account in accounts { list.list { fields in Self.encode(account, into: &fields) } }
        }
        return encoder.bytes
    }

    /// The entries of each account.
    package var accounts: [ArraySlice<BlockAccess>] {
        entries.filter { $0.key.field != .result }[...].runs(of: \.address)
    }

    /// The reads or the writes of each slot.
    package static func slots(
        _ field: BlockAccess.Key.Field, in account: ArraySlice<BlockAccess>
    ) -> [ArraySlice<BlockAccess>] {
        account.filter { $0.key.field == field }[...].runs(of: \.key.slot)
    }

    private static func encode(_ account: ArraySlice<BlockAccess>, into fields: inout RLPEncoder) {
        fields.append(account[account.startIndex].address)
        fields.list { written in
            for writes in slots(.storageWrite, in: account) {
                written.list { slot in
                    slot.append(writes[writes.startIndex].key.slot)
                    slot.list { changes in for write in writes { write.encodeChange(into: &changes) } }
                }
            }
        }
        fields.list { read in
            for case .storageRead(_, let slot) in account { read.append(slot) }
        }
        for field in [BlockAccess.Key.Field.balance, .nonce, .code] {
            fields.list { changes in
                for entry in account where entry.key.field == field { entry.encodeChange(into: &changes) }
            }
        }
    }
}

extension BlockAccess {
    /// Appends [index, value] if this is a write.
    fileprivate func encodeChange(into encoder: inout RLPEncoder) {
        guard let index else { return }
        encoder.list { change in
            change.append(UInt64(index))
            switch self {
            case .storageWrite(_, _, _, let value), .balance(_, _, let value): change.append(value)
            case .nonce(_, _, let value): change.append(value)
            case .code(_, _, let value): change.append(value)
            case .storageRead, .touched, .result: break
            }
        }
    }
}

extension ArraySlice<BlockAccess> {
    /// The longest stretches of entries that have the same `key`.
    fileprivate func runs<Key: Equatable>(of key: (BlockAccess) -> Key) -> [ArraySlice<BlockAccess>] {
        var runs: [ArraySlice<BlockAccess>] = []
        var rest: ArraySlice<BlockAccess> = self
        while let first = rest.first.map(key) {
            let run: ArraySlice<BlockAccess> = rest.prefix { key($0) == first }
            runs.append(run)
            rest = rest[run.endIndex...]
        }
        return runs
    }
}
