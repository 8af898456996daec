internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import FaultCatalog
internal import FaultProofs
package import IncidentClient
public import Incidents
internal import JSON
package import NodeAPI
public import Primitives
internal import Ranger
internal import Waiting

/// A height as users give it: "120" is that block, "+2" the second after the present head.
public enum HeightWish: Hashable, Sendable {
    case absolute(Height)
    case ahead(UInt64)
    /// That block, or the first later one in which the fault can occur.
    case earliest(Height)

    /// Nothing further ahead can be ordered.
    public static let aheadMax: UInt64 = 1_000_000

    public init?(text: String) {
        if text.hasPrefix("+") {
            guard let count = UInt64(text.dropFirst()), (1...Self.aheadMax).contains(count) else { return nil }
            self = .ahead(count)
        } else {
            guard let height = Height(text), height > 0 else { return nil }
            self = .absolute(height)
        }
    }

    func height(from head: Height) -> Height {
        switch self {
        case .absolute(let height): height
        case .ahead(let count): head + count
        case .earliest(let height): max(height, head + 2)
        }
    }

    public var isFlexible: Bool { if case .absolute = self { false } else { true } }
}

/// Orders faults and reads what rangers found.
public struct FaultLab: Sendable {
    let network: any NetworkView
    private let verifier: ProofVerifier

    package init(_ network: any NetworkView) {
        (self.network, verifier) = (network, ProofVerifier(network))
    }

    /// Withdraws every fault that was ordered and has not begun, at every running node.
    ///
    /// - Returns: How many faults that were.
    public func callOff() async throws(TestnetError) -> UInt64 {
        let nodes = try network.requireReachableNodes()
        return UInt64(try await call(TestnetAPI.cancelInjections(nil), on: nodes).max() ?? 0)
    }

    /// Sets a node's clock ahead, or behind if `skew` is negative.
    public func skewClock(of name: String, by skew: Duration) async throws(TestnetError) {
        let node: NodeRecord = try network.record.node(name)
        try network.requireReachable(node)
        _ = try await call(TestnetAPI.setClockSkew(skew), on: [node])
    }

    package func inquiry() throws(TestnetError) -> NetworkInquiry {
        try network.requireReachableNodes()
        return NetworkInquiry(network.surveyor(), verifying: verifier.verified)
    }

    func call<Value: Sendable>(_ request: RPCRequest<Value>, on nodes: [NodeRecord]) async throws(TestnetError)
        -> [Value]
    {
        try await together(nodes) { node throws(TestnetError) in
            try await ask(node) { client throws(RPCClientError) in try await client.call(request) }
        }
    }

    /// Whoever can be asked about faults: the rangers that run, or else the validators, who know less.
    public var observers: [NodeRecord] {
        let running = network.reachableNodes
        let rangers = running.filter { $0.role == .ranger }
        return rangers.isEmpty ? running : rangers
    }

    /// Rangers have this long to validate the head.
    private static let validationTimeout: Duration = .seconds(10)

    /// The faults that any running node knows, once all have finished checking what they have received.
    ///
    /// - Throws: If the absence of a fault would mean nothing: no ranger is running, or a node lags or does not respond.
    public func checkedFaults() async throws(TestnetError) -> [FaultReport] {
        func inconclusive(_ reason: String) -> TestnetError {
            .operation("cannot check for faults", reason: "\(reason); see \(network.command("status"))")
        }
        let running: [NodeRecord] = try network.requireReachableNodes()
        guard running.contains(where: { $0.role == .ranger }) else {
            throw inconclusive("no ranger \(network.absence(of: network.record.rangers))")
        }
        let poll: Poll = .init(every: .milliseconds(50), atMost: Self.validationTimeout)
        var goal: Height = .max
        while true {
            let diagnosis: Diagnosis = .init(await network.surveyor().ask(.blocks).survey)
            goal = min(goal, diagnosis.head ?? 0)
            for node in diagnosis.survey.nodes where running.contains(where: { $0.name == node.name }) {
                if let failure = node.failure { throw inconclusive("\(node.name) does not respond: \(failure)") }
            }
            guard let reason = diagnosis.unfinishedValidation(through: goal) else { break }
            guard await poll.next() else { throw inconclusive(reason) }
        }
        // Who has said that it was a drill has done nothing wrong.
        return try await faults(requiringValidators: true).filter { !$0.isDrill }
    }

    /// What every observer has proven, in their order, followed by the faults that only validators know.
    ///
    /// - Parameter requiringValidators: Whether a validator that does not respond is an error too.
    /// - Throws: `.unanswered` if an observer does not answer, and if there is none.
    public func faults(requiringValidators: Bool = false) async throws(TestnetError) -> [FaultReport] {
        let observers = observers
        guard !observers.isEmpty else { throw network.unavailable() }
        let validators: [NodeRecord] = network.record.council.filter {
            network.presence(of: $0) == .running && !observers.contains($0)
        }
        let others: [FaultReport] = try await together(validators) { node throws(TestnetError) -> [FaultReport] in
            do throws(TestnetError) { return try await faults(of: node) } catch {
                if requiringValidators { throw error }
                // A proof that does not hold is not the same as silence.
                if case .chain = error { throw error }
                return []
            }
        }.flatMap(\.self)
        let own: [FaultReport] = try await together(observers) { node throws(TestnetError) in try await faults(of: node)
        }
        .flatMap(\.self)
        let injected: [FaultReport] = (own + others).filter(\.isInjected)
        return (own + others.filter { other in !own.contains { $0.covers(other) } }).map { $0.marked(by: injected) }
    }

