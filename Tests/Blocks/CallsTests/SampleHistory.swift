import Calls
import Chain
import EVM
import EthereumChain
import Primitives
import SampleChain
import Synchronization
import Validation

/// A chain in memory with the state after each of its blocks, which call the counter once each.
final class SampleHistory: StateHistory {
    private let headers: [Header]
    private let ledgers: [MemoryLedger]
    let profile: ChainProfile
    /// The number of accounts that each call of `stateRoot` has written.
    let accountsPerRoot = Mutex<[Int]>([])

    init(blocks: Int) throws {
        var chain = try SampleChain(extraAccounts: SampleContract.allCases.map(\.account))
        var ledgers = [chain.ledger]
        for _ in 0..<blocks {
            var content = try chain.content(from: 0, to: SampleContract.counter.address, value: 0)
            content.gasLimit = 100_000
            try chain.grow([chain.candidate(content, from: 0)])
            ledgers.append(chain.ledger)
        }
        (headers, self.ledgers, profile) = (chain.blocks.map(\.header), ledgers, ChainProfile(chain.spec))
    }

    func call(_ contract: SampleContract, _ words: UInt256..., at height: Height) throws(CallError) -> CallRun {
        let request = CallRequest(to: contract.address, data: words.flatMap(\.bigEndianBytes))
        return try CallRun(request, at: height, on: self, under: profile, within: .none)
    }

    func header(at height: Height) throws(ChainReadError) -> EthereumHeader? {
        height < UInt64(headers.count) ? EthereumHeader(headers[Int(height)]) : nil
    }

    func hash(ofBlockAt height: Height) throws(ChainReadError) -> Hash32? {
        height < UInt64(headers.count) ? headers[Int(height)].hash : nil
    }

    func account(_ address: Address, at height: Height) throws(ChainReadError) -> Account? {
        try reading { () throws(StateGap) in try ledgers[Int(height)].account(address) }
    }

    func storage(_ address: Address, _ slot: UInt256, at height: Height) throws(ChainReadError) -> UInt256 {
        try reading { () throws(StateGap) in try ledgers[Int(height)].storage(address, slot) }
    }

    func hasStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool {
        !ledgers[Int(height)].allWords(of: address).isEmpty
    }

    func code(_ hash: Hash32) throws(ChainReadError) -> Bytes {
        try reading { () throws(StateGap) in try ledgers[0].code(hash) }
    }

    func stateRoot(at height: Height, after writes: StateWrites, on layer: inout StateLayer)
        throws(ChainReadError) -> Hash32
    {
        accountsPerRoot.withLock { $0.append(writes.accounts.count) }
        return try reading { () throws(StateGap) in try layer.add(writes, on: ledgers[Int(height)]) }
    }

    private func reading<Value>(_ read: () throws(StateGap) -> Value) throws(ChainReadError) -> Value {
        do { return try read() } catch { throw .unreadable("\(error)") }
    }
}
