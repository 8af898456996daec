import Chain
import JSON
import NodeAPI
public import Primitives
import Validation

/// What a node says about itself and its network. A field is nil if the node does not answer that question.
public struct RemoteIdentity: Sendable {
    /// Its address for people.
    public let name: String
    /// The answer to `web3_clientVersion`.
    public var clientVersion: String?
    public var chainID: UInt64?
    public var genesisHash: Hash32?

    public init(name: String) { self.name = name }

    /// Asks each question once. A node that does not answer is not waited for here: the audit reports it, and compares
    /// its block 0 when it does answer.
    package init(of node: RemoteNode) async {
        name = node.name
        var isSilent = false
        func ask(_ call: RemoteCall) async -> JSONValue? {
            guard !isSilent else { return nil }
            do throws(RemoteFailure) {
                return try await node.ask(call)
            } catch {
                isSilent = error.kind == .silent
                return nil
            }
        }
        clientVersion = await ask(RemoteCall("web3_clientVersion"))?.string
        // Old versions of geth answer 0 until their head has passed EIP-155.
        let reported = await ask(RemoteCall("eth_chainId"))?.string.flatMap { try? UInt256(hex: $0) }?.asUInt64
        chainID = reported == 0 ? nil : reported
        let first = await ask(RemoteCall("eth_getBlockByNumber", .quantity(0), .bool(false)))
        genesisHash = first?["hash"]?.string.flatMap { try? Hash32(hex: $0) }
        guard clientVersion?.contains("Firetower") == true, let status = await ask(ForkAPI.status().raw) else { return }
        genesisHash = try? ForkAPI.status().value(of: status).genesisHash
    }
}

extension FollowedNetwork {
    /// Checks that the nodes belong to this network, before any block is judged by its rules.
    public func confirm(with nodes: [RemoteIdentity]) throws(Doubt) {
        if case .ethereum(let network) = self, let doubt = network.genesisDoubt { throw doubt }
        if case .council(let chain) = self, chain.genesis.origin != nil {
            throw Doubt(at: 0, "the network is a fork", cause: "its blocks cannot be executed without its origin")
        }
        for node in nodes {
            if let found = node.chainID, found != chainID {
                throw Doubt(
                    at: 0, "\(node.name) reports chain id \(found), and the genesis has \(chainID)",
                    cause: "the genesis file or the URL is that of another network")
            }
            if let found = node.genesisHash, found != genesisHash {
                throw Doubt(otherGenesis: found, at: node.name, expected: genesisHash)
            }
        }
    }
}

extension Doubt {
    init(otherGenesis found: Hash32, at node: String, expected: Hash32) {
        self.init(
            at: 0, "block 0 of \(node) is \(found), and the genesis gives \(expected)",
            cause:
                "the genesis is that of another network, lacks a fork that is active from block 0, or is read as the "
                + "wrong client (see --client)")
    }
}
