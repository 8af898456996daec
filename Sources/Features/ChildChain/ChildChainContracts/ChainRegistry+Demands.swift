import ABI
import Chain
import EVM
import NativeCalls
import Primitives
import Trie
import Validation

// Whoever gets a commitment and not the block behind it cannot check anything. So it asks for the block here, and nothing
// more becomes final until somebody has shown it. Where nobody does, the child is frozen: what was final stays so.
extension ChainRegistry {
    /// What it takes to ask for a block. Whoever shows the last of it gets that: it pays for a full block of transfers.
    static let demandPrice = UInt256(2) * UInt256(1_000_000_000_000_000_000)
    /// Blocks of this chain, and seconds, in which the content has to come.
    static let demandBlocks: Height = 60

    /// Heights have 63 bits where a demand is written down.
    private static let heightMax: Height = (1 << 63) - 1

    static let demanded = ContractEvent<UInt64, Address, UInt64>(
        "Demanded", .indexed("child"), .indexed("by"), .plain("height"))
    /// A sealed header, and the extension of the block.
    static let shown = ContractEvent<UInt64, UInt64, Bytes, Bytes>(
        "Shown", .indexed("child"), .indexed("height"), .plain("header"), .plain("extension"))
    static let transactionsShown = ContractEvent<UInt64, UInt64, UInt64, [Bytes]>(
        "TransactionsShown", .indexed("child"), .indexed("height"), .plain("first"), .plain("transactions"))

