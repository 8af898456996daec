import ChainAccess
import ChainClient
import EthRPC
import IncidentClient
import Incidents
import JSON
import Misconduct
import Primitives
import RPCServer
import Waiting

extension Coordinator {
    var explainMethod: RPCMethod {
        RPCMethod(
            "testnet_explain",
            "Returns what happened at a height according to all nodes, as `explain --json` does. Defaults to the present "
                + "halt or stall, or else the latest block.", [.optional("height", .quantity)], result: "object",
            .asking { arguments, writer throws(RPCError) in
                let height: Height? = try arguments.readOptional(0, quantityArgument)
                writer.value(try await self.inquire { try await $0.explanation(of: height).json })
            })
    }

    var injectionMethods: [RPCMethod] {
        [
            RPCMethod(
                "testnet_injectionStatus",
                "Returns the verdict on each injection according to all nodes, as `inject --status --json` does.",
                result: "array of objects",
                .asking { _, writer throws(RPCError) in
                    writer.value(
                        try await self.inquire { JSONValue.array(try await $0.injections().map(\.json)) })
                }),
            RPCMethod(
                "testnet_injectionRecords",
                "Returns this node's part in each injection, with the culprits and the blocks that it has signed. The records "
                    + "survive restarts and rollbacks.", [.optional("fromHeight", .quantity)],
                result: "array of objects",
                .asking { arguments, writer throws(RPCError) in
                    let first: Height = try arguments.readOptional(0, quantityArgument) ?? 0
                    let records: [InjectionRecord] = await self.host.injectionRecords.filter { $0.height >= first }
                    writer.value(JSONValue.array(records.map(\.json)))
                }),
            RPCMethod(
                "testnet_waitForEvent",
                "Returns a new cursor as soon as this node has seen a proposal, a timeout, a block or a proof since the given "
                    + "one, or the same after the timeout. The field injections changes with its injection records.",
                [.optional("cursor", .quantity), .optional("timeout", .milliseconds)], result: "object",
                .asking { arguments, writer throws(RPCError) in
                    let signal: ChangeSignal = self.host.consensusEvents
                    if let cursor = try arguments.readOptional(0, quantityArgument) {
                        await signal.wait(beyond: cursor, atMost: try arguments.timeout(1))
                    }
                    let cursor: UInt64 = signal.count
                    await self.host.writeSealed()
                    let result: JSONValue = [
                        "cursor": .quantity(cursor), "injections": .quantity(await self.host.injections.version),
                    ]
                    writer.value(result)
                }),
            RPCMethod(
                "testnet_clockSkew", "Returns by how many milliseconds this node's clock is skewed.", result: "number",
                .asking { _, writer throws(RPCError) in
                    writer.value(JSONValue.integer(await self.host.clockSkew.milliseconds))
                }),
            RPCMethod(
                "testnet_setClockSkew",
                "Sets this node's clock ahead, or behind if the number is negative. Zero corrects it.",
                [.required("skew", .milliseconds)], result: "null",
                .asking { arguments, writer throws(RPCError) in
                    let limit: Int64 = Injection.clockSkewMax.milliseconds
                    guard let skew = arguments[0]?.int64, (-limit...limit).contains(skew)
                    else {
                        throw .invalidArgument(0, "expected a whole number of milliseconds from -\(limit) to \(limit)")
                    }
                    await self.host.setClockSkew(.milliseconds(skew))
                    writer.null()
                }),
        ]
    }

    func inquire<Answer>(_ question: (NetworkInquiry) async throws -> Answer) async throws(RPCError) -> Answer {
        guard let network else {
            throw .server("this node has no launcher, so it does not know the other nodes' addresses")
        }
        let members: [NetworkInquiry.Member] = network.roster.map { node in
            let absence: ProcessAbsence? = network.absence(of: node.process)
            return .init(
                name: node.name, address: node.address, rpc: node.rpc,
                absence: absence == .unknown ? nil : absence?.rawValue)
        }
        do { return try await question(NetworkInquiry(members)) } catch {
            throw .server("cannot ask the nodes: \(error.readableDescription)")
        }
    }
}
