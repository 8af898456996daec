import Chain
import Configuration
import Coordination
import EthRPC
import FaultCatalog
import IncidentClient
import Incidents
import JSON
import Misconduct
import Node
import NodeAPI
import Primitives
import RPCServer
import Storage
import Validation
import Waiting

extension Coordinator {
    /// For blocks that a client edits (custom-faults.md).
    func customFaultMethods(_ context: RPCContext) -> [RPCMethod] {
        [
            .asking(TestnetAPI.dryRun) { request throws(RPCError) in try await self.host.preview(of: request).result },
            .asking(TestnetAPI.buildBlock) { _ throws(RPCError) in
                try await self.waitForNodes()
                try await self.waitForTransactions()
                return try await self.host.preview(of: nil).settings
            },
            .asking(TestnetAPI.proposeBlock) { block, level, recipients throws(RPCError) in
                var request: FaultRequest = block
                request.level = level ?? block.level
                do throws(JSONMismatch) {
                    request.edits.merge(try JSONValue.object(["recipients": recipients ?? .null]).valuesByPath()) { $1 }
                } catch { throw .invalidArgument(2, error.description) }
                return try await self.propose(request, at: block.height.resolved(head: context.chain.headHeight)).result
            },
        ]
    }

    private func propose(_ request: FaultRequest, at height: Height) async throws(RPCError) -> FaultPreview {
        guard let network else {
            throw .server("this node has no roster: send the block to each node with testnet_inject")
        }
        try await waitForNodes()
        if let base = request.edits[FaultPreview.baseKey], try await host.preview(of: nil).base != base {
            throw .server("the head or the pending cheat codes have changed: call testnet_buildBlock again")
        }
        let preview: FaultPreview = try await host.preview(of: request)
        let (next, waits): (Height, Bool) = await host.moment { ($0.tail.height + 1, $0.clock.rhythm.waits) }.answer
        guard height == next, request.actor == nil else {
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
        guard let id = try? JSONParser.parse(Bytes(outcome.text.utf8))["id"]?.unsigned else {
            throw .server("cannot tell whether the fault is scheduled: \(outcome.text)")
        }
        if waits { _ = try await host.submit([.mine(step: nil, run: 0)]).orRPCError() }
        try await awaitInjection(id, at: next)
        return preview
    }

    private func awaitInjection(_ id: UInt64, at height: Height) async throws(RPCError) {
        let poll: Poll = Poll(every: .milliseconds(20), atMost: NetworkOperation.timeout)
        repeat {
            let judgment: Judgment? = try await inquire { try await $0.injection(id, from: height) }
            if let reason = judgment?.reason { throw .server("the fault did not occur: \(reason)") }
            guard let outcome = judgment?.outcome, outcome.hasOccurred, !outcome.isAwaitingReports else {
                continue
            }
            guard let rule = outcome.unmatchedRules.first else { return }
            throw .server("the fault did not occur: the rule \(rule.path) never matched")
        } while await poll.next()
        throw .server("the fault is scheduled, but has not occurred within \(NetworkOperation.timeout.text)")
    }
}

extension Host {
    /// - Parameter request: Nil for the honest block.
    fileprivate func preview(of request: FaultRequest?) async throws(RPCError) -> FaultPreview {
        var injection: Injection?
        do throws(FaultRefusal) {
            if let request { injection = try Injection(request, at: node.tail.height + 1) }
        } catch { throw .server(error.message) }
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
    fileprivate var result: DryRunResult { DryRunResult(verdict, rule: rule?.rawValue, reason: reason) }
}
