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

    private typealias Body = @Sendable (Arguments, inout JSONWriter) async throws(RPCError) -> Void
    private typealias Entry = (number: UInt256, id: UInt256)

    private static let snapshotsMax: Int = 65_536
    private static let resetNames: Set<String> = ["anvil_reset", "hardhat_reset"]

    func adapting(_ table: [RPCMethod], _ context: RPCContext) -> [RPCMethod] {
        let session: DevelopmentSession = context.cheatCodes.session
        return table.map { method in
            guard case .asking(let inner) = method.body else { return method }
            let body: Body
            switch method.name {
            case RollbackAPI.snapshot.name, RollbackAPI.anvilSnapshot.name:
                body = { arguments, writer throws(RPCError) in try await writer.value(take(arguments, inner, session)) }
            case RollbackAPI.revert.name, RollbackAPI.anvilRevert.name:
                body = { arguments, writer throws(RPCError) in try await writer.value(revert(arguments, inner, session))
                }
            case _ where Self.resetNames.contains(method.name):
                body = { arguments, writer throws(RPCError) in
                    try await inner(arguments, &writer)
                    try change { _, entries in entries = [] }
                }
            default: return method
            }
            return method.replacing(.asking(body))
        }
    }

    private func take(_ arguments: Arguments, _ inner: Body, _ session: DevelopmentSession) async throws(RPCError)
        -> JSONValue
    {
        let answer: JSONValue = try await result(of: inner, arguments)
        guard arguments.usesDialect else { return answer }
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

    private func revert(_ arguments: Arguments, _ inner: Body, _ session: DevelopmentSession) async throws(RPCError)
        -> JSONValue
    {
        guard arguments.usesDialect else { return try await result(of: inner, arguments) }
        let number: UInt256 = try arguments.read(0, looseWideQuantity)
        guard let id = try change({ _, entries in entries.last { $0.number == number }?.id }) else { return false }
        let answer: JSONValue = try await result(
            of: inner, Arguments(values: [.string(id.quantity)], caller: arguments.caller, access: arguments.access))
        // A revert that has failed can be tried again.
        guard answer == true else { return answer }
        try change { _, entries in entries.removeAll { $0.number >= number } }
        session.reverted(to: number)
        return answer
    }

    private func result(of body: Body, _ arguments: Arguments) async throws(RPCError) -> JSONValue {
        var writer: JSONWriter = .init()
        try await body(arguments, &writer)
        return writer.finishedValue()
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
