package import ABI
import Chain
import ChainAccess
import ChainClient
import Crypto
package import Primitives

/// The part of contracts/TokenBridge.vy that tells which tokens are on the other chain.
package enum TokenEscrowABI {
    package static let neighbour = ABIMethod<Void, UInt64>.view("neighbour", returns: "chain")
    package static let locked = ABIMethod<Address, UInt256>.view("locked", "token", returns: "amount")
    package static let isKept = ABIMethod<(Address, UInt256), Bool>.view("isKept", "token", "id", returns: "isKept")
    package static let requested = ContractEvent<UInt8, Address, Address, Address, UInt256, UInt64, UInt256, Bytes>(
        "RequestValueTransfer", .plain("tokenType"), .indexed("sender"), .indexed("to"), .indexed("token"),
        .plain("valueOrId"), .plain("requestNonce"), .plain("fee"), .plain("extraData"))
    /// The `tokenType` of ERC-721.
    static let erc721Type: UInt8 = 2
}

extension ChainClient {
    /// A token of this chain that was bridged to `child` and not back. Nil if there is none.
    func tokenAway(on child: UInt64) async throws(ChainError) -> Address? {
        var queries: [Address: [Bytes: Address]] = [:]
        let query = LogQuery(contract: nil, topics: [[TokenEscrowABI.requested.topic]])
        try await readLogs(matching: query, in: 0...height()) { logs in
            for log in logs {
                // Any contract can emit this topic, with any data.
                guard
                    let (type, _, _, token, id, _, _, _) = try? TokenEscrowABI.requested.decode(
                        topics: log.topics, data: log.data)
                else { continue }
                let isERC721 = type == TokenEscrowABI.erc721Type
                let data = isERC721 ? TokenEscrowABI.isKept.data((token, id)) : TokenEscrowABI.locked.data(token)
                queries[log.address, default: [:]][data] = token
            }
            return true
        }
        for (bridge, queries) in queries {
            do throws(ChainError) {
                guard try await read(TokenEscrowABI.neighbour, (), of: bridge) == child else { continue }
            } catch {
                // Klaytn's own bridge has the same event, and no neighbour.
                if error.isUnavailable { throw error }
                continue
            }
            for (data, token) in queries where try await call(bridge, data).contains(where: { $0 != 0 }) {
                return token
            }
        }
        return nil
    }
}
