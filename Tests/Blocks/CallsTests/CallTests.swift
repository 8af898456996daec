import Calls
import Chain
import Primitives
import SampleChain
import Testing

/// What would happen if somebody sent this now, or had sent it then.
@Suite
struct `A call` {
    let history: SampleHistory

    init() throws {
        history = try SampleHistory(blocks: 3)
    }

    @Test
    func `sees the state after its block, and leaves nothing behind`() throws {
        for height in [3, 0, 2, 1, 3] as [Height] {
            let call = try history.call(.counter, at: height)
            for _ in 0..<2 { #expect(try call.answer(gas: 100_000) == UInt256(height + 1).bigEndianBytes) }
        }
        #expect(throws: CallError.noBlock(4)) { try history.call(.counter, at: 4) }
    }

    /// The search ends when it is 1.5 % from the least.
    @Test(arguments: [.counter, .keeper, .observer, .hasher, .creator] as [SampleContract])
    func `is given enough gas by its estimate, and hardly more`(contract: SampleContract) throws {
        let call = try history.call(contract, 1, 2, at: 3)
        let gas = try GasEstimate(call, gasMax: 1_000_000).find()
        _ = try call.answer(gas: gas)
        #expect(throws: CallError.self) { try call.answer(gas: gas - gas * 2 / 100) }
    }

    @Test(arguments: [.reverter, .burner] as [SampleContract])
    func `has no estimate where no gas suffices`(contract: SampleContract) throws {
        let call = try history.call(contract, at: 3)
        #expect(throws: CallError.self) { try GasEstimate(call, gasMax: 1_000_000).find() }
    }

    @Test
    func `lists the slots that it uses, beside what is warm for everybody`() throws {
        let call = try history.call(.keeper, 7, 1, at: 3)
        let listing = try AccessListing(call, gas: 100_000, runsMax: 5).find()
        let slot = Hash32(UInt256(7).bigEndianBytes)
        #expect(listing.failure == nil)
        #expect(
            listing.accessList == [AccessListEntry(address: SampleContract.keeper.address, storageKeys: [slot])])
    }
}
