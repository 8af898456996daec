import Chain
import Primitives
import Testing
import Validation

@testable import Storage

@Suite
struct `The cache of undone tries` {
    let rollbacks: `A chain that goes on from a block of its past`

    init() throws { rollbacks = try .init() }

    @Test func `lets every reader skip the undoing after the first proof`() throws {
        var chain = try TestChain(seed: 1)
        let store = try rollbacks.tries.open(chain)
        try rollbacks.tries.grow(&chain, store, to: 16)
        func rootWithoutUndoing() throws -> Hash32 {
            try store.reader().read { view throws(StorageError) in try view.ledger(at: 3, undoneChangesMax: 0).stateRoot
            }
        }
        #expect(throws: StorageError.self) { try rootWithoutUndoing() }
        _ = try store.reader().read { view throws(StorageError) in try view.proof(of: .zero, slots: [], at: 3) }
        #expect(try rootWithoutUndoing() == chain.ledgers[3].stateRoot)
    }

    /// A rollback replaces the blocks at the same heights, and the checkpoints above the blocks that stay.
    @Test(arguments: 1...4)
    func `gives the same proofs as a view without it after rollbacks`(seed: UInt64) throws {
        var dice = Dice(seed: seed)
        var chain = try TestChain(seed: seed)
        var eras = Eras(chain.genesis.identity)
        let store = try rollbacks.tries.open(chain)
        let (reader, addresses) = (try store.reader(), chain.addresses.prefix(10))
        for _ in 0..<3 {
            try rollbacks.tries.grow(&chain, store, to: 17)
            for height in 0...chain.head.number {
                for address in addresses {
                    let cached = try reader.read { view throws(StorageError) in
                        try view.proof(of: address, slots: [], at: height).nodes
                    }
                    #expect(try cached == store.view.proof(of: address, slots: [], at: height).nodes)
                }
            }
            _ = try rollbacks.rollBack(store, &chain, to: .random(in: 2...14, using: &dice), &eras)
        }
    }
}
