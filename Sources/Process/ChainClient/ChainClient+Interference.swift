public import ChainAccess
import Incidents
import JSON
import NodeAPI
public import Primitives
import Ranger

// What the diagnosis of a chain means for its clients. All nodes are asked, because validators that have sealed an
// invalid block continue to respond as usual.
extension ChainClient {
    private static let surveyTimeout: Duration = .seconds(2)

    /// Throws if the chain has an invalid block or a fork, and if no node responds.
    ///
    /// It is for commands that only read. `Submissions` checks the chains of an action.
    public static func requireSoundChain(at nodes: [RPCAddress]) async throws(ChainError) {
        guard try await haltVerdict(at: nodes, within: surveyTimeout).get() else { return }
        throw .unsoundChain
    }

    /// Whether the chain has an invalid block or a fork. False does not show that it is sound.
    public static func hasHalted(at nodes: [RPCAddress], within timeout: Duration? = nil) async -> Bool {
        await haltVerdict(at: nodes, within: timeout ?? surveyTimeout) == .success(true)
    }

    /// A failure if no node responds.
    package static func haltVerdict(at nodes: [RPCAddress], within timeout: Duration) async -> Result<Bool, ChainError>
    {
        let survey: Survey = await Surveyor(nodes, timeout: timeout).ask(.blocks).survey
        guard survey.nodes.contains(where: { $0.failure == nil }) else {
            return .failure(.unavailable(reason: survey.nodes.last?.failure ?? "no node URL was given"))
        }
        return .success(Diagnosis(survey).fault != nil)
    }

    public func interference(with senders: [Address]) async -> InclusionObstacle? {
        let (survey, responses): (Survey, [Surveyor.Response?]) = await Surveyor(addresses, timeout: Self.surveyTimeout)
            .ask(.blocks) { _ in [RangerAPI.conduct().raw] }
        let diagnosis: Diagnosis = .init(survey)
        if let stop = diagnosis.stop?.report {
            return InclusionObstacle(
                .halted, "the chain has halted after block \(stop.lastGoodHeight), because \(stop.reason)",
                advice: InclusionObstacle.haltAdvice)
        }
        if !diagnosis.hasFreshHead, let reason = await stallReason() { return InclusionObstacle(.stalled, reason) }
        return await censorship(of: senders, in: CouncilConduct(responses, in: diagnosis))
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

extension ChainError {
    static let unsoundChain: ChainError = .failed(
        "the council has sealed an invalid block, so results on this chain cannot be trusted",
        reason: String(InclusionObstacle.haltAdvice.dropLast()))
}
