import Chain
import ChainClient
import Configuration
import NodeHost
import Primitives
import RPCServer
import Validation

/// The `instanceId` of the metadata. Tools forget their deployments when it changes, so only a reset changes it.
///
/// It needs a file: two networks can have the same genesis, and a reset leaves the same record as a revert to block 0.
struct ChainInstance: Sendable {
    private let path: String
    /// For nodes that share no directory, and so cannot draw one id together.
    private let initial: Hash32?

    init(of node: NodeContext) {
        let shared: String? = node.network?.hasOwnProcesses == true ? node.network?.directory : nil
        path = "\(shared ?? node.settings.dataDirectory)/instance-id"
        initial = shared == nil ? node.chain.genesis.hash : nil
    }

    func id() throws(RPCError) -> Hash32 {
        try withFile { words in
            if words.count == 0 { try words.set(UInt256(initial ?? Self.randomID()), at: 0) }
            return try words.word(at: 0).hash
        }
    }

    func renew() throws(RPCError) { try withFile { try $0.set(UInt256(Self.randomID()), at: 0) } }

    private static func randomID() -> Hash32 { Hash32((0..<32).map { _ in UInt8.random(in: .min ... .max) }) }

    private func withFile<Value>(_ body: (inout WordFile) throws -> Value) throws(RPCError) -> Value {
        do { return try WordFile.withLock(on: path, body) } catch {
            throw .server("cannot access the instance id: \(error.readableDescription)")
        }
    }
}
