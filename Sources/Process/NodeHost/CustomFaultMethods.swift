import Chain
import ChainClient
import ChainRPC
import Configuration
import Coordination
import EthRPC
import IncidentClient
import Incidents
import JSON
import Misconduct
import Node
import Primitives
import RPCServer
import Storage
import Validation
import Waiting

extension Coordinator {
    /// For blocks that a client edits (custom-faults.md).
    func customFaultMethods(_ context: RPCContext) -> [RPCMethod] {
        [
            RPCMethod(
                "testnet_dryRun",
                "Returns what nodes would make of a fault's block: its verdict (valid, provable or unprovable), rule and reason.",
                [.required("fault", .fault)], result: "object",
                .asking { arguments, writer throws(RPCError) in
                    writer.value(
                        try await self.host.preview(of: context.faultRequest(arguments).request).json)
                }),
            RPCMethod(
                "testnet_buildBlock", "Returns the next block unsigned, as a fault file for testnet_proposeBlock.",
                result: "object",
                .asking { _, writer throws(RPCError) in
                    try await self.waitForNodes()
                    try await self.waitForTransactions()
                    writer.value(JSONValue(valuesByPath: try await self.host.preview(of: nil).settings))
                }),
            RPCMethod(
                "testnet_proposeBlock",
                "Has the validators sign and send the block of a fault file, and returns as testnet_dryRun does once they have.",
                [
                    .required("block", .fault), .optional("level", .text),
                    .optional("recipients", Parameter.Kind("array of node names")),
                ], result: "object",
                .asking { arguments, writer throws(RPCError) in
                    var request: FaultRequest = try context.faultRequest(arguments).request
                    if let name = try arguments.readOptional(1, textArgument) {
                        guard let level = FaultLevel(named: name) else {
                            throw .invalidArgument(1, "expected sealed or proposal")
                        }
                        request.level = level
                    }
                    request.edits.merge(
                        JSONValue.object(["recipients": arguments[2] ?? .null]).valuesByPath
                    ) { $1 }
                    writer.value(try await self.propose(request).json)
                }),
        ]
    }

    private func propose(_ request: FaultRequest) async throws(RPCError) -> FaultPreview {
        guard let network else {
            throw .server("this node has no launcher: send the block to each node with testnet_inject")
        }
        try await waitForNodes()
        if let base = request.edits[FaultPreview.baseKey], try await host.preview(of: nil).base != base {
            throw .server("the head or the pending cheat codes have changed: call testnet_buildBlock again")
        }
        let preview: FaultPreview = try await host.preview(of: request)
        let (next, waits): (Height, Bool) = await host.moment { ($0.tail.height + 1, $0.clock.rhythm.waits) }.answer
        guard request.height == next, request.actor == nil else {
            throw .server("expected the next block, \(next), by its own proposer")
        }
        var words: [String] = [
            "inject", request.fault, "--json", "--height", "\(next)", "--seed", "\(request.seed)", "--round",
            "\(request.round ?? 0)",
        ]
        words +=
            (request.level.map { ["--level", $0.rawValue] } ?? []) + request.edits.flatMap { ["--set", "\($0)=\($1)"] }
        let outcome: NetworkOutcome = try await network.run(words).orRPCError()
        guard outcome.exitCode == 0 else { throw .server(outcome.text) }
        guard let id = (try? JSONValue(parsing: Bytes(outcome.text.utf8), file: "inject"))?["id"]?.unsigned else {
            throw .server("cannot tell whether the fault is scheduled: \(outcome.text)")
        }
        if waits { _ = try await host.submit([.mine(step: nil, run: 0)]).orRPCError() }
        try await awaitInjection(id, at: next)
        return preview
    }

    private func awaitInjection(_ id: UInt64, at height: Height) async throws(RPCError) {
        let poll: Poll = Poll(every: .milliseconds(20), atMost: NetworkOperation.timeout)
        repeat {
            let summary: InjectionSummary? = try await inquire { try await $0.injection(id, from: height) }
            if let reason = summary?.reason { throw .server("the fault did not occur: \(reason)") }
            guard let outcome = summary?.outcome, outcome.hasOccurred, !outcome.isAwaitingReports else { continue }
            guard let rule = outcome.unmatchedRules.first else { return }
            throw .server("the fault did not occur: the rule \(rule.path) never matched")
        } while await poll.next()
        throw .server("the fault is scheduled, but has not occurred within \(NetworkOperation.timeout.text)")
    }
}

extension Host {
    /// - Parameter request: Nil for the honest block.
    fileprivate func preview(of request: FaultRequest?) async throws(RPCError) -> FaultPreview {
        let injection: Injection?
        do throws(FaultRefusal) { injection = try request.map(Injection.init) } catch { throw .server(error.message) }
        guard injection == nil || injection?.definition?.editsBlock == true else {
            throw .server("this fault does not edit a block")
        }
        // The head can change while the request waits for the ledger.
        let attemptsMax: Int = 8
        var preview: Result<FaultPreview, BuildFailure>
        var (parent, attempts): (Hash32, Int) = (.zero, 0)
        repeat {
            (parent, attempts) = (node.tail.hash, attempts + 1)
            preview = await result(of: byzantine.dryRun(of: injection?.moved(to: node.tail.height + 1)))
            if case .success = preview { break }
        } while node.tail.hash != parent && attempts < attemptsMax
        return try preview.mapError {
            RPCError.server("the block cannot be built\(injection?.level == .sealed ? " for sealing" : ""): \($0)")
        }.get()
    }

    func result(of run: DryRun) async -> Result<FaultPreview, BuildFailure> {
        await withCheckedContinuation {
            ledger.withHead({ chain in Result { () throws(BuildFailure) in try run.result(on: chain) } }, then: $0)
        }
    }
}

extension FaultPreview {
    fileprivate var json: JSONValue {
        [
            "verdict": .string(verdict.rawValue), "rule": rule.map { .string($0.rawValue) } ?? .null,
            "reason": reason.map { .string($0) } ?? .null,
        ]
    }
}
