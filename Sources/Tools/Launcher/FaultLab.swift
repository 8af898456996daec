internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
public import FaultCatalog
internal import FaultProofs
package import IncidentClient
internal import Incidents
public import JSON
package import Misconduct
package import NodeAPI
public import Primitives
internal import Ranger
internal import Waiting

/// A fault to be committed on purpose.
public struct FaultOrder: Sendable {
    public var fault: FaultKind
    /// nil: the fault's usual one.
    public var level: FaultLevel?
    /// Who commits it; nil: the proposer of the height.
    public var node: String?
    public var height: HeightWish
    /// nil: the fault's usual one.
    public var round: UInt64?
    public var seed: UInt64
    package var custom: FaultDefinition?
    /// Whether it occurs at every turn until it is cancelled.
    public var repeats: Bool = false
    package var censorship: CensorshipTarget?
    /// By name. Nil for as many as the fault needs.
    public var colluders: Colluders<String>?

    public init(
        fault: FaultKind, level: FaultLevel?, node: String?, height: HeightWish, round: UInt64? = nil, seed: UInt64
    ) {
        (self.fault, self.level, self.node, self.height) = (fault, level, node, height)
        (self.round, self.seed) = (round, seed)
    }
}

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

    public struct Scheduled: Sendable {
        /// Where the fault is going to happen: for a proposer's fault, at the acting node's turn.
        public let height: Height
        public let round: UInt64
        public let level: FaultLevel
        /// Whether it happens now, whatever the height: a lying ranger does not wait for its turn.
        public let isAtOnce: Bool
        /// Who was named; nil where it is whose turn it is.
        package let actor: Address?
        /// Nodes that took the order.
        public let nodes: [String]
        /// Zero if a node runs a release without injection records.
        public var id: UInt64 = 0
        /// Whether `height` is only the earliest one, because committees are drawn.
        public var mayMove: Bool = false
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
    public func checkedFlags() async throws(TestnetError) -> [Flag] {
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
        return try await flags(requiringValidators: true).filter { !$0.isDrill }
    }

    /// One fault as one ranger recorded it.
    public struct Flag: Sendable {
        public let ranger: String
        package let fault: FaultReport

        package init(ranger: String, fault: FaultReport) { (self.ranger, self.fault) = (ranger, fault) }

        public var id: Hash32 { fault.id }
        public var height: Height { fault.height }

        /// Nodes may have different proofs of one fault, and keep none against a proposer that has also sealed the block.
        package func covers(_ other: Flag) -> Bool {
            height == other.height && fault.era == other.fault.era && isDrill == other.isDrill
                && fault.isReplaced == other.fault.isReplaced
                && (fault.kind == other.fault.kind
                    || fault.block == other.fault.block && fault.kind != .pair
                        && (other.fault.kind != .pair || fault.isSealed != false))
                && Set(fault.guilty).isSuperset(of: other.fault.guilty)
        }

        /// The same flag, which counts as injected if another node says so. A culprit knows more than a bystander.
        package func marked(by others: [Flag]) -> Flag {
            guard others.contains(where: { $0.fault.isInjected == true && $0.covers(self) }) else { return self }
            var report: FaultReport = fault
            report.isInjected = true
            return Flag(ranger: ranger, fault: report)
        }

        /// A round change can name only one of two commits, so after a double commit it also proves amnesia.
        package func follows(from cause: Flag) -> Bool {
            fault.rule == Contradiction.amnesia.rawValue && cause.covers(self)
                && FaultKind.doubleCommit.proofs.contains {
                    $0.fits(kind: cause.fault.kind.name, rule: cause.fault.rule)
                }
        }

        /// For `faults --json`: the ranger's words with its name, counts as plain numbers, and the guilty by name.
        public func json(_ name: (String) -> String) -> JSONValue {
            FaultReport.listedFormat.write(fault)
                .setting(["ranger": .string(ranger), "guiltyNames": .texts(fault.guilty.map { name($0.hex) })])
        }

        /// Whether the block was wrong on purpose, and its author has said so.
        public var isDrill: Bool { fault.isDrill == true }

        /// Whether a rollback has undone the fault, so that nobody is slashed for it.
        package var isUndone: Bool { fault.isUndone == true }

        /// Whether a recovery or a rollback has discarded its height.
        var isDiscarded: Bool { fault.isDiscarded == true || isUndone }

        /// Faults that halt the chain rank highest, then the latest ones, and at one height the most severe.
        var rank: [UInt64] {
            let severity: UInt64 = fault.kind == .fork ? 2 : fault.isSealed == true ? 1 : 0
            return [severity > 0 && !isDiscarded ? 1 : 0, fault.era, height, severity, UInt64(fault.guilty.count)]
        }

        /// One line for people: who did what.
        package var summary: String {
            let undone: String = fault.isReplaced == true ? "On a replaced chain: " : "Undone by a rollback: "
            return (isDrill ? "A drill: " : isUndone ? undone : isDiscarded ? "Recovered: " : "")
                + fault.summary
        }
    }

    /// What every observer has flagged, in their order, followed by the faults that only validators know.
    ///
    /// - Parameter requiringValidators: Whether a validator that does not respond is an error too.
    /// - Throws: `.unanswered` if an observer does not answer, and if there is none.
    public func flags(requiringValidators: Bool = false) async throws(TestnetError) -> [Flag] {
        let observers = observers
        guard !observers.isEmpty else { throw network.unavailable() }
        let validators: [NodeRecord] = network.record.council.filter {
            network.presence(of: $0) == .running && !observers.contains($0)
        }
        let others: [Flag] = try await together(validators) { node throws(TestnetError) -> [Flag] in
            do throws(TestnetError) { return try await flags(of: node) } catch {
                if requiringValidators { throw error }
                // A proof that does not hold is not the same as silence.
                if case .chain = error { throw error }
                return []
            }
        }.flatMap(\.self)
        let own: [Flag] = try await together(observers) { node throws(TestnetError) in try await flags(of: node) }
            .flatMap(\.self)
        let injected: [Flag] = (own + others).filter { $0.fault.isInjected == true }
        return (own + others.filter { other in !own.contains { $0.covers(other) } }).map {
            $0.fault.isInjected == true ? $0 : $0.marked(by: injected)
        }
    }

    private func flags(of node: NodeRecord) async throws(TestnetError) -> [Flag] {
        let reports: [FaultReport] = try await ask(node) { client throws(RPCClientError) in
            try await client.provenFaults()
        }
        return try await onChain { () throws(ChainError) in
            try await verifier.verified(reports, from: network.client(node))
        }
        .map { Flag(ranger: node.name, fault: $0) }
    }

    /// What the fault means whose id begins with `id`, or the first in rank, in lines for people, from a ranger that has
    /// it.
    package func explanation(_ id: String?) async throws(TestnetError) -> (id: Hash32, answer: ExplanationReport) {
        let flags = try await flags()
        guard let wanted = id ?? flags.filter({ !$0.isDrill }).ranked.first?.id.hex else {
            throw .operation("nothing to explain", reason: "no fault is known to \(observers.map(\.name).enumeration)")
        }
        let match = try match(wanted, among: flags)
        let block: Hash32? = flags.first { $0.id == match }?.fault.block
        let signers: [Address] = flags.filter { $0.fault.block == block }.flatMap(\.fault.guilty)
        let witness: NodeRecord? = await forgery(behind: match, signedBy: signers)?.node
        if let witness, let answer = try await call(RangerAPI.explainFault(match), on: [witness])[0], answer.hasForgery
        {
            return (match, answer)
        }
        var answers: [ExplanationReport] = []
        let holders: [String] = flags.filter { $0.id == match }.map(\.ranger)
        // A validator may have built the proof, and then only that one has the access list.
        let needsList: Bool = flags.contains { $0.id == match && $0.fault.rule == "accessListRoot" }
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
        let flags = try await flags()
        let match = try match(id, among: flags)
        for flag in flags where flag.id == match {
            let fault: FaultReport? = try await ask(network.record.node(flag.ranger)) { client throws(RPCClientError) in
                try await client.faultWithProof(match)
            }
            guard let evidence = fault?.evidence else { continue }
            guard network.launched == nil else { return (match, evidence) }
            do {
                if flag.fault.states(try await verifier.fault(provenBy: evidence).fault) { return (match, evidence) }
            } catch { throw .operation("cannot save fault \(match)", reason: error.readableDescription) }
        }
        throw .operation("cannot save fault \(match)", reason: "no ranger returned its proof")
    }

    /// The one id that begins so.
    private func match(_ id: String, among flags: [Flag]) throws(TestnetError) -> Hash32 {
        let wanted = id.lowercased()
        let matches = Set(flags.map(\.id).filter { $0.hex.hasPrefix(wanted) || $0.hex.dropFirst(2).hasPrefix(wanted) })
        guard matches.count == 1, let match = matches.first, !wanted.isEmpty else {
            guard !flags.isEmpty else {
                throw .operation(
                    "unknown fault \(id)", reason: "none is known to \(observers.map(\.name).listing)")
            }
            // So much of each as tells it from the others.
            let known = (matches.isEmpty ? Set(flags.map(\.id)) : matches).map(\.hex).sorted().map {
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

extension [FaultLab.Flag] {
    var ranked: [FaultLab.Flag] { sorted { $1.rank.lexicographicallyPrecedes($0.rank) } }
}
