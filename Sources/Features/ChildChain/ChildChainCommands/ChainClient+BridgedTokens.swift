package import ABI
import Chain
import ChainAccess
import ChainClient
import Crypto
import NativeCalls
package import Primitives

/// The part of contracts/TokenBridge.vy that tells which tokens are on the other chain, and withdraws them.
package enum TokenEscrowABI {
    package static let neighbour = ABIMethod<Void, UInt64>.view("neighbour", returns: "chain")
    package static let locked = ABIMethod<Address, UInt256>.view("locked", "token", returns: "amount")
    package static let isKept = ABIMethod<(Address, UInt256), Bool>.view("isKept", "token", "id", returns: "isKept")
    package static let hasLeft: ABIMethod<(Address, Address), Bool> = .view(
        "hasLeft", "token", "owner", returns: "hasLeft")
    package static let requested = ContractEvent<UInt8, Address, Address, Address, UInt256, UInt64, UInt256, Bytes>(
        "RequestValueTransfer", .plain("tokenType"), .indexed("sender"), .indexed("to"), .indexed("token"),
        .plain("valueOrId"), .plain("requestNonce"), .plain("fee"), .plain("extraData"))
    static let leaveERC20 = ABIMethod<(Address, Address, Bytes, [Bytes]), Void>.nonpayable(
        "leaveERC20", "token", "owner", "header", "witness")
    static let leaveERC721 = ABIMethod<(Address, UInt256, Bytes, [Bytes]), Void>.nonpayable(
        "leaveERC721", "token", "id", "header", "witness")
    static let exitTokens = ABIMethod<(Address, [Address], UInt8, UInt256, Bytes), Void>.nonpayable(
        "exitTokens", "token", "escrows", "kind", "subject", "proof")
    /// The `tokenType` of ERC-721.
    static let erc721Type: UInt8 = 2
}

/// A request that a contract has logged as a bridge does. Any contract can do that, with any data.
struct BridgeRequest {
    let bridge, token: Address
    let isERC721: Bool
    let valueOrID: UInt256
}

extension ChainClient {
    /// The requests, up to block `height`, of the bridges to `neighbor`.
    func bridgeRequests(to neighbor: UInt64, through height: Height) async throws(ChainError) -> [BridgeRequest] {
        let query = LogQuery(contract: nil, topics: [[TokenEscrowABI.requested.topic]])
        let requests = try await allLogs(matching: query, in: 0...height).compactMap { log in
            (try? TokenEscrowABI.requested.decode(topics: log.topics, data: log.data)).map {
                BridgeRequest(
                    bridge: log.address, token: $0.3, isERC721: $0.0 == TokenEscrowABI.erc721Type, valueOrID: $0.4)
            }
        }
        var bridges: Set<Address> = []
        for bridge in Set(requests.map(\.bridge)) {
            do throws(ChainError) {
                let found = try await read(TokenEscrowABI.neighbour, (), of: bridge, at: .height(height))
                if found == neighbor { bridges.insert(bridge) }
            } catch {
                // Klaytn's own bridge has the same event, and no neighbour.
                if error.isUnavailable { throw error }
            }
        }
        return requests.filter { bridges.contains($0.bridge) }
    }

    /// One request for each bridge and token of this chain that went to `child` and is not back.
    /// The child's own reward token is left out.
    func tokensAway(on child: UInt64) async throws(ChainError) -> [BridgeRequest] {
        var (away, asked): ([BridgeRequest], Set<ContractCall>) = ([], [])
        let rewards: RewardContracts = .init(parent: chainID, child: child)
        for request in try await bridgeRequests(to: child, through: height())
        where !away.contains(where: { $0.bridge == request.bridge && $0.token == request.token }) {
            guard (request.bridge, request.token) != (rewards.bridge, rewards.token) else { continue }
            let data =
                request.isERC721
                ? TokenEscrowABI.isKept.data((request.token, request.valueOrID))
                : TokenEscrowABI.locked.data(request.token)
            guard asked.insert(ContractCall(to: request.bridge, data: data)).inserted else { continue }
            if try await call(request.bridge, data).contains(where: { $0 != 0 }) { away.append(request) }
        }
        return away
    }
}
