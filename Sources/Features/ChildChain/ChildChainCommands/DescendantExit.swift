import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Crypto
import Primitives

/// Withdraws from a descendant of a frozen chain. The frozen chain's parent pays, as of the last checkpoints that were
/// final in the frozen chain's last good block.
struct DescendantExit: Sendable {
    private let payer: ChainClient
    /// From the frozen chain down to the descendant, each with the header of its last final block.
    private let chains: [(client: ChainClient, header: Header)]
    /// Proves those headers, and the escrow of each chain.
    private let ancestry: [Bytes]

    /// Messages in one call.
    private static let refundsMax = 50

    private var line: [UInt64] { chains.map(\.client.chainID) }
    private var headers: [Bytes] { chains.map(\.header.rlp) }
    private var id: UInt64 { line[line.count - 1] }
    private var own: (client: ChainClient, header: Header) { chains[chains.count - 1] }
    private var parent: (client: ChainClient, header: Header) { chains[chains.count - 2] }

    /// The descendant's block whose balances are paid.
    var height: Height { own.header.number }

    /// Nil if the descendant was not registered yet, so that nothing was deposited on it.
    ///
    /// - Parameter frozen: The header of the last good block of the first of `clients`.
    init?(paidOn payer: ChainClient, _ clients: [ChainClient], frozen: Header) async throws(ChainError) {
        var (chains, ancestry): ([(client: ChainClient, header: Header)], [Bytes]) = ([(clients[0], frozen)], [])
        for (upper, lower) in zip(clients, clients.dropFirst()) {
            let (id, height) = (lower.chainID, chains[chains.count - 1].header.number)
            guard try await upper.registration(of: id, at: .height(height)) != nil else { return nil }
            let header = try await lower.header(at: upper.finalizedHeight(of: id, at: .height(height)))
            ancestry += try await upper.checkpointWitness(for: header.hash, of: id, at: height)
            ancestry += try await upper.witness(of: SystemAddress.mailbox, [Lane(to: id).heldSlot], at: height)
            chains.append((lower, header))
        }
        (self.payer, self.chains, self.ancestry) = (payer, chains, ancestry)
    }

    /// The peb that the descendant's users have yet to withdraw.
    func held() async throws(ChainError) -> UInt256 {
        let escrow = try await parent.client.messageCounts(with: id, at: .height(parent.header.number)).held
        let slot = DescendantClaim.total.slot(on: line[...])
        return try await escrow - payer.storage(of: SystemAddress.mailbox, [slot], at: .latest)[0]
    }

    /// - Returns: A line for the user. Nil if there is nothing to withdraw.
    func withdraw(_ account: Address, paidBy key: AccountKey) async throws(ChainError) -> String? {
        let balance = try await own.client.balance(of: account, at: .height(height))
        guard !balance.isZero, case let (paid, proof) = try await progress(of: .balance(account)), paid.isZero else {
            return nil
        }
        let witness = try await proof + own.client.witness(of: account, [], at: height)
        try await payer.send(.mailbox(MailboxABI.leaveDescendant.data((line, headers, witness, account))), from: key)
        return "withdrew \(balance.formattedKLAY) of \(account) from chain \(id) to chain \(payer.chainID)"
    }

    /// Pays the descendant's stake to the account that registered it, and refunds the messages in transit.
    func settle(paidBy key: AccountKey) async throws(ChainError) -> [String] {
        var lines = try await refund(toParent: false, paidBy: key) + refund(toParent: true, paidBy: key)
        let (registry, slots, height) = (
            SystemAddress.chainRegistry, RegistryCall.bondSlots(of: id), parent.header.number
        )
        let bond = try await parent.client.storage(of: registry, [slots.bond], at: .height(height))[0]
        guard !bond.isZero, case let (paid, proof) = try await progress(of: .bond), paid.isZero else { return lines }
        let witness = try await proof + parent.client.witness(of: registry, [slots.owner, slots.bond], at: height)
        try await payer.send(.mailbox(MailboxABI.releaseDescendantBond.data((line, headers, witness))), from: key)
        lines.append("withdrew the stake of chain \(id), \(bond.formattedKLAY), to chain \(payer.chainID)")
        return lines
    }

    private func refund(toParent: Bool, paidBy key: AccountKey) async throws(ChainError) -> [String] {
        let (source, target) = toParent ? (own, parent) : (parent, own)
        let (lane, height) = (Lane(to: target.client.chainID), source.header.number)
        var (done, proof) = try await progress(of: toParent ? .withdrawals : .deposits)
        let received = Lane(to: source.client.chainID).receivedSlot
        let mailbox = SystemAddress.mailbox
        done = max(done, try await target.client.storage(of: mailbox, [received], at: .height(target.header.number))[0])
        proof += try await target.client.witness(of: mailbox, [received], at: target.header.number)
        var (last, lines): (UInt64, [String]) = (done.truncatedToUInt64, [])
        let sent = try await source.client.messageCounts(with: lane.chain, at: .height(height)).sent
        while last < sent {
            let messages = try await source.client.messages(
                to: lane.chain, from: last + 1, countMax: Self.refundsMax, through: height)
            guard !messages.isEmpty else { break }
            let slots = [last, last + UInt64(messages.count)].map(lane.slot(ofLetter:))
            let witness = try await proof + source.client.witness(of: mailbox, slots, at: height)
            let data = MailboxABI.refundDescendant.data((line, headers, witness, toParent, messages.map(\.rlp)))
            try await payer.send(.mailbox(data), from: key)
            lines.append(
                "refunded \(messages.count.counted("message")) from chain \(source.client.chainID) to chain "
                    + "\(lane.chain) on chain \(payer.chainID)")
            last += UInt64(messages.count)
        }
        return lines
    }

    /// How far any chain has paid `claim`, and the trie nodes that the mailbox needs to check that.
    private func progress(of claim: DescendantClaim) async throws(ChainError) -> (UInt256, witness: [Bytes]) {
        let mailbox = SystemAddress.mailbox
        var paid = try await payer.storage(of: mailbox, [claim.slot(on: line[...])], at: .latest)[0]
        var witness = ancestry
        for (index, chain) in chains.dropLast().enumerated() {
            let (slots, height) = ([claim.slot(on: line[(index + 1)...])], chain.header.number)
            paid = max(paid, try await chain.client.storage(of: mailbox, slots, at: .height(height))[0])
            witness += try await chain.client.witness(of: mailbox, slots, at: height)
        }
        return (paid, witness)
    }
}

extension ChainClient {
    /// Also of the genesis, which has no seals.
    func header(at height: Height) async throws(ChainError) -> Header {
        height == 0 ? try await genesis().block().header : try await sealedBlock(at: height).block.header
    }
}
