import Chain
import Crypto
import Primitives
import SampleChain
import Testing
import Validation

struct `The form of a header` {
    private static let fieldCounts: [(Hardfork, Int)] = [
        (.istanbul, 15), (.berlin, 15), (.london, 16), (.paris, 16), (.shanghai, 17), (.cancun, 20), (.prague, 21),
        (.osaka, 21), (.amsterdam, 23),
    ]
    private static let forms: [HeaderForm] = [.istanbul, .london, .shanghai, .cancun, .prague, .amsterdam]

    private func chain(
        _ hardfork: Hardfork, isExact: Bool = true, baseFee: UInt256 = 0, change: (inout ChainRules) -> Void = { _ in }
    ) throws -> SampleChain {
        try SampleChain(
            baseFeePerGas: baseFee,
            changingRules: { rules in
                rules.features = [hardfork.entry, isExact && hardfork.needsExactHeaders ? .exactHeaders : nil]
                    .compactMap(\.self)
                rules.hasFixedBaseFee = true
                change(&rules)
            })
    }

    private func fields(of header: Header) throws -> [Bytes] {
        var decoder: RLPDecoder = RLPDecoder(header.rlp)
        var list: RLPDecoder = try decoder.list()
        var fields: [Bytes] = []
        while !list.isAtEnd { fields.append(try list.bytes()) }
        return fields
    }

    private func encoded(_ fields: [Bytes]) -> Bytes {
        var encoder: RLPEncoder = RLPEncoder()
        encoder.list { list in for field in fields { list.append(field) } }
        return encoder.bytes
    }

    @Test(arguments: fieldCounts)
    func `is that of the hardfork, and any other is invalid`(hardfork: Hardfork, count: Int) throws {
        let chain: SampleChain = try chain(hardfork)
        let block: Block = try chain.build().block
        let own: [Bytes] = try fields(of: block.header)
        #expect(try [fields(of: chain.genesis.block().header).count, own.count] == [count, count])
        let longest: [Bytes] = own + (try fields(of: Header(blockAccessListHash: .zero, slotNumber: 0)))[count...]
        for form in Self.forms {
            let bytes: Bytes = encoded(Array(longest.prefix(form.fieldCount)))
            let header: Header = try Header(rlp: bytes)
            #expect(header.rlp == bytes)
            let rule: BlockRule = count == 15 && form == .london ? .baseFee : .fixedFields
            let fault: BlockFault? = chain.fault(
                of: Block(header: header, transactions: [], extension: block.extension))
            #expect(fault?.rule == (form.fieldCount == count ? nil : rule), "\(form)")
        }
    }

    @Test(arguments: [14, 18, 19, 22, 24])
    func `that no hardfork has does not decode`(count: Int) throws {
        let fields: [Bytes] = try fields(of: Header(blockAccessListHash: .zero, slotNumber: 0)) + [[]]
        #expect(throws: RLPError.self) { try Header(rlp: encoded(Array(fields.prefix(count)))) }
    }

    @Test(arguments: HeaderMutation.all)
    func `never leaves a changed field out of the hash`(mutation: HeaderMutation) throws {
        let block: Block = try chain(.istanbul).build().block
        var header: Header = block.header
        var blockExtension: BlockExtension = block.extension
        header.baseFeePerGas = mutation.rule == .baseFee ? 2 : 0
        mutation.change(&header, &blockExtension)
        #expect((header == block.header) == (header.hash == block.hash))
    }

    @Test(arguments: Hardfork.allCases)
    func `binds the rules in the genesis`(hardfork: Hardfork) throws {
        let other: SampleChain = try chain(hardfork) { $0.gasLimitMin += 1 }
        #expect(try chain(hardfork).genesis.hash != other.genesis.hash)
    }

    @Test(arguments: [Hardfork.istanbul, .london, .paris, .cancun])
    func `stays Prague's without the amendment`(hardfork: Hardfork) throws {
        let chain: SampleChain = try chain(hardfork, isExact: false)
        let block: Block = try chain.build().block
        #expect(chain.genesis.block().header.parentBeaconBlockRoot == chain.genesis.rules.hash)
        #expect(try fields(of: block.header).count == 21 && block.header.difficulty == 0)
        let exact: Header = try block.header.conforming(to: self.chain(hardfork).genesis.rules)
        #expect(chain.fault(of: block) == nil)
        #expect(
            chain.fault(of: Block(header: exact, transactions: [], extension: block.extension))?.rule == .fixedFields)
    }

    @Test func `has a difficulty before Paris that no proposer chooses`() throws {
        let chain: SampleChain = try chain(.london)
        let block: Block = try chain.build().block
        var header: Header = block.header
        #expect(header.difficulty == UInt256(prevRandao(parentHash: chain.genesis.hash, number: 1)))
        header.difficulty = 0
        #expect(
            chain.fault(of: Block(header: header, transactions: [], extension: block.extension))?.rule == .fixedFields)
    }

    @Test func `takes no value for a field that it lacks`() throws {
        #expect(throws: GenesisError.self) { try chain(.berlin, baseFee: 1) }
        for (hardfork, refusals) in [
            (Hardfork.berlin, [true, true]), (.london, [false, true]), (.cancun, [false, false]),
        ] {
            var rules: ChainRules = try chain(hardfork).genesis.rules
            rules.isForDevelopment = true
            rules.features += [.overrides, .extendedOverrides]
            let changes: [Override.Change] = [.baseFee(1), .beaconRoot(keccak256([1]))]
            #expect(changes.map { rules.problem(with: $0) != nil } == refusals)
        }
    }
}
