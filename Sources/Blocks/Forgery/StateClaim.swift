import Crypto
public import EVM
public import Primitives

/// What somebody says that a block has changed, as the state is stored. It is a hint until a root confirms it.
public struct StateClaim: Sendable, Hashable {
    public struct Slot: Sendable, Hashable, Comparable {
        public let account: Address
        public let key: UInt256

        public init(_ key: UInt256, of account: Address) { (self.account, self.key) = (account, key) }

        public static func < (left: Slot, right: Slot) -> Bool { (left.account, left.key) < (right.account, right.key) }
    }

    /// Accounts and slots together.
    public static let entriesMax: Int = 100_000
    /// Code is only shown, because its hash is what a root covers.
    public static let codeBytesMax: Int = 1_024
    public static let codesMax: Int = 64
    static let entryBytesMax: Int = 128

    /// Nil for a deleted account.
    public var accounts: [Address: Account?] = [:]
    public var storage: [Slot: UInt256] = [:]
    public var code: [Bytes] = []

    public init() {}

    init(_ changes: StateChanges) {
        for change in changes.accounts { accounts[change.address] = .some(change.after) }
        for change in changes.storage { storage[Slot(change.slot, of: change.address)] = change.after }
        code = changes.code.map(\.code)
    }

    var count: Int { accounts.count + storage.count }

    func code(withHash hash: Hash32) -> Bytes? { code.first { $0.count <= Self.codeBytesMax && keccak256($0) == hash } }

    /// What it changes in `state`.
    func changes<State: StateReader>(to state: State) throws(State.Failure) -> StateChanges {
        var (changed, words): ([StateChanges.AccountChange], [StateChanges.StorageChange]) = ([], [])
        for (address, after) in accounts.sorted(by: { $0.key < $1.key }) {
            let before: Account? = try state.account(address)
            if before != after { changed.append(.init(address: address, before: before, after: after)) }
        }
        for (slot, after) in storage.sorted(by: { $0.key < $1.key }) {
            let before: UInt256 = try state.storage(slot.account, slot.key)
            if before != after {
                words.append(.init(address: slot.account, slot: slot.key, before: before, after: after))
            }
        }
        return StateChanges(accounts: changed, storage: words)
    }
}

extension StateClaim: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.list { items in
                for (address, account) in accounts.sorted(by: { $0.key < $1.key }) {
                    items.list { item in
                        item.append(address)
                        guard let account else { return }
                        item.append(account.nonce)
                        item.append(account.balance)
                        item.append(account.codeHash)
                    }
                }
            }
            list.list { items in
                for (slot, value) in storage.sorted(by: { $0.key < $1.key }) {
                    items.list { item in
                        item.append(slot.account)
                        item.append(slot.key)
                        item.append(value)
                    }
                }
            }
            list.list { items in for bytes in code { items.append(bytes) } }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        var items: RLPDecoder = try list.list()
        while !items.isAtEnd, count < Self.entriesMax {
            var item: RLPDecoder = try items.list()
            let address: Address = try item.address()
            accounts[address] = .some(
                item.isAtEnd
                    ? nil : try Account(nonce: item.uint64(), balance: UInt256(from: &item), codeHash: item.hash()))
        }
        try items.finish()
        items = try list.list()
        while !items.isAtEnd, count < Self.entriesMax {
            var item: RLPDecoder = try items.list()
            let (address, key): (Address, UInt256) = try (item.address(), UInt256(from: &item))
            storage[Slot(key, of: address)] = try UInt256(from: &item)
        }
        try items.finish()
        items = try list.list()
        while !items.isAtEnd, code.count < Self.codesMax { code.append(try items.bytes(max: Self.codeBytesMax)) }
        try items.finish()
    }
}
