internal import ChainAccess
internal import ChainClient
package import Primitives

extension ChainEnd {
    /// Deploys a contract through the CREATE2 proxy, unless it exists.
    package func deploy(_ code: Bytes) async throws(TestnetError) {
        guard let key else { throw .operation("cannot send a transaction on chain \(id)", reason: "no account was given") }
        let chain = ChainClient([client.address], chainID: id)
        try await onChain { () throws(ChainError) in try await DeploymentProxy().deploy(code, on: chain, from: key) }
    }
}

extension TestnetError {
    /// Whether the node is at fault, and not the request.
    package var isSilence: Bool {
        if case .operation(ChainEnd.silence, _) = self { true } else { false }
    }
}
