import Chain
import Primitives
import SampleChain
import Testing
import Validation

/// EIP-1559's rule, worked by hand from its formula.
struct `The base fee` {
    static let vectors: [(limit: Gas, used: Gas, fee: UInt256, next: UInt256)] = [
        (20_000_000, 10_000_000, 1_000_000_000, 1_000_000_000),
        (20_000_000, 9_000_000, 1_000_000_000, 987_500_000),
        (20_000_000, 11_000_000, 1_000_000_000, 1_012_500_000),
        (20_000_000, 20_000_000, 1_000_000_000, 1_125_000_000),
        (20_000_000, 0, 1_000_000_000, 875_000_000),
        (60_000_000, 0, 1_000_000_000, 875_000_000),
        (60_000_000, 21_000, 875_000_000, 765_701_563),
        // It rises by one at least, and stays where an eighth is less than one.
        (20_000_000, 10_000_001, 1, 2),
        (20_000_000, 20_000_000, 0, 1),
        (20_000_000, 0, 7, 7),
        (20_000_000, 0, 8, 7),
        (20_000_000, 0, 0, 0),
    ]

    @Test(arguments: vectors)
    func `follows the gas that the parent used`(limit: Gas, used: Gas, fee: UInt256, next: UInt256) throws {
        let chain = try SampleChain().spec
        let parent = Header(
            number: 1, gasLimit: limit, gasUsed: used, timestamp: 0, extraData: [], baseFeePerGas: fee)
        #expect(chain.baseFee(after: parent) == next)
    }

    @Test(arguments: [0, 1, 1_000_000_000] as [UInt256])
    func `stays that of the genesis where the rules fix it, however full the blocks are`(fee: UInt256) throws {
        var chain = try SampleChain(gasLimit: 105_000, baseFeePerGas: fee) { $0.hasFixedBaseFee = true }
        for nonce: UInt64 in 0..<3 {
            let built = try chain.build((0..<5).map { try chain.transfer(from: $0, nonce: nonce) })
            #expect(built.block.header.gasUsed == built.block.header.gasLimit)
            #expect(built.block.header.baseFeePerGas == fee)
            #expect(chain.fault(of: built.block) == nil)
            try chain.append(built)
        }
        let next = try chain.build().block
        var header = next.header
        header.baseFeePerGas = fee + 1
        let block = Block(header: header, transactions: [], extension: next.extension)
        #expect(chain.fault(of: block)?.rule == .baseFee)
    }

    @Test
    func `of a chain made without that rule rises from nothing to one`() throws {
        var chain = try SampleChain(gasLimit: 105_000, baseFeePerGas: 0)
        try chain.grow((0..<5).map { try chain.transfer(from: $0) })
        #expect(try chain.build().block.header.baseFeePerGas == 1)
    }

    @Test
    func `never overflows, however absurd the genesis`() throws {
        let chain = try SampleChain().spec
        var parent = Header(
            number: 0, gasLimit: 5_000, gasUsed: 5_000, timestamp: 0, extraData: [], baseFeePerGas: .max)
        #expect(chain.baseFee(after: parent) == .max)
        parent.gasUsed = 0
        #expect(chain.baseFee(after: parent) < .max)
        parent.gasLimit = 1
        #expect(chain.baseFee(after: parent) == .max)
    }

    @Test
    func `of an idle chain falls to seven`() throws {
        var chain = try SampleChain()
        for _ in 0..<180 { try chain.grow() }
        #expect(chain.head.header.baseFeePerGas == 7)
    }
}
