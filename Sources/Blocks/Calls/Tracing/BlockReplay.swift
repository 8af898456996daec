import Chain
public import EVM
public import EthereumChain
public import Primitives
import Validation

/// A sealed block that runs again on the state before it.
public struct BlockReplay: ~Copyable {
    private let block: EthereumBlock
    private let senders: [Address]
    private let environment: BlockEnvironment
    private let policy: TransactionPolicy
    private let natives: NativeContracts
    private let state: CallState
    /// Where its transactions run, the next one after those that have run.
    public var stage: TraceStage

    /// - Parameters:
    ///   - senders: Who signed each of its transactions, in order.
    ///   - limit: For all reading of state.
    /// - Throws: For genesis, and where the state before the block cannot be read.
    public init(
        _ block: EthereumBlock, senders: [Address], on chain: any StateHistory, under profile: ChainProfile,
        within limit: TimeLimit
    ) throws(CallError) {
        guard block.header.number > 0 else { throw .nothingBeforeGenesis }
        let environment = profile.environment(of: block.header)
        let state = CallState(chain, at: block.header.number - 1, within: limit)
        var stage = TraceStage(state, fork: environment.fork)
        try stage.open(environment, block.header, under: profile)
        (self.block, self.senders, self.environment, self.state) = (block, senders, environment, state)
        (policy, natives) = (profile.policy(of: block.header), profile.natives)
        self.stage = stage
    }

    /// The transaction at `index`, to be run after all before it.
    public func message(_ index: Int) -> TracedMessage {
        TracedMessage(
            transaction: block.transactions[index], sender: senders[index],
            context: TransactionContext(
                in: environment, policy: policy, natives: natives, gasLeft: .max, blobGasLeft: .max, index: index),
            blockHash: block.hash)
    }

    /// Runs the first `count` transactions, which nobody watches.
    ///
    /// - Returns: How each has ended.
    @discardableResult
    public mutating func run(first count: Int) throws(CallError) -> [Outcome.Status] {
        try (0..<count).map { (index) throws(CallError) in
            try reading { () throws(CallState.Failure) in try state.checkTime() }
            return try stage.run(message(index)).status
        }
    }

    /// Runs the transactions through the one at `index`, and returns why that fails. Nil if it succeeds.
    public mutating func failure(at index: Int) throws(CallError) -> CallFailure? {
        let statuses: [Outcome.Status] = try run(first: index + 1)
        return CallFailure(statuses[index], output: stage.output, at: nil)
    }

    /// The slots of an account that were written since the block began and hold something else than before.
    public func slotsWritten(of address: Address) -> [UInt256] {
        stage.changes().storage.filter { $0.address == address }.map(\.slot)
    }

    /// The word in a slot as it is now.
    public mutating func word(_ address: Address, _ slot: UInt256) throws(CallError) -> UInt256 {
        try stage.word(address, slot)
    }
}
