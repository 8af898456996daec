import Chain
import EVM
import Primitives
import Testing
import Validation

@Suite
struct `A layer of changes` {
    @Test(arguments: 1...8)
    func `has the root of the same state built from nothing, after every step`(seed: UInt64) throws {
        var dice = SeededGenerator(seed: seed)
        let addresses = (1...6).map { Address(Bytes(repeating: $0, count: 20)) }
        var model: [Address: (balance: UInt256, words: [UInt256: UInt256])] = [:]
        for address in addresses.prefix(4) { model[address] = (1, [1: 1, 2: 2, 3: 3]) }
        func rebuilt() -> MemoryLedger {
            MemoryLedger(
                holding: model.map { address, entry in
                    GenesisAccount(
                        address: address, balance: entry.balance,
                        storage: entry.words.filter { !$0.value.isZero }.map { .init(slot: $0.key, value: $0.value) })
                })
        }
        let base = rebuilt()
        var layer = StateLayer()
        for _ in 0..<40 {
            var writes = StateWrites()
            for address in addresses where Bool.random(using: &dice) {
                switch Int.random(in: 0..<6, using: &dice) {
                case 0:
                    writes.set(nil, at: address)
                    model[address] = nil
                case 1:
                    writes.clearStorage(of: address)
                    model[address]?.words = [:]
                case 2, 3:
                    let balance = UInt256(UInt64.random(in: 1...2, using: &dice))
                    writes.set(Account(balance: balance), at: address)
                    model[address, default: (0, [:])].balance = balance
                default: break
                }
                for slot in [1, 2, 3, 4] as [UInt256] where Bool.random(using: &dice) {
                    let word = UInt256(UInt64.random(in: 0...2, using: &dice))
                    writes.set(word, in: slot, of: address)
                    model[address]?.words[slot] = word
                }
            }
            #expect(try layer.add(writes, on: base) == rebuilt().stateRoot)
        }
    }
}
