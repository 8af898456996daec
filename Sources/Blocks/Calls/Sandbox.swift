public import Chain
public import EVM
public import Primitives
public import Validation

/// What would come of a call in the next block, as far as that is known now.
public struct Sandbox<Ledger: LedgerReader> {
    public let chain: ChainSpec
    private let head: ChainHead
    public let ledger: Ledger

    /// - Parameter ledger: The state after `head`.
    public init(_ chain: ChainSpec, after head: ChainHead, reading ledger: Ledger) {
        self.chain = chain.inForce(after: head.extension)
        (self.head, self.ledger) = (head, ledger)
    }

    /// What came of a call that did not fail.
    public struct Success {
        public let output: Bytes
        public let gasUsed: Gas
    }

    public var baseFee: UInt256 { chain.baseFee(after: head.header) }

    /// The most gas that a transaction in the next block can have.
    public var transactionGasMax: Gas {
        min(chain.rules.transactionGasMax, chain.gasLimit(after: head.header.gasLimit))
    }

    /// - Parameter height: The block in which the call seems to stand; nil: the next one.
    /// - Returns: nil where the call fails.
    public func call(
        _ contract: Address, _ data: Bytes, from caller: Address = .zero, value: UInt256 = 0,
        inBlock height: Height? = nil
    ) throws(Ledger.Failure) -> Success? {
        let (header, gas) = (head.header, chain.rules.transactionGasMax)
        let block = BlockEnvironment(
            under: chain.rules, number: height ?? head.height + 1, timestamp: header.timestamp + 1,
            beneficiary: header.beneficiary, gasLimit: header.gasLimit, baseFeePerGas: baseFee,
            prevRandao: header.prevRandao,
            excessBlobGas: chain.rules.excessBlobGas(after: header, runLength: head.extension.runLength))
        var journal = Journal(BlockState(before: head.height + 1, parentHash: head.hash, on: ledger, of: chain.fork))
        // The next block begins by writing this down.
        try journal.setStorage(
            SystemAddress.history, Predeploys.historySlot(of: head.height), to: UInt256(head.hash))
        let machine = Machine()
        let outcome = try journal.run(
            CallMessage(caller: caller, target: .call(contract), value: value, input: data, gas: gas),
            in: Environment(block: block, origin: caller, natives: chain.natives), on: machine)
        guard outcome.succeeded else { return nil }
        return Success(output: machine.output, gasUsed: gas - outcome.gasLeft)
    }
}
