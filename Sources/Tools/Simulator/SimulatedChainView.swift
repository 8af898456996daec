package import Chain
package import ChainAccess
import Crypto
import EVM
package import FaultProofs
import Node
package import Primitives
import Ranger
import Synchronization
import Trie
import Validation

/// One simulated node as a client sees it at one moment: a snapshot of its chain and pool, and an outbox.
///
/// Take a view, let agents step, and hand it to `World.accept`. Release it before the world runs on, or the world has
/// to copy the storage that the two share. Unlike in a real node, `.pending` state does not include the pool's
/// transactions.
package final class SimulatedChainView: ChainView {
    /// The index of the machine.
    package let machine: Int
    private let spec: ChainSpec
    private let origin: SimulatedNetwork.Origin
    private let disk: SimulatedMachine.Disk
    private let oracle: Oracle
    private let receipts: [Hash32: [Receipt]]
    private let calls: SimulatedCalls
    private let standstill: Standstill?
    private let now: Duration
    private let outbox: Mutex<(pool: TransactionPool, accepted: [SentTransaction])>
    fileprivate let rebroadcasts = Mutex<[Transaction]>([])

    fileprivate init?(of index: Int, in world: World) {
        guard let node = world.machines[index].node else { return nil }
        (machine, spec, origin, disk) = (index, world.spec(of: index), world.origin, world.machines[index].disk)
        (oracle, receipts, calls, now) = (world.oracle, world.receipts, world.calls, world.now)
        standstill = node.standstill?.1
        outbox = Mutex((node.pool, []))
    }

    /// The transactions that were submitted and accepted, in their order.
    package var submitted: [SentTransaction] { outbox.withLock { $0.accepted } }
    package var chainID: UInt64 { spec.rules.chainID }
    private var headHeight: Height { Height(disk.blocks.count) }
    private var nextBaseFee: UInt256 { spec.inForce(after: headBlock.extension).baseFee(after: headBlock.header) }
    private var headBlock: Block { disk.blocks.last?.block ?? origin.block }

    // MARK: Blocks

    private func block(_ id: BlockID) -> Block? {
        guard case .height(let height) = id else { return headBlock }
        guard height <= headHeight else { return nil }
        return height == 0 ? origin.block : disk.blocks[Int(height) - 1].block
    }

    package func summary(of block: BlockID) -> BlockSummary? {
        self.block(block).map { block in
            BlockSummary(
                height: block.number, hash: block.hash, timestamp: block.header.timestamp,
                gasLimit: block.header.gasLimit, baseFee: block.header.baseFeePerGas,
                accessListHash: block.header.blockAccessListHash)
        }
    }

    package func summary(ofBlockWithHash hash: Hash32) -> BlockSummary? {
        guard hash != origin.block.hash else { return summary(of: .height(0)) }
        return disk.blocks.last { $0.block.hash == hash }.flatMap { summary(of: .height($0.block.number)) }
    }

    package func sealedBlock(at height: Height) throws(ChainError) -> CertifiedBlock {
        guard height >= 1, height <= headHeight else { throw rejection("sealedBlock", "no sealed block \(height)") }
        return disk.blocks[Int(height) - 1]
    }

    package func genesis() -> Genesis { spec.genesis }

    private func number(of block: BlockID) -> Height {
        switch block {
        case .latest: headHeight
        case .pending: headHeight + 1
        case .height(let height): height
        }
    }

    package func council(sealing block: BlockID) -> Council { origin.council(at: number(of: block), on: disk) }

    package func recoveryRecord(at block: BlockID) -> Decision? {
        block == .pending ? disk.eras.decisions.last : disk.eras.decision(at: number(of: block))
    }

    package func haltProof() -> FaultProof? {
        standstill.flatMap { stop in disk.faults.firstIndex { $0.id == stop.fault } }.map { disk.proofs[$0].proof }
    }

    package func logs(matching query: LogQuery, in heights: ClosedRange<Height>) -> [ChainLog] {
        var found: [ChainLog] = []
        let blocks = disk.blocks.prefix(Int(clamping: heights.upperBound))
        for block in blocks.dropFirst(Int(clamping: max(1, heights.lowerBound) - 1)).lazy.map(\.block) {
            for (transaction, receipt) in zip(block.transactions, receipts[block.hash] ?? []) {
                found += receipt.logs.filter(query.matches).map {
                    ChainLog($0, height: block.number, transaction: transaction.hash)
                }
            }
        }
        return found
    }

    // MARK: State

    private func state(at id: BlockID) throws(ChainError) -> SimulatedCalls.State {
        guard let block = block(id) else { throw rejection("state", "header not found") }
        guard let ledger = block.number == headHeight ? disk.store.ledger : oracle.ledger(after: block.hash) else {
            throw rejection("state", "the state after block \(block.number) is not available")
        }
        return SimulatedCalls.State(spec: spec, block: block, ledger: ledger, isInNextBlock: id == .pending)
    }

    private func account(_ address: Address, at block: BlockID) throws(ChainError) -> Account? {
        let ledger = try state(at: block).ledger
        return readingWholeLedger { () throws(StateGap) in try ledger.account(address) }
    }

    package func balance(of address: Address, at block: BlockID) throws(ChainError) -> UInt256 {
        try account(address, at: block)?.balance ?? 0
    }

    package func nonce(of address: Address, at block: BlockID) throws(ChainError) -> UInt64 {
        let included = try account(address, at: block)?.nonce ?? 0
        return block == .pending ? max(included, outbox.withLock { $0.pool.nextNonce(of: address) } ?? 0) : included
    }

    package func code(of address: Address, at block: BlockID) throws(ChainError) -> Bytes {
        guard let account = try account(address, at: block), account.hasCode else { return [] }
        let ledger = try state(at: block).ledger
        return readingWholeLedger { () throws(StateGap) in try ledger.code(account.codeHash) }
    }

    package func storage(of contract: Address, _ slots: [UInt256], at block: BlockID) throws(ChainError) -> [UInt256] {
        let ledger = try state(at: block).ledger
        return slots.map { slot in readingWholeLedger { () throws(StateGap) in try ledger.storage(contract, slot) } }
    }

    package func witness(of contract: Address, _ slots: [UInt256], at height: Height) throws(ChainError) -> [Bytes] {
        let (ledger, owner) = (try state(at: .height(height)).ledger, keccak256(contract.bytes))
        let nodes = readingWholeLedger { () throws(TrieFailure<StateGap>) -> [Bytes] in
            var nodes = try MerkleTrie.proof(of: owner, root: ledger.stateRoot, owner: nil, source: ledger)
            let leaf = try MerkleTrie.value(of: owner, root: ledger.stateRoot, owner: nil, source: ledger)
            guard let root = leaf.flatMap({ try? AccountLeaf(rlp: $0) })?.storageRoot else { return nodes }
            for slot in slots {
                nodes += try MerkleTrie.proof(of: keccak256(slot.hash), root: root, owner: owner, source: ledger)
            }
            return nodes
        }
        var seen: Set<Bytes> = []
        return nodes.filter { seen.insert($0).inserted }
    }

    package func call(_ calls: [ContractCall], at block: BlockID) throws(ChainError) -> [Bytes] {
        let state = try state(at: block)
        return try calls.map { (call) throws(ChainError) in
            try self.calls.output(of: call, on: state).mapError { rejection("call", $0.message) }.get()
        }
    }

    // MARK: Transactions

    package func fees() -> FeeLevel { FeeLevel(baseFee: nextBaseFee, suggestedPrice: nextBaseFee) }

    package func estimateGas(of call: ContractCall, from sender: Address) throws(ChainError) -> Gas {
        try state(at: .pending).estimate(call, from: sender).mapError { rejection("estimateGas", $0.message) }.get()
    }

    package func progress(of account: Address, transactions: [Hash32]) throws(ChainError) -> AccountProgress {
        try AccountProgress(
            era: disk.eras.latest?.era ?? 0, head: headHeight, nonce: nonce(of: account, at: .latest),
            pendingNonce: nonce(of: account, at: .pending), receipts: transactions.compactMap(findReceipt))
    }

    private func findReceipt(of hash: Hash32) -> ChainReceipt? {
        for block in disk.blocks.reversed().lazy.map(\.block) {
            guard let index = block.transactions.firstIndex(where: { $0.hash == hash }),
                let receipts = receipts[block.hash]
            else { continue }
            let (transaction, receipt) = (block.transactions[index], receipts[index])
            let creator = transaction.to == nil ? try? transaction.recoverSender() : nil
            return ChainReceipt(
                transaction: hash, height: block.number, succeeded: receipt.succeeded,
                gasUsed: receipt.cumulativeGasUsed - (index == 0 ? 0 : receipts[index - 1].cumulativeGasUsed),
                gasPrice: transaction.effectiveGasPrice(baseFee: block.header.baseFeePerGas) ?? 0,
                createdContract: creator.map { createAddress(sender: $0, nonce: transaction.nonce) }, logs: receipt.logs
            )
        }
        return nil
    }

    /// Decides with a copy of the node's pool, so that the caller gets the node's response at once.
    package func submit(_ transaction: Transaction) throws(ChainError) {
        if let standstill { throw rejection("submit", PoolRefusal.stopped(standstill.reason).description) }
        guard let sender = try? transaction.recoverSender() else { throw rejection("submit", "invalid sender") }
        let sent = SentTransaction(transaction, from: sender)
        let entry = OfferedTransaction(sent, account: try account(sender, at: .latest))
        let conditions = PoolConditions(
            gasLimit: headBlock.header.gasLimit, baseFee: nextBaseFee, now: now, isLocal: true)
        do throws(PoolRefusal) {
            try outbox.withLock { (outbox) throws(PoolRefusal) in
                try outbox.pool.add(entry, in: conditions)
                outbox.accepted.append(sent)
            }
        } catch {
            throw rejection("submit", error.description)
        }
    }

    package func rebroadcast(_ transaction: Transaction) { rebroadcasts.withLock { $0.append(transaction) } }

    private func rejection(_ method: String, _ message: String) -> ChainError {
        .rejected(NodeRejection(node: "simulated node \(machine)", method: method, code: -32000, message: message))
    }
}

