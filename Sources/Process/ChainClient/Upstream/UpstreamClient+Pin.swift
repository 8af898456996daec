import Chain
import ChainAccess
import JSON
import NodeAPI
package import Primitives
import Providers
import Synchronization

// Keeps a fork's requests on one chain: an upstream is used only after it has shown the pinned block.
extension UpstreamClient {
    /// From now on, only upstreams that have this block are used.
    package func pin(_ hash: Hash32, at height: Height) {
        state.withLock { state in
            if state.pin?.hash != hash { (state.pin, state.admitted) = ((height, hash), []) }
        }
    }

    /// Leaves the upstream at this index, whose answer the caller has found to be out of date.
    package func preferNext(after index: Int) { state.withLock { $0.latest = (index + 1) % upstreams.count } }

    var pinRequest: RawRequest? { state.withLock { $0.pin }.map { EthAPI.block(.height($0.height)).raw } }

    /// Whether a null can only come from a server that lags.
    func mustHaveResult(_ call: RawRequest) -> Bool {
        guard let traits = MethodCatalog[call.method]?.traits, traits.has(.neverNull) else { return false }
        guard traits.subject == .block(0) || traits.subject == .blockHash else { return true }
        guard let block = call.parameters.first else { return false }
        guard let pin = state.withLock({ $0.pin }) else { return !options.followsHead }
        guard let hash = block.hash32 else { return block.hexNumber.map { $0 <= pin.height } ?? false }
        return hash == pin.hash
    }

    /// Nil unless the call asks for the pinned block, and the upstream has returned none or another.
    func missingPin(in outcome: Outcome, of call: RawRequest, at index: Int) -> ProviderError? {
        guard call == pinRequest, case .success(let block) = outcome, let pin = state.withLock({ $0.pin }),
            block["hash"]?.hash32 != pin.hash
        else { return nil }
        state.withLock { _ = $0.admitted.remove(index) }
        let problem: String = "it does not have the pinned block \(pin.height) (\(pin.hash.short))"
        return block.isNull
            ? ProviderError(.lagging, "\(problem): it is behind that block")
            : ProviderError(.unsupported, "\(problem): it is another chain, or has reorganized")
    }

    /// Nil if the upstream may be used.
    func admit(_ index: Int) async -> ProviderError? {
        guard hasSeveral, !options.followsHead, state.withLock({ !$0.admitted.contains(index) }) else { return nil }
        let pinned: RawRequest? = pinRequest
        let outcome: Outcome = await nodes[index].client.sendInBatches([pinned ?? EthAPI.chainID().raw])[0]
        switch outcome {
        case .failure(let error):
            // Without its JSON-RPC error, which is no answer to the caller's calls.
            return ProviderError(error.isAnswer ? .temporary : error.cause, "\(error)", retryAfter: error.retryAfter)
        case .success(let result):
            guard let pinned else { return admit(index, withChainID: result.hexNumber) }
            if let error = missingPin(in: outcome, of: pinned, at: index) { return error }
            state.withLock { _ = $0.admitted.insert(index) }
            return nil
        }
    }

    private func admit(_ index: Int, withChainID found: UInt64?) -> ProviderError? {
        guard let found else { return ProviderError(.temporary, "it has no valid chain id") }
        return state.withLock { state in
            if let known = state.chainID, known != found {
                return ProviderError(.unsupported, "it has chain id \(found), not \(known)")
            }
            state.chainID = found
            if state.pin == nil { state.admitted.insert(index) }
            return nil
        }
    }

    /// Before a block is pinned, URLs of different chains are a mistake: chance would decide which one is forked.
    func requireOneChainID() async throws(ProviderError) {
        guard hasSeveral, !options.followsHead, state.withLock({ $0.pin == nil && $0.chainID == nil }) else { return }
        let found: [(index: Int, id: UInt64)] = await withTaskGroup(of: (Int, Outcome).self) { group in
            for index in upstreams.indices {
                group.addTask { (index, await self.nodes[index].prober.sendInBatches([EthAPI.chainID().raw])[0]) }
            }
            var found: [(index: Int, id: UInt64)] = []
            // One that fails here is checked by `admit`, if it is ever needed.
            for await case (let index, .success(let result)) in group {
                if let id = result.hexNumber { found.append((index, id)) }
            }
            return found.sorted { $0.index < $1.index }
        }
        guard let first = found.first else { return }
        if let other = found.first(where: { $0.id != first.id }) {
            throw ProviderError(
                .unsupported,
                "all fork endpoints must use the same chain ID, but \(upstreams[first.index].name) has \(first.id), and "
                    + "\(upstreams[other.index].name) has \(other.id)"
                    + (options.chainProblem(other.id).map { "; \($0)" } ?? ""))
        }
        state.withLock { state in
            guard state.pin == nil, state.chainID == nil else { return }
            (state.chainID, state.latest, state.admitted) = (first.id, first.index, Set(found.map(\.index)))
        }
    }
}

extension JSONValue {
    var hexNumber: UInt64? { string.flatMap { try? UInt256(hex: $0) }?.asUInt64 ?? unsigned }
    var hash32: Hash32? { string.flatMap { try? Hash32(hex: $0) } }
}
