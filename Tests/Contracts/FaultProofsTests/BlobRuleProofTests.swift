import Chain
import FaultProofs
import Misconduct
import Primitives
import SampleChain
import Testing
import Validation

struct `On a chain whose blob base fee is 7` {
    private let chain: SampleChain

    init() throws {
        var blobs: BlobRules = .init(schedule: .prague)
        blobs.initialExcess = 2 * blobs.schedule.baseFeeUpdateFraction
        chain = try SampleChain(changingRules: { $0.features = [blobs.entry] })
    }

    @Test func `a proposer takes the blobs that fit and pay, and no proof convicts it`() throws {
        let offers: [(Int, UInt256)] = [(7, 7), (6, 7), (4, 7), (1, 6), (3, 7)]
        let built: ValidatedBlock = try chain.build(
            offers.enumerated().map { try chain.transfer(from: $0, namingBlobs: $1.0, feeCap: $1.1) })
        #expect(built.block.transactions.map(\.blobVersionedHashes.count) == [6, 3])
        let accusation: Accusation = try chain.accusation(.sealed, of: built.block)
        #expect(chain.prove(built.block, by: accusation, list: built.accessList) == nil)
        for position in 0..<2 {
            let proof: FaultProof = .init(.transaction(try chain.evidence(built, at: position, by: accusation)))
            #expect(throws: ProofRejection.noFault) { try chain.verdict(proof) }
        }
    }

    @Test(arguments: Level.allCases)
    func `each broken blob rule has a proof`(level: Level) throws {
        func lax(_ counts: Int..., feeCap: UInt256 = 7) throws -> Block {
            try chain.build(
                counts.enumerated().map { try chain.transfer(from: $0, namingBlobs: $1, feeCap: feeCap) },
                conduct: Conduct(waiving: [.blobs])
            ).block
        }
        let one: [SentTransaction] = [try chain.transfer(from: 0, namingBlobs: 1)]
        let blocks: [Block] = try [
            chain.spoiled(one) { header, _ in header.blobGasUsed = 0 },
            chain.spoiled(one) { header, _ in header.excessBlobGas = .max }, lax(5, 5), lax(7), lax(1, feeCap: 6),
        ]
        let faults: [ProvenFault] = try blocks.map {
            try chain.verdict(#require(chain.prove($0, by: chain.accusation(level, of: $0))))
        }
        #expect(faults.map(\.kind) == [.body, .header, .body, .body, .body])
        #expect(faults.map(\.rule) == ["fixedFields", "fixedFields", "blobs", "blobs", "blobs"])
    }

    @Test func `an unpaid fee is proven by its transaction, or by the block`() throws {
        var conduct: Conduct = .init()
        conduct.waivesBlobFee = true
        let built: ValidatedBlock = try chain.build(
            [chain.transfer(from: 0), chain.transfer(from: 1, namingBlobs: 2)], conduct: conduct)
        let accusation: Accusation = try chain.accusation(.sealed, of: built.block)
        for list in [built.accessList, nil] {
            let fault: ProvenFault = try chain.verdict(#require(chain.prove(built.block, by: accusation, list: list)))
            #expect(fault.rule == "accessListRoot" && fault.transactionIndex == (list == nil ? nil : 1))
        }
    }

    @Test func `only signed transactions that are not replayed need a sidecar`() throws {
        let signed: [Transaction] = try (0..<2).map { try chain.transfer(from: $0, namingBlobs: 1).transaction }
        var (rules, blobs): (ChainRules, BlobRules) = (chain.rules, .init(schedule: .prague))
        blobs.replayed = [signed[1].hash]
        (rules.features, rules.isForDevelopment) = ([blobs.entry], true)
        let others: [Transaction] = [.claimed(signed[0].content, from: .zero), try chain.transfer(from: 0).transaction]
        #expect((signed + others).filter(rules.needsSidecar) == [signed[0]])
    }
}