    func demands<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(RegistryABI.demand, body: demand),
            SystemFunction(RegistryABI.showHeaders, body: showHeaders),
            SystemFunction(RegistryABI.showBlock, body: showBlock),
            SystemFunction(RegistryABI.showTransactions, body: showTransactions),
            SystemFunction(RegistryABI.freeze, body: freeze),
            SystemFunction(RegistryABI.demanded) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                let child = try ChildChain(id, &call)
                guard child.terms.demanded > 0 else { return (0, 0, .zero, false, 0) }
                let demand = try BlockDemand(of: child, &call)
                return (
                    demand.height, demand.since.height, demand.awaited, demand.isBlockShown, demand.transactions
                )
            },
        ]
    }

    private func demand<State: StateReader>(
        _ call: inout SystemCall<State>, of id: UInt64, _ height: Height
    ) throws(NativeFailure<State.Failure>) {
        try call.require(!isShard(id), "a shard that withholds blocks is handed to its reserve instead")
        var (child, now) = (try ChildChain(id, &call), call.moment)
        try call.require(!child.terms.isFrozen, "chain \(id) is frozen")
        try call.require(child.terms.demanded == 0, "somebody asks for a block of chain \(id) already")
        try call.require(
            call.value == Self.demandPrice,
            "to ask for a block takes \(Self.demandPrice.inKLAY), not \(call.value.inKLAY)")
        let final = try child.newest(&call) { child.isFinal($0, at: now) }?.commitment.height ?? 0
        // A lying council can seal any height: its successor must exist, and have room in a word.
        guard height > 0, max(height, final) < Self.heightMax, let covering = try child.oldest(&call, from: height)
        else {
            throw call.reverted("chain \(id) has not committed to block \(height), or that is forgotten")
        }
        try BlockDemand(height: height, since: now, awaited: covering.block).write(for: child, &call)
        try call.setStorage(child.slot(.demander), to: UInt256(call.caller))
        // What came of final blocks cannot be taken back.
        try child.setDemanded(max(height, final + 1), &call)
        try call.emit(Self.demanded, id, call.caller, height)
    }

    // MARK: Showing it

    private func open<State: StateReader>(
        _ id: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (ChildChain, BlockDemand) {
        let child = try ChildChain(id, &call)
        try call.require(child.terms.demanded > 0, "nobody asks for a block of chain \(id)")
        return (child, try BlockDemand(of: child, &call))
    }

    /// Headers from the commitment down to the block, newest first; those of many blocks take several calls.
    private func showHeaders<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, _ headers: [Bytes]
    ) throws(NativeFailure<State.Failure>) {
        var (child, demand) = try open(id, &call)
        for encoded in headers {
            let header = try awaited(encoded, by: demand, &call)
            try call.require(
                header.number > demand.height, "block \(header.number) itself comes by showBlock, with its seals"
            )
            demand.awaited = header.parentHash
        }
        try demand.write(for: child, &call)
    }

    private func awaited<State: StateReader>(
        _ encoded: Bytes, by demand: BlockDemand, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Header {
        try call.charge(SystemGas.hashing(encoded.count))
        try call.require(!demand.isBlockShown, "the block is shown already: its transactions are missing")
        guard let header = try? Header(rlp: encoded), header.hash == demand.awaited else {
            throw call.reverted("expected the header with hash \(demand.awaited)")
        }
        return header
    }

    private func showBlock<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, _ encoded: Bytes, _ extensionBytes: Bytes, _ council: Bytes
    ) throws(NativeFailure<State.Failure>) {
        var (child, demand) = try open(id, &call)
        let height = demand.height
        guard let before = try child.newest(&call, where: { $0.height < height }) else {
            throw call.reverted("the last commitment below block \(height) is forgotten")
        }
        let sealed = try lightClient(of: child, after: before.index, council: before.commitment.council, &call)
            .check(encoded, by: council, &call)
        _ = try awaited(sealed.header.rlp, by: demand, &call)
        try call.require(sealed.header.number == height, "block \(height) is asked for, not \(sealed.header.number)")
        _ = try call.blockExtension(extensionBytes, of: sealed.header)
        try call.emit(Self.shown, id, height, encoded, extensionBytes)
        guard sealed.header.transactionsRoot != MerkleTrie.emptyRoot else { return try settle(&child, &call) }
        (demand.awaited, demand.isBlockShown) = (sealed.header.transactionsRoot, true)
        try demand.write(for: child, &call)
    }

    /// - Parameter nodes: Of the trie of the block's transactions: those with the next ones, and those above them.
    private func showTransactions<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, _ nodes: [Bytes]
    ) throws(NativeFailure<State.Failure>) {
        var (child, demand) = try open(id, &call)
        try call.require(demand.isBlockShown, "the header comes first, by showBlock")
        try call.charge(SystemGas.hashing(nodes.reduce(0) { $0 + $1.count }))
        let (first, source) = (demand.transactions, WitnessSource(nodes))
        var (found, isWhole): ([Bytes], Bool) = ([], false)
        while !isWhole {
            try call.charge(BlockDemand.transactionGas)
            do throws(TrieFailure<WitnessFailure>) {
                let position = Int(clamping: first) + found.count
                guard let next = try MerkleTrie.item(at: position, root: demand.awaited, source: source) else {
                    isWhole = true
                    continue
                }
                found.append(next)
            } catch {
                try call.require(!found.isEmpty, "the nodes do not show transaction \(first): \(error)")
                break
            }
        }
        if !found.isEmpty { try call.emit(Self.transactionsShown, id, demand.height, first, found) }
        if isWhole { return try settle(&child, &call) }
        demand.transactions = first + UInt64(found.count)
        try demand.write(for: child, &call)
    }

    /// Everything is there: the caller is paid.
    private func settle<State: StateReader>(
        _ child: inout ChildChain, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try child.renew(from: child.terms.demanded, &call)
        try child.setDemanded(0, &call)
        try call.transfer(Self.demandPrice, to: call.caller)
    }

    // MARK: Silence

    /// Nobody has shown the block in time.
    private func freeze<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64
    ) throws(NativeFailure<State.Failure>) {
        var (child, demand) = try open(id, &call)
        try call.require(
            demand.since.isOver(Self.demandBlocks, at: call.moment),
            "block \(demand.height) of chain \(id) can be shown for \(Self.demandBlocks) blocks, and seconds, "
                + "from block \(demand.since.height) on")
        let first = child.terms.demanded
        guard let good = try child.newest(&call, where: { $0.height < first }) else {
            throw call.reverted("the last commitment below block \(first) is forgotten")
        }
        // Who has asked gets back what that took, and as much of what the council has at stake.
        let bond = try call.storage(child.slot(.bond))
        let reward = min(bond, Self.demandPrice)
        try call.setStorage(child.slot(.bond), to: bond - reward)
        try call.transfer(reward, to: try demander(of: child, &call))
        try dropDemand(of: &child, above: good.commitment.height, &call)
        try child.freeze(after: good.index, under: rules, &call)
        try call.emit(Self.frozen, id, good.commitment.height)
    }

    /// The child goes on, or ends, below the block that somebody asks for: he gets his money back.
    func dropDemand<State: StateReader>(
        of child: inout ChildChain, above height: Height, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        guard child.terms.demanded > height else { return }
        try child.setDemanded(0, &call)
        try call.transfer(Self.demandPrice, to: try demander(of: child, &call))
    }

    private func demander<State: StateReader>(
        of child: ChildChain, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Address {
        Address(lastBytesOf: try call.storage(child.slot(.demander)).hash)
    }
}

/// How far a block is shown that somebody asks for.
struct BlockDemand {
    /// That of the child.
    let height: Height
    /// When somebody asked on the parent.
    let since: Moment
    /// The hash of the header that has to come next, or the root of the transactions.
    var awaited: Hash32
    var isBlockShown = false
    /// Transactions that have come.
    var transactions: UInt64 = 0

    /// To look one up in a trie of at most three levels.
    static let transactionGas: Gas = 500

    init(height: Height, since: Moment, awaited: Hash32) {
        (self.height, self.since, self.awaited) = (height, since, awaited)
    }

    init<State: StateReader>(
        of child: ChildChain, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let word = try call.storage(child.slot(.demand))
        since = Moment(word: word)
        transactions = (word & UInt256(UInt64.max)).asUInt64 ?? 0
        isBlockShown = !((word >> 192) & 1).isZero
        height = (word >> 193).asUInt64 ?? 0
        awaited = try call.storage(child.slot(.demandedHash)).hash
    }

    func write<State: StateReader>(
        for child: ChildChain, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let word =
            since.word | UInt256(transactions) | UInt256(isBlockShown ? 1 : 0) << 192
            | UInt256(height) << 193
        try call.setStorage(child.slot(.demand), to: word)
        try call.setStorage(child.slot(.demandedHash), to: UInt256(awaited))
    }
}
