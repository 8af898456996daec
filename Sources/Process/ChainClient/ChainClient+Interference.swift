public import ChainAccess
import Coordination
import JSON
import NodeAPI
public import Primitives
import Ranger

// What the nodes contribute to `ChainView.obstacle(for:)`.
extension ChainClient {
    private typealias Account = (node: Address, status: WatchReport, validators: [ValidatorConduct])

    private static let surveyTimeout: Duration = .seconds(2)
    /// A chain with a younger head has not stalled, so its nodes need not be compared.
    private static let recentHeadMilliseconds: UInt64 = 1_000

    public func interference(with senders: [Address]) async -> InclusionObstacle? {
        let all: [Account] = await survey()
        // A node that has missed a recovery is still halted.
        let era: UInt64? = all.compactMap(\.status.clock.rolledBackAt).max()
        let current: [WatchReport] = all.map(\.status).filter { $0.clock.rolledBackAt == era }
        if let stop = current.lazy.compactMap({ $0.stopped ?? $0.ignoredFault }).first {
            return InclusionObstacle(
                .halted, "the chain has halted after block \(stop.lastGoodHeight), because \(stop.reason)",
                advice: InclusionObstacle.haltAdvice)
        }
        let isRecent: Bool = current.contains { $0.headAgeMilliseconds ?? .max < Self.recentHeadMilliseconds }
        if !isRecent, let reason = await stallReason() { return InclusionObstacle(.stalled, reason) }
        return await censorship(of: senders, in: CouncilConduct(all))
    }

    public func firstPooled(of account: Address) async throws(ChainError) -> TransactionTerms? {
        do { return try await request(EthAPI.poolContentFrom(account).reading(EthAPI.firstPooled)) } catch {
            guard error.rejection == .unknownMethod else { throw error }
            return nil
        }
    }

    private func censorship(of senders: [Address], in conduct: CouncilConduct) async -> InclusionObstacle? {
        let reports: [(validator: Address, seen: ConductObservation)] = conduct.validators.flatMap { one in
            (one.score.observed + one.score.refusals).map { (one.score.validator, $0) }
        }.filter { report in report.seen.account.map { senders.isEmpty || senders.contains($0) } == true }
        guard let first = reports.first?.seen, let account = first.account else { return nil }
        // A node without a roster knows no names.
        let listed: [NetworkNode] = (try? await request(TestnetAPI.network()))?.nodes ?? []
        let names: [String] = reports.filter { $0.seen.account == account && $0.seen.kind == first.kind }.map {
            report in
            listed.first { $0.address == report.validator }?.name ?? report.validator.hex
        }
        let who: String = names.sorted().enumeration
        guard first.kind == .censorship else {
            return InclusionObstacle(
                .censored, "the transactions of \(account) are not admitted by \(who): \(first.reason ?? "")",
                advice: "See `firetower status`.")
        }
        return InclusionObstacle(
            .censored, "the transactions of \(account) are censored by \(who) (observed, not proven)",
            advice:
                "If that was injected, run `firetower inject --cancel`. `firetower remove NODE` votes a validator out.")
    }

    /// The accounts of those nodes that respond.
    private func survey() async -> [Account] {
        await withTaskGroup(of: Account?.self) { group in
            for address in addresses { group.addTask { await Self.account(of: address) } }
            return await group.reduce(into: []) { all, one in if let one { all.append(one) } }
        }
    }

    private static func account(of address: RPCAddress) async -> Account? {
        let client: RPCClient = NodeSelector.client(address, timeout: surveyTimeout)
        defer { client.close() }
        let (status, conduct, position) = (CouncilAPI.status(), RangerAPI.conduct(), CoordinationAPI.position(nil))
        do throws(RPCClientError) {
            let results: BatchResults = try await client.mixedBatch([status.raw, conduct.raw, position.raw])
            guard let report = try results.valueUnlessRefused(of: status) else { return nil }
            let node: Address? = try results.valueUnlessRefused(of: position)?.node?.address
            return (node ?? .zero, report, node == nil ? [] : try results.valueUnlessRefused(of: conduct) ?? [])
        } catch {
            // If the missing nodes keep the chain from moving, `stallReason` names them.
            return nil
        }
    }

    /// Why the chain makes no block, according to the caller or else the node. Nil if both consider it live.
    private func stallReason() async -> String? {
        if let explained = await options.explainStall?() { return explained }
        // The readiness at this address is that of the relaying node.
        guard nodes.current.address.relayTarget == nil else { return await miningAdvice() }
        do throws(RPCClientError) {
            let reasons: [String] = try await nodes.current.hindrances()
            return await reasons.isEmpty ? miningAdvice() : reasons.joined(separator: "; ")
        } catch {
            return error.description
        }
    }
}
