import Chain
import ChainClient
import Configuration
import EthRPC
import JSON
import Logging
import NodeAPI
import NodeHost
import Platform
import Primitives
import RPCServer
import Synchronization
import Validation

/// The snapshots that a chain's children take together with it. Each child does the same for its own children.
///
/// The parent's id then has a random tag. One file of 32-byte words has each such id, followed by a word for each child:
/// its chain id in the upper half, and its snapshot id, or 0 if it took none, in the lower half.
package struct ChildSnapshots: Sendable {
    typealias Preparation = @Sendable () async throws(RPCError) -> Void

    /// A child's snapshot, and a node of it that can revert.
    struct Revert: Sendable {
        let child: String
        let node: Endpoint
        let id: UInt256
    }

    package static let fileName: String = "child-snapshots"
    /// The file has at least this many of the latest words, and at most twice as many.
    private static let wordsKept: Int = 32_768
    /// The tag lies between the bits of `ChainMoment.id` and the upper half.
    private static let tagShift: Int = 80
    private static let half: Int = 128
    private static let callTimeout: Duration = .seconds(27)

    private let node: NodeContext

    init(of node: NodeContext) { self.node = node }

    /// Shards are not among them, because the root's registry says to which block they return.
    private var chains: [LaunchedChain] {
        guard node.chain.rules.canHaveChildren else { return [] }
        return (node.network?.descendants ?? []).filter { $0.depth == 1 && $0.rules.shard == nil }
    }

    static func ownPart(of id: UInt256) -> UInt256 { lowBits(tagShift, of: id) }

    /// The parent comes first, so that its snapshot has no checkpoint or withdrawal of a later block of a child.
    ///
    /// - Returns: The id that stands for the parent's snapshot and those of its children.
    func take(after own: UInt256) async throws(RPCError) -> UInt256 {
        var words: [UInt256] = []
        for chain in chains {
            var id: UInt256 = 0
            do { id = try await ask(chain, RollbackAPI.treeSnapshot()).result } catch {
                node.log.warning("evm_revert will refuse this snapshot: child chain \(chain.name): \(error.message)")
            }
            words.append(UInt256(chain.rules.chainID) << Self.half | id)
        }
        guard !words.isEmpty else { return own }
        let id: UInt256 = own | UInt256(UInt64.random(in: 1..<1 << (Self.half - Self.tagShift))) << Self.tagShift
        try withFile { file in
            if file.count >= 2 * Self.wordsKept { try file.keepLast(Self.wordsKept) }
            for word in [id] + words { try file.set(word, at: file.count) }
        }
        return id
    }

    /// Reverts the children just before their parent. In the other order, relayers could deliver a withdrawal again
    /// from a block that the child is about to discard.
    ///
    /// - Parameter revertParent: Must run its argument just before the rollback.
    func revert(
        to id: UInt256, with parent: DevelopmentChain, by eras: any RollbackService,
        _ revertParent: (@escaping Preparation) async throws(RPCError) -> Bool
    ) async throws(RPCError) -> Bool {
        guard id != Self.ownPart(of: id) else { return try await revertParent({}) }
        let begun: Mutex<[Revert]> = .init([])
        let offset: Int64 = try await parent.clockOffset()
        do throws(RPCError) {
            let isReverted: Bool = try await revertParent { () throws(RPCError) in
                // A parent without a quorum must refuse before a child has changed.
                try await eras.prepareSnapshot()
                for revert in try await checkedReverts(to: id) {
                    begun.withLock { $0.append(revert) }
                    guard try await perform(revert) else { throw Self.lostBlock(of: revert.child) }
                }
            }
            // Until the parent's time jump was undone, a child may have sealed a block with that time.
            if try await offset > max(0, parent.clockOffset()) {
                // False means that the child has followed its parent to an even earlier block.
                for revert in begun.withLock({ $0 }) { _ = try await perform(revert) }
            }
            return isReverted
        } catch {
            guard begun.withLock({ !$0.isEmpty }) else { throw error }
            throw RPCError(
                code: RPCError.serverCode,
                message: "the revert has begun on the child chains, so repeat it: \(error.message)",
                data: .string("incomplete"))
        }
    }

    /// Throws unless every child can revert. One that is newer than the snapshot loses its deposits with the parent's blocks.
    func checkedReverts(to id: UInt256) async throws(RPCError) -> [Revert] {
        guard id != Self.ownPart(of: id) else { return [] }
        let words: [UInt256] = try childWords(of: id)
        var reverts: [Revert] = []
        for chain in chains {
            guard let word = words.first(where: { $0 >> Self.half == UInt256(chain.rules.chainID) }) else { continue }
            let own: UInt256 = Self.lowBits(Self.half, of: word)
            guard !own.isZero else {
                throw Self.refusal(
                    "the snapshot lacks the child chain \(chain.name), which had no quorum or cannot roll back. "
                        + "Use `firetower rollback` or `firetower snapshot restore`")
            }
            let answer: (node: Endpoint, result: Bool)
            do { answer = try await ask(chain, RollbackAPI.treeRevert(own, true)) } catch {
                throw Self.refusal("the child chain \(chain.name) cannot revert: \(error.message)")
            }
            guard answer.result else { throw Self.lostBlock(of: chain.name) }
            reverts.append(Revert(child: chain.name, node: answer.node, id: own))
        }
        return reverts
    }

    private func perform(_ revert: Revert) async throws(RPCError) -> Bool {
        do { return try await call(RollbackAPI.treeRevert(revert.id, nil), at: revert.node) } catch {
            throw .server("child chain \(revert.child): \(error)")
        }
    }

    /// Tries one node after the other, because one may be on the smaller side of a partition.
    private func ask<Value>(_ chain: LaunchedChain, _ request: RPCRequest<Value>) async throws(RPCError)
        -> (node: Endpoint, result: Value)
    {
        var failure: RPCClientError?
        for entry in chain.roster where node.network?.absence(of: entry.process) ?? .unknown == .unknown {
            do { return (entry.rpc, try await call(request, at: entry.rpc)) } catch { failure = failure ?? error }
        }
        throw .server(failure?.description ?? "none of its nodes is running")
    }

    private func call<Value>(_ request: RPCRequest<Value>, at endpoint: Endpoint) async throws(RPCClientError) -> Value
    {
        let client: RPCClient = .init(endpoint, token: node.settings.rpcToken, timeout: Self.callTimeout)
        defer { client.close() }
        return try await client.call(request)
    }

    private func childWords(of id: UInt256) throws(RPCError) -> [UInt256] {
        let words: [UInt256]? = try withFile { file in
            guard let index = try file.lastIndex(of: id) else { return nil }
            var words: [UInt256] = []
            for next in index + 1..<file.count {
                let word: UInt256 = try file.word(at: next)
                guard !(word >> Self.half).isZero else { break }
                words.append(word)
            }
            return words
        }
        guard let words else {
            throw Self.refusal(
                "this node does not have the child chains' part of the snapshot; ask the node that took it")
        }
        return words
    }

    private func withFile<Value>(_ body: (inout WordFile) throws -> Value) throws(RPCError) -> Value {
        let path: String = "\(node.network?.directory ?? node.settings.dataDirectory)/\(Self.fileName)"
        do { return try WordFile.withLock(on: path, body) } catch {
            throw .server("cannot access the snapshots of the child chains: \(error.readableDescription)")
        }
    }

    private static func lowBits(_ count: Int, of word: UInt256) -> UInt256 { word ^ (word >> count) << count }

    private static func lostBlock(of child: String) -> RPCError {
        refusal("the child chain \(child) has rolled back to a block before the snapshot")
    }

    private static func refusal(_ reason: String) -> RPCError {
        RPCError(code: RPCError.serverCode, message: reason, data: .string("refused"))
    }
}
