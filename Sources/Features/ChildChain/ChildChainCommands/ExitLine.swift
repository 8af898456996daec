import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Primitives

/// A frozen chain and its descendants down to one of them, each as of the block whose state a forced exit pays.
struct ExitLine: Sendable {
    /// The frozen chain's parent.
    let payer: ChainClient
    let chains: [(client: ChainClient, header: Header)]
    /// Proves those headers, and the escrow of each chain.
    let ancestry: [Bytes]

    var ids: [UInt64] { chains.map(\.client.chainID) }
    var headers: [Bytes] { chains.map(\.header.rlp) }
    /// The index of the last chain. The payer has the index -1.
    var last: Int { chains.count - 1 }
    var id: UInt64 { ids[last] }

    /// Nil if a descendant was not registered yet, so that nothing was deposited on it.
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

    func client(_ index: Int) -> ChainClient { index < 0 ? payer : chains[index].client }

    func height(_ index: Int) async throws(ChainError) -> Height {
        index < 0 ? try await payer.height() : chains[index].header.number
    }

    /// The indices of the chains that send and receive the messages between the last chain and its parent.
    func ends(toParent: Bool) -> (source: Int, target: Int) { toParent ? (last, last - 1) : (last - 1, last) }

    /// The messages between the last chain and its parent that were not delivered, with their numbers.
    func messagesInTransit(toParent: Bool) async throws(ChainError) -> [(number: UInt64, message: Letter)] {
        let (from, to) = ends(toParent: toParent)
        let (source, target) = (client(from), client(to))
        let received = try await target.messageCounts(with: source.chainID, at: .height(height(to))).received
        guard received < .max else { return [] }
        var found: [(number: UInt64, message: Letter)] = []
        try await source.readMessages(to: target.chainID, from: received + 1, through: height(from)) {
            if $0 > received { found.append(($0, $1)) }
            return true
        }
        return found
    }

    /// The peb that the last chain's users have yet to withdraw.
    func held() async throws(ChainError) -> UInt256 {
        let escrow = try await client(last - 1).messageCounts(with: id, at: .height(height(last - 1))).held
        guard last > 0 else { return escrow }
        let slot = DescendantClaim.total.slot(on: ids[...])
        return try await escrow - payer.storage(of: SystemAddress.mailbox, [slot], at: .latest)[0]
    }
}

extension ChainClient {
    /// Also of the genesis, which has no seals.
    func header(at height: Height) async throws(ChainError) -> Header {
        height == 0 ? try await genesis().block().header : try await sealedBlock(at: height).block.header
    }
}
