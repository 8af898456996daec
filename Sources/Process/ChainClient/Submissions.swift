package import ChainAccess
import Synchronization

/// What this process has sent that may take effect, or has taken effect.
///
/// A signed transaction or a stored request cannot be recalled. So a command that fails while this has an entry does not
/// know its outcome, whatever the error is and however it was wrapped. Nothing is recorded before `begin`.
package enum Submissions {
    package struct Entry: Sendable, Equatable {
        package let id: String
        /// A sentence that says how to learn the outcome.
        package let advice: String
    }

    private struct State {
        let repairsChain: Bool
        var entries: [(number: Int, entry: Entry)] = []
        var count: Int = 0
        /// The latest entry that `entriesMax` has pushed out. It can no longer be retracted.
        var evicted: Entry?
        var label: Entry?
        var chains: [[RPCAddress]] = []
    }

    private static let state: Mutex<State?> = .init(nil)
    private static let chainsMax: Int = 64
    private static let entriesMax: Int = 1_024

    package static func begin(repairsChain: Bool = false) { state.withLock { $0 = State(repairsChain: repairsChain) } }

    /// Nil if nothing that was sent can have an effect.
    package static var outstanding: Entry? {
        state.withLock { state in (state?.entries.last?.entry ?? state?.evicted).map { state?.label ?? $0 } }
    }

    /// Call it before anything is sent to a chain, or to a service that acts on it.
    ///
    /// - Throws: If the chain has an invalid block or a fork, unless the command repairs that.
    package static func involve(_ nodes: [RPCAddress]) async throws(ChainError) {
        guard let state = change({ $0 }), !state.chains.contains(nodes) else { return }
        // If no node responds, the request itself fails and names the cause.
        if !state.repairsChain, await ChainClient.hasHalted(at: nodes) { throw .unsoundChain }
        change { if $0.chains.count < chainsMax, !$0.chains.contains(nodes) { $0.chains.append(nodes) } }
    }

    /// Call it before reporting a result. The signers of an invalid block keep answering, on a branch that a recovery
    /// will discard.
    package static func confirmInvolvedChains() async throws(ChainError) {
        for nodes in change({ $0.chains }) ?? [] { try await ChainClient.requireSoundChain(at: nodes) }
    }

    /// Call it before sending.
    ///
    /// - Returns: Whether the id is new. If it is not, a refusal says nothing about the earlier attempt.
    @discardableResult
    package static func record(_ id: String, advice: String) -> Bool {
        change { state in
            guard !state.entries.contains(where: { $0.entry.id == id }) else { return false }
            if state.entries.count == entriesMax { state.evicted = state.entries.removeFirst().entry }
            state.entries.append((state.count, Entry(id: id, advice: advice)))
            state.count += 1
            return true
        } ?? false
    }

    /// Has all entries reported under an id that means more to the user than theirs. It records nothing.
    package static func label(_ id: String, advice: String) { change { $0.label = Entry(id: id, advice: advice) } }

    /// For what is known to have no effect, now or later.
    package static func retract(_ id: String) { change { $0.entries.removeAll { $0.entry.id == id } } }

    package static func retractAll() { change { ($0.entries, $0.evicted) = ([], nil) } }

    /// For a transaction whose wait has ended without a result. It then outlasts a `preparing` step that ignores the error.
    static func keep(_ id: String) {
        change { state in
            for index in state.entries.indices where state.entries[index].entry.id == id {
                state.entries[index].number = -1
            }
        }
    }

    /// Runs a step that is safe to repeat, such as an approval. Once it has returned, its entries no longer count.
    package static func preparing<Value, Failure: Error>(
        _ step: () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        let first: Int = change { $0.count } ?? 0
        let value: Value = try await step()
        change { $0.entries.removeAll { $0.number >= first } }
        return value
    }

    @discardableResult
    private static func change<Value: Sendable>(_ body: (inout State) -> Value) -> Value? {
        state.withLock { stored in
            guard var current = stored.take() else { return nil }
            defer { stored = current }
            return body(&current)
        }
    }
}
