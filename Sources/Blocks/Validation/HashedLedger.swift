public import EVM
public import Primitives
public import Trie

/// A ledger whose chain has its block hashes in its headers alone: what BLOCKHASH says before Prague.
public struct HashedLedger<Base: LedgerReader>: LedgerReader {
    public typealias Failure = Base.Failure

    private let base: Base
    private let hash: (Height) throws(Failure) -> Hash32

    /// - Parameter hash: That of a block up to the one whose state `base` is.
    public init(_ base: Base, hash: @escaping (Height) throws(Failure) -> Hash32) {
        (self.base, self.hash) = (base, hash)
    }

    public var stateRoot: Hash32 { base.stateRoot }
    public func account(_ address: Address) throws(Failure) -> Account? { try base.account(address) }
    public func storage(_ address: Address, _ slot: UInt256) throws(Failure) -> UInt256 {
        try base.storage(address, slot)
    }
    public func storageSlots(of address: Address) throws(Failure) -> [UInt256]? { try base.storageSlots(of: address) }
    public func code(_ hash: Hash32) throws(Failure) -> Bytes { try base.code(hash) }
    public func hasStorage(_ address: Address) throws(Failure) -> Bool { try base.hasStorage(address) }
    public func blockHash(_ number: Height) throws(Failure) -> Hash32 { try hash(number) }
    public func node(_ hash: Hash32, at path: TriePath, in owner: Hash32?) throws(Failure) -> Bytes {
        try base.node(hash, at: path, in: owner)
    }
}
