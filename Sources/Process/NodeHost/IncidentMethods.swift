import ChainClient
import Coordination
import EthRPC
import IncidentClient
import Incidents
import Misconduct
import Node
import NodeAPI
import Primitives
import RPCServer
import Waiting

extension Coordinator {
    var incidentMethods: [RPCMethod] {
        [
            .asking(IncidentAPI.explain) { height throws(RPCError) in
                try await self.inquire { try await $0.explanation(of: height) }
            },
            .asking(IncidentAPI.conflicts) { _ throws(RPCError) in try await self.inquire { try await $0.conflicts() }
            },
            .asking(IncidentAPI.branch) { first, count, accounts throws(RPCError) in
                try await self.host.branch(from: first, count: count, balancesOf: accounts ?? [])
            },
            .asking(IncidentAPI.heightTimes) { count in
                Array(await self.host.moment(\.heightTimes).answer.suffix(max(0, count ?? .max)))
            },
            .asking(IncidentAPI.timings) { count throws(RPCError) in
                try await self.inquire { try await $0.timings(count: count) }
            },
            .asking(IncidentAPI.notices) { self.host.board.notices.reports(after: $0 ?? 0) },
        ]
    }

    var injectionMethods: [RPCMethod] {
        [
            .asking(IncidentAPI.injectionStatus) { _ throws(RPCError) in
                try await self.inquire { try await $0.injections() }
            },
            .asking(IncidentAPI.injectionRecords) { first in
                await self.host.injectionRecords.filter { $0.height >= first ?? 0 }
            },
            .asking(IncidentAPI.waitForEvent) { seen, timeout in
                let signal: ChangeSignal = self.host.consensusEvents
                if let seen { await signal.wait(beyond: seen, atMost: timeout ?? NetworkOperation.timeout) }
                let cursor: UInt64 = signal.count
                await self.host.writeSealed()
                return EventCursor(cursor, injections: await self.host.injections.version)
            },
            .asking(TestnetAPI.clockSkew) { await self.host.clockSkew },
            .asking(TestnetAPI.setClockSkew) { skew throws(RPCError) in
                guard max(skew, .zero - skew) <= Injection.clockSkewMax else {
                    let limit: Int64 = Injection.clockSkewMax.milliseconds
                    throw .invalidArgument(0, "expected a whole number of milliseconds from -\(limit) to \(limit)")
                }
                await self.host.setClockSkew(skew)
            },
        ]
    }

    func inquire<Answer>(_ question: (NetworkInquiry) async throws -> Answer) async throws(RPCError) -> Answer {
        guard let network else {
            throw .server("this node has no roster, so it does not know the other nodes' addresses")
        }
        do { return try await question(NetworkInquiry(network.surveyor())) } catch {
            throw .server("cannot ask the nodes: \(error.readableDescription)")
        }
    }
}
