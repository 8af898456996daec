import Chain
import EVM
import Primitives
import Testing
import Validation

@testable import Storage

@Suite
struct LogIndexTests {
    @Test(arguments: 1...4)
    func `the index has exactly the blocks with logs, after flushes, rollbacks and a migration`(seed: UInt64) throws {
        var dice = Dice(seed: seed)
        let rollbacks = try `A chain that goes on from a block of its past`()
        var chain = try TestChain(seed: seed)
        var eras = Eras(chain.genesis.identity)
        var store = try rollbacks.tries.open(chain)
        for round in 0..<4 {
            for _ in 0..<10 {
                try store.append(
                    chain.grow(transfers: 1, calling: TestChain.emitters.filter { _ in .random(using: &dice) }))
                if Int.random(in: 0..<4, using: &dice) == 0 { try store.flush() }
            }
            _ = try rollbacks.rollBack(store, &chain, to: chain.head.number - 3, &eras)
            for _ in 0..<3 { try store.append(chain.grow(transfers: 1)) }
            if round == 2 { store = try rollbacks.tries.reopen(store, chain, changing: "") }
            for addresses in [[], [TestChain.emitters[0]], TestChain.emitters, [TestChain.contract]] {
                let expected = chain.blocks.dropFirst().filter { block in
                    block.validated.receipts.flatMap(\.logs).contains {
                        addresses.isEmpty || addresses.contains($0.address)
                    }
                }.map(\.number)
                for countMax in [3, 99] {
                    let found = try store.view.heightsWithLogs(of: addresses, in: 2...99, countMax: countMax)
                    #expect(found == Array(expected.prefix(countMax)))
                }
            }
        }
        #expect(try store.view.heightsWithLogs(of: [], in: 0...99, countMax: 99).count > 9)
    }
}
