import ABI
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainCommands
import Launcher
import Primitives

/// The state of a bridge, as the two chains report it.
struct BridgeStatus: Sendable {
    /// A token that has been sent over the bridge at least once.
    struct Listing: Sendable {
        let token: BridgeToken
        /// The chain of the original token.
        let origin: BridgeSide.Role
        /// On the other chain. Nil until the first transfer has arrived.
        let wrapped: Address?
        /// What the bridge holds of an ERC-20 token, in base units.
        var lockedAmount: UInt256 = 0
        /// What it holds of an ERC-721 token.
        var lockedIDs: [UInt256] = []
    }

    let stage: BridgeClient.Stage
    /// Why messages are not being delivered; nil if nothing is known to be wrong.
    let problem: String?
    /// The chains that have the bridge contract.
    var deployedOn: [BridgeSide.Role] = []
    /// Undelivered cross-chain messages by destination, including those of other senders than the bridge.
    var messagesInFlight: [BridgeSide.Role: UInt64] = [:]
    var tokens: [Listing] = []
    /// Transfers that have neither arrived nor been refunded.
    var unsettled: [BridgeTransfer] = []
}

extension BridgeClient {
    func status() async throws(ChainError) -> BridgeStatus {
        var status = BridgeStatus(stage: try await stage(), problem: try await problem())
        for (source, target) in [(parent, child), (child, parent)] {
            let received = try await target.chain.messageCounts(with: source.chainID).received
            let sent = try await source.chain.messageCounts(with: target.chainID).sent
            status.messagesInFlight[target.role] = sent - min(sent, received)
            guard try await source.hasCode(at: address) else { continue }
            status.deployedOn.append(source.role)
            let transfers = try await transfers(from: source)
            status.tokens += try await listings(of: transfers, from: source)
            let outcomes = try await TransferOutcomes(of: self, to: target.role, from: (0, 0))
            for var transfer in transfers {
                transfer.state = try await outcomes.state(of: transfer)
                switch transfer.state {
                case .delivered, .refunded: continue
                case .inFlight, .refunding, .refundFailed, .discarded: status.unsettled.append(transfer)
                }
            }
        }
        return status
    }

    private func problem() async throws(ChainError) -> String? {
        if let reason = try await brokenLink() { return reason }
        do throws(ChainError) {
            for nodes in nodesOfBothChains { try await ChainClient.requireSoundChain(at: nodes) }
        } catch {
            return error.description
        }
        return await relayerProblem()
    }

    private func transfers(from source: BridgeSide) async throws(ChainError) -> [BridgeTransfer] {
        var tokens: [Address: BridgeToken] = [:]
        var transfers: [BridgeTransfer] = []
        for log in try await source.logs([TokenEscrowABI.requested.topic], of: address, from: 0) {
            let contract = try log.fields { try TokenEscrowABI.requested.decode(topics: $0, data: $1) }.3
            let token =
                if let known = tokens[contract] { known } else { try await BridgeToken(at: contract, on: source) }
            tokens[contract] = token
            transfers.append(try BridgeTransfer(request: log, of: token, to: source.role.opposite))
        }
        return transfers
    }

    /// The original tokens among `transfers`, in the order of their first transfer.
    private func listings(
        of transfers: [BridgeTransfer], from source: BridgeSide
    ) async throws(ChainError) -> [BridgeStatus.Listing] {
        var listings: [BridgeStatus.Listing] = []
        var seen: Set<Address> = []
        for token in transfers.map(\.token) where token.standard != .klay && seen.insert(token.address).inserted {
            guard try await source.counterpart(of: token.address, in: BridgeABI.originals, of: address) == nil else {
                continue
            }
            let wrapped = try await side(source.role.opposite).counterpart(
                of: token.address, in: BridgeABI.twins, of: address)
            var listing = BridgeStatus.Listing(token: token, origin: source.role, wrapped: wrapped)
            if token.standard == .erc721 {
                for id in Set(transfers.filter { $0.token.address == token.address }.map(\.valueOrID)).sorted() {
                    let isKept = try await source.view(TokenEscrowABI.isKept, (token.address, id), of: address)
                    if isKept == true { listing.lockedIDs.append(id) }
                }
            } else {
                listing.lockedAmount =
                    try await source.chain.read(TokenEscrowABI.locked, token.address, of: address)
            }
            listings.append(listing)
        }
        return listings
    }
}
