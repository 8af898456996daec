import Calls
import EthereumChain
import Primitives
import Synchronization
import Testing

@Suite
struct `A simulation of many blocks` {
    @Test func `hashes only the changes of each block itself`() throws {
        let history = try SampleHistory(blocks: 1)
        let blocks = (1...20).map { (number: UInt8) in
            let account = StateOverrides.AccountOverride(Address(Bytes(repeating: number, count: 20)), balance: 1)
            return SimulationRequest.BlockRequest(
                overrides: .none, stateOverrides: StateOverrides([account]), calls: [])
        }
        let simulation = try BlockSimulation(
            SimulationRequest(blocks), at: 1, on: history, under: history.profile, within: .none,
            SimulationLimits(gasMax: 1_000_000, blocksMax: 20, callsMax: 1))
        #expect(Set(try simulation.run().map(\.header.stateRoot)).count == 20)
        let counts = history.accountsPerRoot.withLock { $0 }
        #expect(counts.count == 20 && counts.allSatisfy { $0 <= counts[0] })
    }
}
