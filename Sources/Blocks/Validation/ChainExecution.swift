package import Chain
public import EVM
public import Primitives

/// The state that a block starts from: that after its parent, where the parent's hash is known too.
///
/// The history contract learns that hash in the block itself only, so BLOCKHASH of the parent cannot come from there.
public struct BlockState<Base: LedgerReader>: StagedProofReader {
    public typealias Failure = Base.Failure

    private let base: Base
    private let parentNumber: Height
    private let parentHash: Hash32
    private let fork: ForkedState?

    /// - Parameter number: The block that starts from this state.
    public init(before number: Height, parentHash: Hash32, on base: Base, of fork: ForkedState? = nil) {
        (self.base, self.fork) = (base, fork)
        parentNumber = number &- 1
        self.parentHash = parentHash
    }

    public func account(_ address: Address) throws(Failure) -> Account? {
        guard let fork else { return try base.account(address) }
        return try fork.account(address, in: base)
    }

    public func storage(_ address: Address, _ slot: UInt256) throws(Failure) -> UInt256 {
        guard let fork else { return try base.storage(address, slot) }
        return try fork.storage(address, slot, in: base)
    }

    public func code(_ hash: Hash32) throws(Failure) -> Bytes {
        guard let fork else { return try base.code(hash) }
        return try fork.code(hash, in: base)
    }

    public func hasStorage(_ address: Address) throws(Failure) -> Bool { try base.hasStorage(address) }

    public func blockHash(_ number: Height) throws(Failure) -> Hash32 {
        if number == parentNumber { return parentHash }
        guard let fork else { return try base.blockHash(number) }
        return try fork.blockHash(number, in: base)
    }

    public func beginStagedProof() throws(Failure) { try base.beginStagedProof() }
    public func stagedChunk(_ hash: Hash32) throws(Failure) -> Bytes { try base.stagedChunk(hash) }
    public func endStagedProof(summary: Bytes) { base.endStagedProof(summary: summary) }
}

/// The steps of a block of a chain with a `ChainSpec`. Ethereum's, which other people's tests want, are others.
extension BlockExecution {
    /// Starts the block that `header` begins, applies its overrides, and makes the chain's own calls.
    package init<Ledger: LedgerReader>(
        _ header: Header, _ cheats: BlockCheats, on chain: ChainSpec, reading ledger: Ledger
    ) throws(Ledger.Failure) where State == BlockState<Ledger> {
        self.init(
            in: BlockEnvironment(header, under: chain.rules), policy: TransactionPolicy(chain.rules),
            natives: chain.natives, blobGasLimit: chain.rules.blobs?.gasMax ?? 0,
            on: BlockState(before: header.number, parentHash: header.parentHash, on: ledger, of: chain.fork))
        (gasCapacity, runLength) = (chain.rules.gasCapacity(of: header), cheats.run?.count ?? 0)
        try apply(cheats, of: header)
        try open(with: chain.openingCalls(block, header))
    }

    /// Makes the calls that end a block, and asks what holds from the next height on.
    package mutating func close(_ header: Header, on chain: ChainSpec) throws(State.Failure) -> Outlook {
        for message in chain.closing(block, destroyed) { try call(message) }
        if runLength > 0, let message = chain.runClosing?(block, runLength) { try call(message) }
        var outlook = Outlook()
        if let succession = chain.succession, let answer = try call(succession.question), answer.succeeded {
            outlook.succession = succession.outcome(answer.output)
        }
        if let timekeeper = chain.timekeeper, let answer = try call(timekeeper.question), answer.succeeded {
            outlook.clock = timekeeper.clock(answer.output)
        }
        return outlook
    }
}

/// What a block's end says of the next height.
package struct Outlook: Hashable, Sendable {
    /// Who seals it, and with which gas.
    package var succession = ChainSpec.Succession.Outcome()
    package var clock = ChainClock()

    package init() {}
}
