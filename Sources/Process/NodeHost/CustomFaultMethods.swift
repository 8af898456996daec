import Chain
import ChainClient
import ChainRPC
import Configuration
import Coordination
import EthRPC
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
                        JSONValue(try await self.host.preview(of: context.faultRequest(arguments).request).json))
                }),
            RPCMethod(
                "testnet_buildBlock", "Returns the next block unsigned, as a fault file for testnet_proposeBlock.",
                result: "object",
                .asking { _, writer throws(RPCError) in
                    try await self.waitForNodes()
                    try await self.waitForTransactions()
                    writer.value(JSONValue(JSONTree(valuesByPath: try await self.host.preview(of: nil).settings)))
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
                        JSONTree.object(["recipients": arguments[2].map(JSONTree.init) ?? .null]).valuesByPath
                    ) { $1 }
                    writer.value(JSONValue(try await self.propose(request).json))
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
            "inject", request.fault, "--height", "\(next)", "--seed", "\(request.seed)", "--round",
            "\(request.round ?? 0)",
        ]
        words +=
            (request.level.map { ["--level", $0.rawValue] } ?? []) + request.edits.flatMap { ["--set", "\($0)=\($1)"] }
        let outcome: NetworkOutcome = try await network.run(words).orRPCError()
        guard outcome.exitCode == 0 else { throw .server(outcome.text) }
        if waits { _ = try await host.submit([.mine(step: nil, run: 0)]).orRPCError() }
        try await awaitInjection(at: next, in: network)
        return preview
    }

    private func awaitInjection(at height: Height, in network: any LaunchedNetwork) async throws(RPCError) {
        let poll: Poll = Poll(every: .milliseconds(20), atMost: NetworkOperation.timeout)
        repeat {
            var parts: [JSONTree] = []
            for node in await network.running(besides: .zero) {
                do {
                    parts +=
                        try await node.call(.injections).items?.filter { $0["height"]?.unsigned == height }.suffix(1)
                        ?? []
                } catch {
                    throw .server("cannot tell whether the block was sent: \(error.readableDescription)")
                }
            }
            if let reason = parts.compactMap({ $0["reason"]?.text }).first {
                throw .server("the fault did not occur: \(reason)")
            }
            if parts.contains(where: { $0["status"] == "applied" }),
                !parts.contains(where: { $0["status"] == "waiting" })
            {
                return
            }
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
        return try await result(of: byzantine.dryRun(of: injection?.moved(to: node.tail.height + 1))).mapError {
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
    fileprivate var json: JSONTree {
        [
            "verdict": .string(verdict.rawValue), "rule": rule.map { .string($0.rawValue) } ?? .null,
            "reason": reason.map { .string($0) } ?? .null,
        ]
    }
}