extension World {
    /// A view of one machine. Nil while it is off.
    package func view(of index: Int) -> SimulatedChainView? { SimulatedChainView(of: index, in: self) }

    /// A view of the node that a client with failover would use: the honest one that is furthest. Nil if all are off.
    package func view() -> SimulatedChainView? {
        view(ofFurthest: machines.indices.filter { !oracle.liars.contains(machines[$0].address) })
    }

    /// A view of the running machine among `indices` with the latest era and the highest head.
    package func view(ofFurthest indices: [Int]) -> SimulatedChainView? {
        func progress(_ index: Int) -> (UInt64, Int) {
            (machines[index].disk.eras.latest?.era ?? 0, machines[index].disk.blocks.count)
        }
        return indices.filter { machines[$0].isOn }.max { progress($0) < progress($1) }.flatMap(view(of:))
    }

    /// Passes the transactions that were submitted to `view` on to its machine. Call it once per view.
    package mutating func accept(_ view: SimulatedChainView) {
        let entries = view.submitted.map { sent in
            recovered[sent.transaction.envelope] = sent
            return entry(for: sent.transaction.envelope, at: view.machine)
        }
        // At once, so that the next view finds them in the pool.
        if !entries.isEmpty { deliver(.admitted(entries, from: .client(ticket: 0)), to: view.machine) }
        for transaction in view.rebroadcasts.withLock({ $0 }) {
            for index in machines.indices where index != view.machine && machines[index].isOn {
                offer(transaction.envelope, at: index)
            }
        }
    }
}

/// Runs a read that can fail only if the ledger lacks state, which a simulated one never does.
package func readingWholeLedger<Value, Failure>(_ read: () throws(Failure) -> Value) -> Value {
    do {
        return try read()
    } catch {
        preconditionFailure("a simulated ledger is whole: \(error)")
    }
}
