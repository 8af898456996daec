import Chain
import Crypto
import EVM
import Primitives
import Testing
import Validation

@testable import EthereumChain

struct AmsterdamTests {
    private let contract: Address = Address(Bytes(repeating: 0xcc, count: 20))
    private let nobody: Address = Address(Bytes(repeating: 0xaa, count: 20))

    /// Seals a block with one call of `code`.
    private func call(
        _ code: Bytes, value: UInt256 = 0, gasLimit: Gas = 1_000_000
    ) throws -> (block: EthereumBlock, result: EthereumBlockResult) {
        let sample: SampleBlocks = try SampleBlocks(.amsterdam, code: [contract: code])
        return try sample.seal([sample.transaction(to: contract, value: value, gasLimit: gasLimit)])
    }

    @Test func `paying a new account costs state gas and leaves a log`() throws {
        let sample: SampleBlocks = try SampleBlocks(.amsterdam)
        let (block, result) = try sample.seal([sample.transaction(to: nobody, value: 5, gasLimit: 204_600)])
        #expect(result.receipts[0].cumulativeGasUsed == 204_600 && block.header.gasUsed == 183_600)
        #expect(result.receipts[0].logs.map(\.address) == [SystemCalls.caller])
        #expect(result.receipts[0].logs.first?.topics.last == UInt256(nobody).hash)
        let short: Receipt = try sample.seal([sample.transaction(to: nobody, value: 5, gasLimit: 204_599)])
            .result.receipts[0]
        #expect(!short.succeeded && short.logs.isEmpty)
    }

    @Test func `the intrinsic gas depends on the recipient`() throws {
        let sample: SampleBlocks = try SampleBlocks(.amsterdam)
        #expect(try sample.fault([sample.transaction(to: sample.key.address, gasLimit: 12_000)]) == nil)
        #expect(try sample.fault([sample.transaction(to: nobody, gasLimit: 15_000)]) == nil)
        #expect(try sample.fault([sample.transaction(to: nobody, gasLimit: 14_999)])?.rule == .transaction)
    }

    @Test(arguments: [1_000_000, 20_000_000] as [Gas])
    func `a new slot costs state gas unless its call reverts`(gasLimit: Gas) throws {
        // PUSH1 1 PUSH0 SSTORE
        let store: Bytes = [0x60, 1, 0x5f, 0x55]
        let execution: Gas = 15_000 + 5 + 2_100 + 10_000
        let kept: EthereumBlockResult = try call(store, gasLimit: gasLimit).result
        #expect(kept.receipts[0].cumulativeGasUsed == execution + 97_920 && kept.gasUsed == 97_920)
        // PUSH0 PUSH0 REVERT
        #expect(try call(store + [0x5f, 0x5f, 0xfd], gasLimit: gasLimit).result.gasUsed == execution + 4)
        // A halt takes all gas but the reservoir.
        #expect(try call(store + [0xfe], gasLimit: gasLimit).result.gasUsed == min(gasLimit, 1 << 24))
    }

    @Test func `an account is in the access list only if its access is paid`() throws {
        // PUSH20 nobody BALANCE
        let code: Bytes = [0x73] + nobody.bytes + [0x31]
        for (gasLimit, isListed) in [(18_003, true), (18_002, false)] as [(Gas, Bool)] {
            let list: BlockAccessList = try #require(try call(code, gasLimit: gasLimit).result.accessList)
            #expect(list.entries.contains(.touched(nobody)) == isListed)
        }
    }

    @Test func `the access list is encoded by account`() throws {
        let list: BlockAccessList = try BlockAccessList([
            .storageWrite(nobody, slot: 1, index: 2, value: 3), .storageWrite(nobody, slot: 1, index: 4, value: 0),
            .storageRead(nobody, slot: 5), .nonce(nobody, index: 6, value: 7),
        ])
        let fields: Bytes = [0xc9, 0xc8, 1, 0xc6, 0xc2, 2, 3, 0xc2, 4, 0x80, 0xc1, 5, 0xc0, 0xc3, 0xc2, 6, 7, 0xc0]
        #expect(list.ethereumRLP == [0xe8, 0xe7, 0x94] + nobody.bytes + fields)
        #expect(list.itemCount == 3)
    }

    @Test func `a header must have the fields of Amsterdam, and the hash of its access list`() throws {
        let sample: SampleBlocks = try SampleBlocks(.amsterdam)
        var header: EthereumHeader = try sample.seal().block.header
        #expect(try EthereumHeader(rlp: header.rlp) == header)
        #expect(try SampleBlocks(.osaka).rules.unknownRules(of: header) == .unscheduledHardfork("amsterdam"))
        #expect(sample.rules.unknownRules(of: header) == nil)
        header.blockAccessListHash = BlockAccessList.empty.ethereumHash
        let failure = #expect(throws: EthereumFailure<StateGap>.self) {
            try sample.validate(EthereumBlock(header: header, transactions: [], withdrawals: []))
        }
        #expect(
            { if case .invalid(let fault) = failure { fault.rule } else { nil } }() == EthereumRule.blockAccessListHash)
        #expect(try sample.fault { $0.slotNumber = nil }?.rule == .forkFields)
    }

    @Test func `the gas limit bounds the access list`() throws {
        // The six system contracts.
        #expect(try SampleBlocks(.amsterdam, gasLimit: 12_000).fault() == nil)
        #expect(try SampleBlocks(.amsterdam, gasLimit: 11_999).fault()?.rule == .blockAccessListSize)
    }

    @Test(arguments: [[0xe6, 0x81], [0xe7, 0x80], [0xe8, 0x50, 0x9d]] as [Bytes])
    func `the slot number comes up from deep in the stack`(move: Bytes) throws {
        // SLOTNUM lies 17 below the top for DUPN 18 and SWAPN 17, and 16 below for EXCHANGE 14 16 with SWAP14.
        let zeros: Bytes = Bytes(repeating: 0x5f, count: move[0] == 0xe8 ? 16 : 17)
        let result: EthereumBlockResult = try call([0x4b] + zeros + move + [0x5f, 0x55]).result
        #expect(result.changes.storage.map(\.after) == [77])
    }

    @Test func `a contract that destroys itself keeps its balance`() throws {
        // Creates a contract with the call's value, from the initcode ADDRESS SELFDESTRUCT.
        let code: Bytes = [0x61, 0x30, 0xff, 0x5f, 0x52, 0x60, 2, 0x60, 30, 0x34, 0xf0]
        let result: EthereumBlockResult = try call(code, value: 9).result
        #expect(result.changes.accounts.filter { $0.before == nil }.map(\.after).contains(Account(balance: 9)))
    }
}
