import Chain
import EVM
import FaultProofs
import Misconduct
import Primitives
import SampleChain
import Testing

@testable import Validation

struct `The bounds of a block that a contract may have to judge` {
    /// Together they weigh more than a block may.
    private let contracts = SampleChain.largeContracts(count: 70)

    /// EXTCODESIZE of each word of the call data.
    private static let reader = GenesisAccount(
        address: Address(Bytes(repeating: 0x77, count: 20)), nonce: 1,
        // 0; loop: POP(EXTCODESIZE(CALLDATALOAD(i))); i += 32; JUMPI to loop while i < CALLDATASIZE
        code: [0x5f, 0x5b, 0x80, 0x35, 0x3b, 0x50, 0x60, 32, 0x01, 0x36, 0x81, 0x10, 0x60, 1, 0x57])

    private func chain(_ extraAccounts: [GenesisAccount] = [], gasLimit: Gas = 60_000_000, isBounded: Bool = true)
        throws
        -> SampleChain
    {
        try SampleChain(extraAccounts: SampleContract.allCases.map(\.account) + extraAccounts, gasLimit: gasLimit) {
            ($0.pocFund, $0.features) = (SystemAddress.contributions, isBounded ? [.stagedProofs] : [])
            ($0.hasCouncilVotes, $0.hasParameterVotes, $0.economy) = (true, true, EconomyRules())
        }
    }

    @Test(arguments: [true, false])
    func `make a block invalid that reads too much, and only with the amendment`(isBounded: Bool) throws {
        let chain = try chain(contracts, isBounded: isBounded)
        let block = try chain.build(chain.calls(of: contracts), conduct: Conduct()).block
        #expect(chain.fault(of: block)?.rule == (isBounded ? .witnessSize : nil))
    }

    @Test func `spread such transactions over several valid blocks`() throws {
        var chain = try chain(contracts)
        var pending = try chain.calls(of: contracts)
        while !pending.isEmpty {
            let built = try chain.build(pending)
            try #require(!built.receipts.isEmpty && built.oversizedCandidates.isEmpty)
            try #require(chain.fault(of: built.block) == nil)
            pending.removeFirst(built.receipts.count)
            try chain.append(built)
        }
        #expect(chain.head.number == 2)
    }

    @Test func `leave out a transaction that reads too much by itself, and keep the others`() throws {
        let chain = try chain(contracts + [Self.reader])
        let heavy = try chain.call(
            Self.reader.address, contracts.map { UInt256($0.address) }, from: 0, gasLimit: 1_000_000)
        let transfer = try chain.transfer(from: 1)
        let built = try chain.build([heavy, transfer])
        #expect(built.block.transactions == [transfer.transaction])
        #expect(built.oversizedCandidates == [heavy.transaction.hash])
    }

    /// A node that weighed less than the verifier of a proof could seal a block that gets it slashed.
    @Test(arguments: 0..<6 as Range<UInt64>)
    func `are the same for a node and for the verifier of a proof`(seed: UInt64) throws {
        var (chain, random) = (try chain([Self.reader]), SeededRandom(seed: seed))
        for turn in 0..<12 {
            let words = (0..<4).map { _ in UInt256(UInt64(random.below(4))) }
            let candidates =
                try turn % 3 == 0
                ? chain.randomTransfers(30, using: &random)
                : SampleContract.allCases.prefix(9).enumerated().map { try chain.call($1, words, from: $0) }
                    + [chain.call(Self.reader.address, [UInt256(random.address())], from: 9)]
            let block = try chain.build(candidates).block
            let (meter, recorder) = (WitnessMeter(chain.ledger), RecordingLedger(chain.ledger))
            let valid = try validate(block, after: chain.ancestry, reading: recorder, on: chain.spec, round: .sealed(0))
            var recorded = WitnessWeight(total: block.encoding.byteCount)
            for preimage in recorder.witness { recorded.add(preimage) }
            _ = try execute(block, reading: meter, on: chain.spec)
            #expect(try meter.weight(of: valid).total == recorded.total)
            try chain.append(valid)
        }
    }

    @Test func `limit the gas that transactions use, whatever the gas limit`() throws {
        let chain = try chain(gasLimit: 1 << 40)
        let execution = try BlockExecution(
            chain.build().block.header, BlockCheats(), on: chain.spec, reading: chain.ledger)
        let gasLeft = execution.gasLeft
        #expect(gasLeft == ExecutionEvidence.blockGasMax)
    }

    @Test(arguments: [true, false])
    func `let no proposer change the gas limit`(isBounded: Bool) throws {
        let chain = try chain(isBounded: isBounded)
        let block = try chain.build().block
        var header = block.header
        header.gasLimit -= 1
        let lowered = Block(header: header, transactions: [], extension: block.extension)
        #expect(chain.fault(of: lowered)?.rule == (isBounded ? .gasLimit : nil))
    }
}
