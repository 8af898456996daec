import ABI
import ChainAccess
import Crypto
import OffChain
import PlasmaAgents
import Primitives
import Simulator

/// A thief and the operator, who try random moves with everything that the operator knows.
struct PlasmaThief: Sendable {
    private let key: AccountKey
    private var sender: TransactionSender
    private var generator: SeededGenerator
    /// In percent of the blocks that it forges.
    private let withholding: UInt64
    private var target: CoinID?

    init(key: AccountKey, generator: SeededGenerator) {
        (self.key, sender, self.generator) = (key, TransactionSender(key: key), generator)
        withholding = self.generator.oneOf([0, 15, 60])
    }

    mutating func act(on coins: [CoinID], _ nodes: inout SimulatedPlasmaNodes, _ view: SimulatedChainView) async throws
    {
        guard !coins.isEmpty else { return }
        // An attack takes several moves against one coin.
        let coin: CoinID = target.flatMap { generator.chance(85) ? $0 : nil } ?? generator.oneOf(coins)
        target = coin
        let archive = nodes.archive
        let entries: [CoinEntry] = try (0..<archive.blockCount).compactMap { try archive.entry(of: coin, in: $0 + 1) }
        let transfers: [(block: UInt64, transfer: CoinTransfer)] = zip(UInt64(1)..., entries).compactMap {
            block, entry in
            entry.transfer.map { (block, $0) }
        }
        if generator.chance(3) { await nodes.withOperator { $0.releaseBlocks() } }
        if generator.chance(10) { nodes.isCensoring = generator.chance(40) }
        if generator.chance(35) { await forge(coin, transfers, &nodes) }
        if generator.chance(15), !transfers.isEmpty { await offer(generator.oneOf(transfers), entries, &nodes, view) }
        _ = try await sender.update(on: view)
        guard try !view.code(of: nodes.contract.address, at: .latest).isEmpty,
            let state = try await nodes.contract.states(of: [coin], at: .latest, on: view).first, state.isLive,
            let call = move(coin, state, transfers, entries, nodes.contract)
        else { return }
        try await sender.submit(call, on: view)
        nodes.lines.append("the thief calls \(Bytes(call.data.prefix(4)).hex) about \(coin.coinText)")
    }

    /// Includes a transfer of its own, or one that a wallet has signed, for the first time or again.
    private mutating func forge(
        _ coin: CoinID, _ transfers: [(block: UInt64, transfer: CoinTransfer)], _ nodes: inout SimulatedPlasmaNodes
    ) async {
        let signed = nodes.wallets.flatMap { $0.node?.book.sortedCoins.compactMap(\.outgoing) ?? [] }
        let own: [UInt64] = transfers.filter { $0.transfer.owner == key.address }.map(\.block)
        let previous: UInt64 = generator.oneOf(
            generator.chance(70) && !own.isEmpty ? own : [0] + transfers.map(\.block))
        let owner: Address = generator.chance(70) ? key.address : generator.oneOf(nodes.wallets).key.address
        var transfer = CoinTransfer(coin, previous: previous, to: owner, signedBy: key, in: nodes.contract.domain)
        if generator.chance(10), !transfers.isEmpty { transfer = generator.oneOf(transfers).transfer }
        if generator.chance(50), !signed.isEmpty { transfer = generator.oneOf(signed) }
        let (isWithheld, chosen) = (generator.chance(withholding), transfer)
        target = chosen.coin
        var block: UInt64?
        await nodes.withOperator { if $0.hasReadChain { block = try $0.forge(chosen, withholding: isWithheld).block } }
        guard let block else { return }
        nodes.lines.append(
            "the operator \(isWithheld ? "withholds" : "forges") block \(block): \(chosen.coin.coinText) from block "
                + "\(chosen.previous) to \(chosen.owner.short)")
    }

    /// Offers a transfer to its recipient, with a history that may lack an entry or have a damaged one.
    private mutating func offer(
        _ chosen: (block: UInt64, transfer: CoinTransfer), _ entries: [CoinEntry], _ nodes: inout SimulatedPlasmaNodes,
        _ view: SimulatedChainView
    ) async {
        var given: [(block: UInt64, bytes: Bytes)] = zip(UInt64(1)...chosen.block, entries).map { ($0, $1.bytes) }
        let position = Int(generator.pick(0...chosen.block - 1))
        switch generator.pick(0...3) {
        case 0: given.remove(at: position)
        case 1: given[position].bytes = [0] + Bytes(given[position].bytes.dropFirst(1 + CoinTransfer.packedBytes))
        case 2: given.removeAll { $0.block != chosen.block && entries[Int($0.block) - 1].transfer != nil }
        default: break
        }
        let recipient = CoinHolding(chosen.transfer.owner, since: chosen.block)
        _ = await nodes.receive(CoinOffer(coin: chosen.transfer.coin, recipient: recipient, entries: given), on: view)
    }

    private mutating func move(
        _ coin: CoinID, _ state: CoinState, _ transfers: [(block: UInt64, transfer: CoinTransfer)],
        _ entries: [CoinEntry],
        _ contract: PlasmaContract
    ) -> ContractCall? {
        func bytes(_ block: UInt64) -> Bytes {
            block <= state.through || block > entries.count ? [] : entries[Int(block) - 1].bytes
        }
        guard let exit = state.exit else {
            var claims: [(UInt64, UInt64)] = transfers.filter { $0.transfer.owner == key.address }.map {
                ($0.transfer.previous, $0.block)
            }
            claims.append((0, state.checkpoint.block))
            let (parent, block) = generator.oneOf(claims)
            guard generator.chance(10) else {
                return contract.startingExit(
                    of: coin, parent: parent, received: block, entries: bytes(parent) + bytes(block))
            }
            return proof(coin, state, upTo: UInt64(entries.count), bytes, contract)
        }
        let block: UInt64 = generator.oneOf([state.checkpoint.block] + transfers.map(\.block))
        let methods = [
            PlasmaABI.challengeAfter, PlasmaABI.challengeBetween, PlasmaABI.challengeBefore, PlasmaABI.respond,
        ]
        switch generator.pick(0...9) {
        case 0: return ContractCall(PlasmaABI.finishExit, coin, to: contract.address)
        case 1...2: return proof(coin, state, upTo: exit.last, bytes, contract)
        default:
            let isOwn: Bool = exit.claim.owner == key.address && generator.chance(80)
            return contract.call(isOwn ? PlasmaABI.respond : generator.oneOf(methods), coin, block: block, bytes(block))
        }
    }

    private mutating func proof(
        _ coin: CoinID, _ state: CoinState, upTo last: UInt64, _ bytes: (UInt64) -> Bytes, _ contract: PlasmaContract
    ) -> ContractCall? {
        guard last > state.through else { return nil }
        let blocks = state.through + 1...generator.pick(state.through + 1...last)
        return contract.call(PlasmaABI.prove, coin, block: blocks.lowerBound, blocks.flatMap(bytes))
    }
}