    private func faults(of node: NodeRecord) async throws(TestnetError) -> [FaultReport] {
        let reports: [FaultReport] = try await ask(node) { client throws(RPCClientError) in
            try await client.provenFaults()
        }
        return try await onChain { () throws(ChainError) in
            try await verifier.verified(reports, from: network.client(node))
        }
        .map { $0.held(by: node.name) }
    }

    /// What the fault means whose id begins with `id`, or the first in rank, in lines for people, from a ranger that has
    /// it.
    package func explanation(_ id: String?) async throws(TestnetError) -> (id: Hash32, answer: ExplanationReport) {
        let reports: [FaultReport] = try await faults()
        guard let wanted = id ?? reports.filter({ !$0.isDrill }).ranked.first?.id.hex else {
            throw .operation("nothing to explain", reason: "no fault is known to \(observers.map(\.name).enumeration)")
        }
        let match = try match(wanted, among: reports)
        let block: Hash32? = reports.first { $0.id == match }?.block
        let signers: [Address] = reports.filter { $0.block == block }.flatMap(\.guilty)
        let witness: NodeRecord? = await forgery(behind: match, signedBy: signers)?.node
        if let witness, let answer = try await call(RangerAPI.explainFault(match), on: [witness])[0], answer.hasForgery
        {
            return (match, answer)
        }
        var answers: [ExplanationReport] = []
        let holders: [String] = reports.filter { $0.id == match }.map(\.holder)
        // A validator may have built the proof, and then only that one has the access list.
        let needsList: Bool = reports.contains { $0.id == match && $0.rule == "accessListRoot" }
        for node in network.record.nodes
        where holders.contains(node.name) || needsList && network.presence(of: node) == .running {
            // A signer could invent what it has forged.
            answers += try await call(RangerAPI.explainFault(match), on: [node]).compactMap(\.self)
                .filter { !$0.hasForgery || !signers.contains(node.address) }
        }
        // Who still has the block's list of writes can name what differs.
        if let best = answers.first(where: \.hasDivergence) ?? answers.first {
            return (match, best)
        }
        throw .operation("cannot explain fault \(match)", reason: "no node returned an explanation")
    }

    /// What shows the fault whose id begins with `id` to whoever knows the genesis: a file for `verify-fault`.
    public func evidence(_ id: String) async throws(TestnetError) -> (id: Hash32, evidence: Bytes) {
        let reports: [FaultReport] = try await faults()
        let match = try match(id, among: reports)
        for report in reports where report.id == match {
            let fault: FaultReport? = try await ask(network.record.node(report.holder)) {
                client throws(RPCClientError) in
                try await client.faultWithProof(match)
            }
            guard let evidence = fault?.evidence else { continue }
            guard network.launched == nil else { return (match, evidence) }
            do {
                _ = try await report.confirmed(by: verifier.fault(provenBy: evidence).fault)
                return (match, evidence)
            } catch is ReportMismatch {
                continue
            } catch { throw .operation("cannot save fault \(match)", reason: error.readableDescription) }
        }
        throw .operation("cannot save fault \(match)", reason: "no ranger returned its proof")
    }

    /// The one id that begins so.
    private func match(_ id: String, among reports: [FaultReport]) throws(TestnetError) -> Hash32 {
        let wanted = id.lowercased()
        let matches = Set(
            reports.map(\.id).filter { $0.hex.hasPrefix(wanted) || $0.hex.dropFirst(2).hasPrefix(wanted) })
        guard matches.count == 1, let match = matches.first, !wanted.isEmpty else {
            guard !reports.isEmpty else {
                throw .operation(
                    "unknown fault \(id)", reason: "none is known to \(observers.map(\.name).listing)")
            }
            // So much of each as tells it from the others.
            let known = (matches.isEmpty ? Set(reports.map(\.id)) : matches).map(\.hex).sorted().map {
                $0.prefix(wanted.count + 10)
            }
            throw .operation(
                matches.isEmpty ? "unknown fault \(id)" : "more than one fault begins with \(id)",
                reason:
                    "the \(matches.isEmpty ? "known" : "matching") \(known.count == 1 ? "fault is" : "faults are") "
                    + known.joined(separator: ", "))
        }
        return match
    }

    func ask<Value>(
        _ node: NodeRecord, _ question: (RPCClient) async throws(RPCClientError) -> Value
    ) async throws(TestnetError) -> Value {
        let client = network.client(node)
        defer { client.close() }
        do throws(RPCClientError) {
            return try await question(client)
        } catch {
            throw .disobeyed(node, error)
        }
    }
}
