package import Chain
internal import Configuration
internal import Coordination
package import Governance
internal import Incidents
internal import Plans
package import Primitives
internal import Waiting

extension NetworkView {
    /// Has all validators vote for new values of a parameter, and returns when the vote has passed.
    ///
    /// - Returns: The first block with the new values, or 0 if they apply at once.
    @discardableResult
    package func vote(on parameter: ChainParameter, for values: [UInt256], from start: HeightWish? = nil)
        async throws(TestnetError) -> Height
    {
        let request: CouncilChange.Request = .set(parameter, values)
        let ballot: Ballot = try await ballot(for: request, orSay: "the council cannot vote on \(parameter.name)")
        var height: Height = 0
        if let start { height = start.height(from: try await ballot.head()) }
        try await ballot.decide(.set(parameter, values, from: height))
        try await confirm(request, orSay: "the vote on \(parameter.name) has passed")
        return height
    }

    /// Has all validators vote to approve or remove a service partner, and returns when the vote has passed.
    ///
    /// - Returns: The account that receives the partner's rewards, or nil if it was removed.
    @discardableResult
    package func vote(for change: PartnerChange) async throws(TestnetError) -> Address? {
        let failure: String = "the council cannot vote on \(change.kind.rawValue)"
        let ballot: Ballot = try await ballot(for: .partner, orSay: failure)
        // A mistyped address must not look like a successful removal.
        if change.kind == .remove, try await !ballot.partners().services.contains(change.service) {
            throw .operation(failure, reason: "\(change.service) is not a partner")
        }
        try await ballot.decide(.partner(change))
        try await confirm(.partner, orSay: "the vote on \(change.kind.rawValue) has passed")
        let (services, payees) = try await ballot.partners()
        return zip(services, payees).first { $0.0 == change.service }?.1
    }

    /// Surveys the network until the answer is settled, and makes the plan.
    func plan(_ request: CouncilChange.Request, orSay complaint: String) async throws(TestnetError) -> CouncilChange {
        let rules: ChainRules = try rules()
        var diagnosis: Diagnosis = await self.diagnosis()
        // No event tells when nodes have connected to each other.
        let poll: Poll = .init(every: Self.surveyInterval, atMost: CouncilChange.settlingTimeMax)
        while CouncilChange.isUnsettled(request, under: rules, in: diagnosis), await poll.next() {
            diagnosis = await self.diagnosis()
        }
        let hasTwins: Bool = await nodeFacts(in: diagnosis).contains(where: \.hasTwins)
        guard !Task.isCancelled else { throw .waitGivenUp }
        return try plan(from: diagnosis, orSay: complaint) { diagnosis throws(PlanRefusal) in
            try CouncilChange(request, under: rules, hasTwins: hasTwins, in: diagnosis)
        }
    }

    /// Nil if there is nothing to vote on.
    func ballot(of change: CouncilChange) throws(TestnetError) -> Ballot? {
        guard let entry = change.entry else { return nil }
        return Ballot(self, through: try record.node(entry))
    }

    func confirm(_ request: CouncilChange.Request, orSay complaint: String) async throws(TestnetError) {
        do throws(TestnetError) {
            try plan(from: await diagnosis(), orSay: complaint) { diagnosis throws(PlanRefusal) in
                try CouncilChange.confirm(request, in: diagnosis)
            }
        } catch {
            // The vote has passed, so this is no refusal.
            guard case .refused(_, let reason) = error else { throw error }
            throw .operation(complaint, reason: reason)
        }
    }

    private func ballot(for request: CouncilChange.Request, orSay complaint: String) async throws(TestnetError)
        -> Ballot
    {
        guard let ballot = try ballot(of: await plan(request, orSay: complaint)) else {
            preconditionFailure("only a change of the members can be redundant")
        }
        return ballot
    }

    private static var surveyInterval: Duration { .milliseconds(100) }
}
