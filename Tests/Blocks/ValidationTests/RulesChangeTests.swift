import Chain
import Crypto
import FaultProofs
import Primitives
import SampleChain
import Testing
import Validation

/// Later rules, taken up by a chain that has begun without them.
struct `A change of the rules` {
    /// A chain whose base fee has risen from nothing to one, since its rules are those of version 2.
    private func chain() throws -> SampleChain {
        var chain = try SampleChain(gasLimit: 105_000, baseFeePerGas: 0)
        try chain.grow((0..<5).map { try chain.transfer(from: $0) })
        #expect(chain.rules.version == 2)
        return chain
    }

    private func block(naming version: UInt64?, on chain: SampleChain) throws -> ValidatedBlock {
        var request = chain.request()
        request.rulesVersion = version
        return try build(request, reading: chain.ledger, on: chain.spec)
    }

    private func changing(_ block: Block, _ change: (inout Header, inout BlockExtension) -> Void) -> Block {
        var (header, blockExtension) = (block.header, block.extension)
        change(&header, &blockExtension)
        header.extraData = blockExtension.hash.bytes
        return Block(header: header, transactions: block.transactions, extension: blockExtension)
    }

    @Test
    func `holds from the height above the block that names it, and for good`() throws {
        var chain = try chain()
        let change = try block(naming: 3, on: chain)
        #expect(change.block.header.baseFeePerGas == 1 && change.block.extension.version == 2)
        #expect(chain.fault(of: change.block) == nil)
        try chain.append(change)
        for nonce: UInt64 in 1..<3 {
            let full = try chain.build((0..<5).map { try chain.transfer(from: $0, nonce: nonce) })
            #expect(full.block.header.gasUsed == full.block.header.gasLimit)
            #expect(full.block.header.baseFeePerGas == 0 && full.block.extension.rulesVersion == 3)
            #expect(chain.fault(of: full.block) == nil)
            try chain.append(full)
        }
    }

    @Test
    func `changes no byte of a chain that names none`() throws {
        let block = try chain().build().block
        #expect(block.extension.version == 1 && block.extension.rulesVersion == nil)
        #expect(try BlockExtension(rlp: block.extension.rlp) == block.extension)
    }

    @Test
    func `cannot be taken back, nor name what holds already`() throws {
        var chain = try chain()
        for version: UInt64 in [1, 2] {
            #expect(chain.fault(of: try block(naming: version, on: chain).block)?.rule == .rulesVersion)
        }
        try chain.append(block(naming: 3, on: chain))
        let next = changing(try chain.build().block) { ($1.rulesVersion, $1.version) = (nil, 1) }
        #expect(chain.fault(of: next)?.rule == .rulesVersion)
    }

    @Test
    func `convicts whoever seals by the earlier rules, on the word of the block below`() throws {
        var chain = try chain()
        try chain.append(block(naming: 3, on: chain))
        let block = changing(try chain.build().block) { header, _ in header.baseFeePerGas = 1 }
        let accusation = Accusation.sealed(try chain.certificate(of: block))
        let proof = try #require(
            proveInvalid(block, by: accusation, after: chain.ancestry, reading: chain.ledger, on: chain.spec))
        let fault = try verify(proof, on: chain.spec, scheme: P256())
        #expect(fault.rule == "baseFee" && fault.expected == "0")
    }

    @Test
    func `that this program does not know convicts nobody`() throws {
        var chain = try chain()
        try chain.append(block(naming: ChainRules.versions.upperBound + 1, on: chain))
        #expect(!chain.spec.knowsRules(after: chain.head.extension))
        let block = changing(try chain.build().block) { header, _ in header.baseFeePerGas = 7 }
        let evidence = HeaderEvidence(
            header: block.header, extension: block.extension, accusation: .sealed(try chain.certificate(of: block)),
            relation: .child(of: chain.head.header, chain.head.extension))
        #expect(throws: ProofRejection.unknownRules(version: ChainRules.versions.upperBound + 1)) {
            try verify(FaultProof(.header(evidence)), on: chain.spec, scheme: P256())
        }
    }
}
