import ChainClient
import Configuration
import DebugRPC
import EthRPC
import JSON
import NodeAPI
import Platform
import Primitives
import RPCServer

/// anvil's snapshot ids: consecutive numbers that are used once. Each stands for one of the network's reusable ids.
///
/// All nodes share one file of 32-byte words: the next number, and then the number and id of each valid snapshot.
struct NumberedSnapshots: Sendable {
    let folder: String

    private typealias Entry = (number: UInt256, id: UInt256)

    private static let snapshotsMax: Int = 65_536
    private static let resetNames: Set<String> = ["anvil_reset", "hardhat_reset"]

    func adapting(_ table: [RPCMethod], _ context: RPCContext) -> [RPCMethod] {
        let session: DevelopmentSession = context.cheatCodes.session
        return table.map { method in
            switch method.name {
            case RollbackAPI.snapshot.name, RollbackAPI.anvilSnapshot.name:
                return method.wrapped { try await take($0, session) }
            case RollbackAPI.revert.name, RollbackAPI.anvilRevert.name:
                return method.wrapped { try await revert($0, session) }
            case _ where Self.resetNames.contains(method.name):
                return method.wrapped { call in
                    let answer: JSONValue = try await call.forward()
                    try change { _, entries in entries = [] }
                    return answer
                }
            default: return method
            }
        }
    }

    private func take(_ call: WrappedCall, _ session: DevelopmentSession) async throws(RPCError) -> JSONValue {
        let answer: JSONValue = try await call.forward()
        guard call.arguments.usesDialect else { return answer }
        let id: UInt256 = try Arguments(values: [answer]).read(0, looseWideQuantity)
        let number: UInt256? = try change { next, entries in
            guard entries.count < Self.snapshotsMax else { return nil }
            entries.append((next, id))
            next = next &+ 1
            return entries.last?.number
        }
        guard let number else {
            session.reverted(to: id)
            throw .server("there are \(Self.snapshotsMax.grouped) snapshots already: revert to one, or reset the chain")
        }
        session.renameSnapshot(id, to: number)
        return .string(number.quantity)
    }

    private func revert(_ call: WrappedCall, _ session: DevelopmentSession) async throws(RPCError) -> JSONValue {
        let arguments: Arguments = call.arguments
        guard arguments.usesDialect else { return try await call.forward() }
        let number: UInt256 = try arguments.read(0, looseWideQuantity)
        guard let id = try change({ _, entries in entries.last { $0.number == number }?.id }) else { return false }
        var call: WrappedCall = call
        call.arguments = Arguments(values: [.string(id.quantity)], caller: arguments.caller, access: arguments.access)
        let answer: JSONValue = try await call.forward()
        // A revert that has failed can be tried again.
        guard answer == true else { return answer }
        try change { _, entries in entries.removeAll { $0.number >= number } }
        session.reverted(to: number)
        return answer
    }

    private func change<Value>(_ body: (_ next: inout UInt256, inout [Entry]) -> Value) throws(RPCError) -> Value {
        do {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            return try WordFile(path: "\(folder)/snapshot-numbers").change { words in
                var next: UInt256 = words.first ?? 0
                var entries: [Entry] = stride(from: 2, to: words.count, by: 2).map { (words[$0 - 1], words[$0]) }
                defer { words = [next] + entries.flatMap { [$0.number, $0.id] } }
                return body(&next, &entries)
            }
        } catch { throw .server("cannot update the list of snapshots: \(error.readableDescription)") }
    }
}
