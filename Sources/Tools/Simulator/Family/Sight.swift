import Chain
import Crypto
import EVM
import Node
import Primitives
import Stewardship
import SystemContracts
import Trie
import Validation

/// A chain as somebody sees it who asks an honest node: a block that is sealed there, and the state after it.
struct Sight {
    let chain: ChainSpec
    let head: ChainHead
    let ledger: MemoryLedger

    /// What a view answers; nil where it fails.
    func ask(_ contract: Address, _ data: Bytes) -> Bytes? { outcome(of: contract, data)?.output }

    /// What a call would take, with something to spare; nil where it fails.
    func gas(for order: Courier.Order, from caller: Address) -> Gas? {
        outcome(of: order.contract, order.data, from: caller, value: order.value).map { outcome in
            // A mailbox wants to see more than it uses.
            let reserve = Gas(order.data.count) * 40 + 500_000
            return min(chain.rules.transactionGasMax, outcome.gasUsed * 3 / 2 + reserve)
        }
    }

    private func outcome(
        of contract: Address, _ data: Bytes, from caller: Address = .zero, value: UInt256 = 0
    ) -> Sandbox<MemoryLedger>.Success? {
        whole { () throws(StateGap) in
            try Sandbox(chain, after: head, reading: ledger).call(contract, data, from: caller, value: value)
        }
    }

    func account(_ address: Address) -> Account {
        whole { () throws(StateGap) in try ledger.account(address) } ?? Account()
    }

    func word(_ slot: UInt256, of contract: Address) -> UInt256 {
        whole { () throws(StateGap) in try ledger.storage(contract, slot) }
    }

    /// Nodes that show what stands in a contract's storage.
    func witness(of contract: Address, _ slots: [UInt256]) -> [Bytes] {
        let owner = keccak256(contract.bytes)
        return whole { () throws(TrieFailure<StateGap>) in
            var nodes = try MerkleTrie.proof(of: owner, root: ledger.stateRoot, owner: nil, source: ledger)
            let leaf = try MerkleTrie.value(of: owner, root: ledger.stateRoot, owner: nil, source: ledger)
            guard let root = leaf.flatMap({ try? AccountLeaf(rlp: $0) })?.storageRoot else { return nodes }
            for slot in slots {
                nodes += try MerkleTrie.proof(of: keccak256(slot.hash), root: root, owner: owner, source: ledger)
            }
            return nodes
        }
    }

    /// How many letters have left for a neighbour, how many have come, and what is kept for its people.
    func letters(to neighbour: UInt64) -> (sent: UInt64, received: UInt64, held: UInt256) {
        ask(SystemAddress.mailbox, MailboxCall.lane(to: neighbour)).flatMap { MailboxCall.counts(in: $0) } ?? (0, 0, 0)
    }

    private func whole<Value, Failure>(_ read: () throws(Failure) -> Value) -> Value {
        do {
            return try read()
        } catch {
            preconditionFailure("a simulated ledger is whole: \(error)")
        }
    }
}

extension World {
    /// The chain after the block at `height`, or after the last good one up to there.
    func sight(through height: Height = .max) -> Sight {
        for block in oracle.sealedBlocks.prefix(Int(clamping: height)).reversed() {
            guard let ledger = oracle.ledger(after: block.block.hash) else { continue }
            return Sight(
                chain: origin.spec, head: ChainHead(block.block, certificate: block.certificate), ledger: ledger)
        }
        return Sight(chain: origin.spec, head: ChainHead(origin.block, certificate: nil), ledger: origin.ledger)
    }

    /// Letters to `neighbour` from `first` on that have left by the block at `height`.
    func letters(to neighbour: UInt64, from first: UInt64, through height: Height, countMax: Int) -> [Letter] {
        var found: [Letter] = []
        for block in oracle.sealedBlocks.prefix(Int(clamping: height)) {
            for log in mail[block.block.hash] ?? [] {
                var number: UInt64 = 0
                guard let letter = Letter(topics: log.topics, data: log.data, number: &number),
                    log.topics[1] == UInt256(neighbour).hash, number == first + UInt64(found.count),
                    found.count < countMax
                else { continue }
                found.append(letter)
            }
        }
        return found
    }
}
