import Chain
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

struct `SELFDESTRUCT under a chosen hardfork` {
    /// Adds 1 to slot 0. The contract stores 1 in the slot that its call data names, and destroys itself without any.
    private static let initCode: Bytes =
        [0x5f, 0x54, 0x60, 1, 0x01, 0x5f, 0x55, 0x6b, 0x36, 0x60, 6, 0x57, 0x33, 0xff, 0x5b, 0x60, 1, 0x5f, 0x35, 0x55]
        + [0x5f, 0x52, 0x60, 12, 0x60, 20, 0xf3]
    /// CREATE2 of `initCode` with the salt 0.
    private static let factory = GenesisAccount(
        address: Address(Bytes(repeating: 0x77, count: 20)), nonce: 1,
        code: [0x7a] + initCode + [0x5f, 0x52, 0x5f, 0x60, 27, 0x60, 5, 0x5f, 0xf5])
    private static var contract: Address {
        let prefix: Bytes = [0xff] + factory.address.bytes + Hash32.zero.bytes
        return Address(lastBytesOf: keccak256(prefix + keccak256(initCode).bytes))
    }

    /// A step is "c" to create, "d" to destroy, or a digit to write that slot. A space ends a block.
    @Test(
        arguments: [
            (Hardfork.shanghai, "c1 d", [0, 0, 0]), (.shanghai, "c1 d c", [1, 0, 0]), (.shanghai, "c1 dc", [1, 0, 0]),
            (.shanghai, "c12 dc2", [1, 0, 1]), (.shanghai, "c1dc2", [1, 0, 1]), (.shanghai, "c 1dc2dc1", [1, 1, 0]),
            (.shanghai, "c1 dc2d", [0, 0, 0]), (.cancun, "c1 d", [1, 1, 0]),
        ] as [(Hardfork, String, [UInt64])])
    func `leaves the same storage in the block, from a witness, and for each transaction alone`(
        fork: Hardfork, steps: String, words: [UInt64]
    ) throws {
        var chain = try SampleChain(extraAccounts: [Self.factory]) { $0.features = [fork.entry].compactMap(\.self) }
        var nonce: UInt64 = 0
        for block in steps.split(separator: " ") {
            let calls = try block.map { step in
                defer { nonce += 1 }
                let slots = step.wholeNumberValue.map { [UInt256(UInt64($0))] } ?? []
                return try chain.call(step == "c" ? Self.factory.address : Self.contract, slots, from: 0, nonce: nonce)
            }
            let built = try chain.build(calls)
            try #require(built.receipts.map(\.succeeded) == calls.map { _ in true })
            try expectProofsAgree(with: built, on: chain)
            try chain.append(built)
        }
        #expect(
            try (0..<3).map { try chain.ledger.storage(Self.contract, UInt256(UInt64($0))) }
                == words.map { UInt256($0) })
    }

    private func expectProofsAgree(with built: ValidatedBlock, on chain: SampleChain) throws {
        let recording = RecordingLedger(chain.ledger)
        _ = try validate(built.block, after: chain.ancestry, reading: recording, on: chain.spec, round: .sealed(0))
        let witness = WitnessLedger(root: chain.ledger.stateRoot, witness: recording.witness)
        _ = try validate(built.block, after: chain.ancestry, reading: witness, on: chain.spec, round: .sealed(0))
        for (position, receipt) in built.receipts.enumerated() {
            let subject = TransactionCase(
                header: built.block.header, transaction: built.block.transactions[position],
                sender: built.senders[position], position: position,
                gasUsedBefore: position == 0 ? 0 : built.receipts[position - 1].cumulativeGasUsed)
            let (replay, _) = try recordReplay(of: subject, after: chain.ledger, built.accessList, on: chain.spec)
            #expect(replay.difference == nil)
            #expect(try replay.outcome.get().gasUsed == receipt.cumulativeGasUsed - subject.gasUsedBefore)
        }
    }
}
