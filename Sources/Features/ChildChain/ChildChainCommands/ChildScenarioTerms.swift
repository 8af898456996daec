import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Configuration
import FaultCatalog
import IncidentClient
import Incidents
import JSON
import LabRunner
import Launcher
import Misconduct
import Primitives
import Scenarios

/// A child chain that a step of the scenario creates.
struct ScenarioChild: Sendable, Equatable {
    /// "shop", or "shop/till" for a child of that chain.
    let name: String

    /// Nil for a child of the root.
    var parent: String? { name.lastIndex(of: "/").map { String(name[..<$0]) } }

    /// One that an earlier step has created.
    static func format(in outline: ScenarioOutline) -> JSONFormat<Self> {
        JSONFormat.string.converting("the name of a chain that an earlier create-child step creates") { name in
            outline.earlier(CreateChildAction.self).map(\.child).first { $0.name == name }
        }
    }
}

/// Does what `up --child` does, and waits for the first deposits.
struct CreateChildAction: ScenarioAction {
    static let name = "create-child"

    let child: ScenarioChild
    private let council, rangers: Int
    private let blockTime: Duration

    var createsChild: Bool { true }

    private static let depositTimeout = Duration.seconds(120)

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        let known: [String] = outline.earlier(Self.self).map(\.child.name)
        let name: JSONFormat<String> = .string.checking(PlainName.words) {
            $0.split(separator: "/", omittingEmptySubsequences: false).allSatisfy { PlainName.isOne(String($0)) }
        }.checking("a name that no earlier step has used") { !known.contains($0) }
        let childKey: ScenarioKeys<String> = .required("child", name)
        return .init(
            childKey, .defaulted("council", .integer(in: 1...TestnetManifest.councilMax), 4),
            .defaulted("rangers", .integer(in: 0...TestnetManifest.rangersMax), 1),
            .defaulted("blockTime", .duration, outline.manifest.blockTime)
        ) { name, council, rangers, blockTime throws(TermRejection) in
            let child: ScenarioChild = .init(name: name)
            if let parent = child.parent, !known.contains(parent) {
                throw childKey.rejection(expected: "an earlier step that creates \(parent)")
            }
            return Self(child: child, council: council, rangers: rangers, blockTime: blockTime)
        }
    }

    var description: String { "create the child chain \(child.name)" }
    var startsProcesses: Bool { true }

    func perform(on network: ScenarioNetwork) async throws {
        let parent = try network.chain(child.parent)
        let node: NodeRecord = try parent.requireReachableNodes()[0]
        var wishes = Up.Wishes()
        (wishes.council, wishes.rangers, wishes.blockTime, wishes.basePort) = (council, rangers, blockTime, 0)
        wishes.parentNode = node.url
        wishes.parent = try await network.client(of: child.parent).placement()
        let up = Up(try network.launched().folder.child(child.name), executable: network.executable)
        let created = try await up.run(wishes) { _ in }.network
        _ = try await created.settle()
        let (client, accounts) = (try network.client(of: child.name), created.record.accounts.map(\.address))
        try await created.wait(
            within: Self.depositTimeout, orSay: "\(child.name) has no KLAY", "the first deposits did not arrive"
        ) { () throws(TestnetError) in
            try await onChain { () throws(ChainError) in try await !client.balances(of: accounts).contains(0) }
        }
    }
}

/// Makes a quorum of a child's validators seal an invalid block, and waits until they have.
struct ForgeAction: ScenarioAction {
    static let name = "forge"

    /// The child's state before the forgery.
    fileprivate struct Forgery: Sendable {
        let child: ScenarioChild
        /// What its votes were signed for.
        let identity: Hash32
        /// The messages that it had received from its parent.
        let received: UInt64
    }

    let child: ScenarioChild
    private let fault: FaultKind

    private static let blocksAhead: UInt64 = 3
    private static let timeout = Duration.seconds(120)

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        let known: [FaultKind] = FaultKind.withoutBlobs.filter { $0.levels.contains(.sealed) }
        let fault: ScenarioKeys<FaultKind> = .defaulted(
            "fault", .keyword(among: known) { $0.rawValue }, .hiddenMint)
        return .init(.required("child", ScenarioChild.format(in: outline)), fault) {
            Self(child: $0, fault: $1)
        }
    }

    var description: String { "seal a block with \(fault.rawValue) on \(child.name)" }

    func perform(on network: ScenarioNetwork) async throws {
        let chain = try network.chain(child.name)
        let standing = try await network.client(of: child.parent).registration(of: chain.record.chainID)
        guard let standing, !standing.isFrozen else {
            throw TestnetError.operation(
                "cannot forge a block on \(child.name)", reason: "it is frozen or not registered")
        }
        let received = try await network.client(of: child.name).messageCounts(
            with: network.chain(child.parent).record.chainID
        ).received
        network.note(Forgery(child: child, identity: standing.identity, received: received))
        let lab: FaultLab = .init(chain)
        let scheduled: Injection = try await lab.inject(
            lab.injection(of: fault, level: .sealed, seed: 1), at: .ahead(Self.blocksAhead))
        try await chain.wait(
            within: Self.timeout, orSay: "the fault did not occur",
            "no validator injected it at height \(scheduled.height)"
        ) { () throws(TestnetError) in
            let inquiry: NetworkInquiry = try lab.inquiry()
            let judgment: Judgment? = try await onChain { () throws(ChainError) in
                try await inquiry.injection(scheduled.id, from: scheduled.height)
            }
            if let reason = judgment?.reason { throw .operation("the fault did not occur", reason: reason) }
            return judgment?.hasOccurred == true
        }
    }
}

/// The parent has accepted a proof against the latest forgery on a child.
struct RefutedCheckpointCondition: ScenarioCondition {
    static let name = "checkpoint-refuted"

    private let child: ScenarioChild
    /// Whether the whole council is guilty, so that the child is frozen instead of rolled back.
    private let isFrozen: Bool

    static func keys(in outline: ScenarioOutline) -> ScenarioKeys<Self> {
        let forged: [ScenarioChild] = outline.earlier(ForgeAction.self).map(\.child)
        let child: JSONFormat<ScenarioChild> = ScenarioChild.format(in: outline)
            .checking("a chain on which an earlier forge step seals an invalid block") { forged.contains($0) }
        return .init(.required("child", child), .defaulted("frozen", .bool, false)) { Self(child: $0, isFrozen: $1) }
    }

    var description: String { "the forgery is refuted, and \(child.name) is \(isFrozen ? "frozen" : "rolled back")" }

    func problem(on network: ScenarioNetwork) async throws -> String? {
        guard let forgery = network.notes(ForgeAction.Forgery.self).last(where: { $0.child == child }) else {
            return "nothing was forged"
        }
        let (parent, id) = (
            try await network.trustedClient(of: child.parent), try network.chain(child.name).record.chainID
        )
        if try await parent.registration(of: id)?.isFrozen == true { return isFrozen ? nil : "it is frozen" }
        guard let verdict = try await parent.verdict(on: id, ending: forgery.identity, through: parent.height()) else {
            return "the parent chain has not accepted a proof"
        }
        guard !isFrozen else { return "it was rolled back" }
        let own = try await network.trustedClient(of: child.name)
        guard try await own.latestRecovery()?.era ?? 0 >= verdict.recovery.era else {
            return "its nodes have not rolled back"
        }
        // The rollback may reach below deposits, which later steps want to spend.
        let received = try await own.messageCounts(with: network.chain(child.parent).record.chainID).received
        return received >= forgery.received ? nil : "the deposits of its discarded blocks have not arrived again"
    }
}
