internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Crypto
public import JSON
public import Primitives
internal import Waiting

/// One node at one moment, seen from outside.
public struct NodeStatus: Sendable {
    public let node: NodeRecord
    public let logPath: String
    /// Nil where no process is known.
    public var processID: Int32?
    public var state: ProcessState
    /// Why a running node gave no answer; nil if it did or was not asked.
    public var trouble: String?
    public var height: Height?
    public var headHash: String?
    /// When the head was made, in seconds since 1970.
    public var headTime: UInt64?
    /// Who was paid for the head: the reward address of its proposer.
    public var beneficiary: String?
    /// The cheat codes that the head applies, such as "balance of 0x…".
    var overrides: [String] = []
    /// The round in which the head was sealed.
    public var round: UInt64?
    /// Addresses of those who sealed the head.
    public var sealers: [String] = []
    public var peers: UInt64?
    /// The nodes that it is connected to; nil where it does not say.
    public var links: [Address]?
    /// Nodes that it keeps away from for a while, since they broke the protocol.
    public var banned: [Address] = []
    /// By so many seconds the chain's clock was put ahead of those of the nodes.
    public var secondsAhead: UInt64 = 0
    /// The same if cheat codes have left the chain's clock behind.
    var secondsBehind: UInt64 = 0
    /// When the chain last went back to a block of its past, in seconds since 1970.
    public var rolledBackAt: UInt64?
    /// What the next block waits for, where none comes by itself: "a transaction", "an order".
    public var awaited: String?
    /// The council of the next height, as the node has it.
    var council: [Address]?
    /// Who agrees on the block after the head, and how many of them it takes.
    public var committee: (members: [Address], quorum: Int)?
    /// Whether it has a seat in the council of the next height; nil where nobody says.
    public var hasSeat: Bool?
    /// The height under decision and what the node knows of its round; nil for rangers.
    public var deciding: Deciding?
    /// Nil for council nodes.
    public var ranger: RangerStatus?
    /// Why the node goes no further, because the chain is at fault; nil while it goes on.
    public var stopped: Stop?
    /// Why the node itself can go on no more, such as a disk that fails.
    public var halted: String?
    /// `halted` starts with this if the node will resume without a restart.
    public static let waitingPrefix = NodeConfiguration.waitingPrefix
    /// A validator that has lost the record of its votes signs none up to this height; nil for all others.
    public var silentThrough: Height?
    /// Node keys that it has seen at two addresses: their own addresses in the council or among rangers.
    public var keyClashes: [String] = []

    /// What a node says of a chain that it does not trust any more.
    public struct Stop: Sendable {
        /// The highest block that it vouches for.
        public var lastGoodHeight: Height
        /// "block 42 was sealed, but its balances do not follow from its transactions".
        public var reason: String
        /// The proof's id; nil while there is none.
        public var fault: String?
        public var advice: String
    }

    /// One word or, where the node has stopped, what has happened: for people.
    var stateText: String {
        if trouble != nil { return "silent" }
        if let stopped { return "halted at \(stopped.lastGoodHeight): \(stopped.reason)" }
        if let halted { return "halted: \(halted)" }
        return state.rawValue
    }

    /// A word or two beside other nodes. What has happened, and what to do, is in the sentence below the table.
    public func stateText(in condition: ChainCondition) -> String {
        if trouble != nil { return "silent" }
        if let stopped { return "halted at \(stopped.lastGoodHeight)" }
        if halted != nil { return "halted" }
        return condition.states[node.name] ?? state.rawValue
    }

    /// The value of "condition" in `status --json`. Scripts compare it, so it keeps its released spelling.
    private func conditionValue(in condition: ChainCondition) -> String {
        if trouble == nil, let stopped { return "stopped at \(stopped.lastGoodHeight)" }
        let text = stateText(in: condition)
        return text == ConditionWords.notInCouncil ? "no seat" : text
    }

    /// A council node's view of the round in which it is.
    public struct Deciding: Sendable {
        public var height: Height
        public var round: UInt64
        /// An address.
        public var proposer: String
        /// Why the round is not over, in words, if the node says.
        public var verdict: String?
    }

    /// What a ranger says of itself.
    public struct RangerStatus: Sendable {
        public var validatedHeight: Height?
        public var followedHeight: Height?
        public var faults: UInt64?
        public var rejectedReports: UInt64?
    }

    /// For `status --json`. Every key is always there; what is not known is null.
    public func json(in condition: ChainCondition, adding fields: [String: JSONValue] = [:]) -> JSONValue {
        func number(_ value: UInt64?) -> JSONValue { value.map { .integer(Int64(clamping: $0)) } ?? .null }
        func text(_ value: String?) -> JSONValue { value.map { .string($0) } ?? .null }
        var members: [String: JSONValue] = [
            "name": .string(node.name), "role": .string(node.role.rawValue),
            "address": .string(node.address.checksummed),
            "pid": processID.map { .integer(Int64($0)) } ?? .null, "state": .string(state.rawValue),
            "error": text(trouble), "height": number(height), "round": number(round), "hash": text(headHash),
            "peers": number(peers), "rpcUrl": .string(node.url), "wsUrl": text(node.webSocketURL),
            "log": .string(logPath),
            "stoppedAt": number(stopped?.lastGoodHeight), "stopReason": text(stopped?.reason),
            "stopFault": text(stopped?.fault), "halted": text(halted),
            "keyClashes": .array(keyClashes.map { .string($0) }),
            "condition": .string(conditionValue(in: condition)), "headTime": number(headTime),
            "links": links.map { .array($0.map { .string(condition.names[$0] ?? $0.checksummed) }) } ?? .null,
            "silentThrough": number(silentThrough), "hasSeat": hasSeat.map { .bool($0) } ?? .null,
            "chain": condition.json,
        ]
        members.merge(fields) { $1 }
        if node.role == .ranger {
            members["validatedHeight"] = number(ranger?.validatedHeight)
            members["followedHeight"] = number(ranger?.followedHeight)
            members["faults"] = number(ranger?.faults)
            members["rejectedReports"] = number(ranger?.rejectedReports)
        }
        return .object(members)
    }
}

/// Asks the nodes of a network how they are, over connections that it keeps.
public final class StatusReader: Sendable {
    public let network: LocalNetwork
    private let clients: [String: RPCClient]

    /// - Parameter timeout: A node that is silent for longer counts as not answering.
    public init(_ network: LocalNetwork, timeout: Duration = .seconds(2)) {
        self.network = network
        clients = [String: RPCClient](
            network.record.nodes.map { ($0.name, RPCClient($0.rpc, timeout: timeout)) },
            uniquingKeysWith: { first, _ in first })
    }

    public func close() {
        for client in clients.values { client.close() }
    }

    /// One entry a node, in the record's order; asks all at the same time.
    public func read() async -> [NodeStatus] {
        await withTaskGroup(of: (Int, NodeStatus).self) { group in
            for (index, node) in network.record.nodes.enumerated() {
                group.addTask { (index, await self.status(of: node)) }
            }
            var statuses: [(Int, NodeStatus)] = []
            for await status in group { statuses.append(status) }
            return Self.seated(statuses.sorted { $0.0 < $1.0 }.map(\.1))
        }
    }

    /// Who is furthest knows who has a seat, also of those that do not answer.
    private static func seated(_ statuses: [NodeStatus]) -> [NodeStatus] {
        let leader = statuses.filter { $0.council != nil }.max { ($0.height ?? 0) < ($1.height ?? 0) }
        guard let council = leader?.council else { return statuses }
        return statuses.map { status in
            var status = status
            status.hasSeat = council.contains(status.node.address)
            return status
        }
    }

    private func status(of node: NodeRecord) async -> NodeStatus {
        let process = network.process(node)
        let identity = process.identity
        var status = NodeStatus(
            node: node, logPath: network.folder.logPath(of: node.name),
            state: identity?.state ?? (network.isRunning(node) ? .running : .stopped))
        guard status.state != .stopped else { return status }
        status.processID = identity?.id
        // A paused process cannot answer; waiting for it would only slow the others' rows.
        guard status.state == .running, let client = clients[node.name] else { return status }
        do throws(RPCClientError) {
            try await Self.ask(client, &status)
        } catch {
            status.trouble = error.description
        }
        return status
    }

    private static let readsMax: Int = 4
    private static let rereadInterval: Duration = .milliseconds(20)

    /// A batch is not atomic. With the clock offset of a later block, the head would seem as old as the time jump.
    private static func ask(_ client: RPCClient, _ status: inout NodeStatus) async throws(RPCClientError) {
        for _ in 0..<readsMax {
            let clockHeight: Height? = try await askOnce(client, &status)
            if clockHeight == status.height || (status.secondsAhead, status.secondsBehind) == (0, 0) { return }
            guard await Poll(every: rereadInterval).next() else { return }
        }
    }

    /// - Returns: The block that the clock offset belongs to.
    private static func askOnce(
        _ client: RPCClient, _ status: inout NodeStatus
    ) async throws(RPCClientError) -> Height? {
        let isRanger = status.node.role == .ranger
        let answers = try await client.batch([
            RawRequest.block(.latest),
            RawRequest.peerCount,
            RawRequest.certificate(of: .latest),
            isRanger ? RawRequest.rangerStatus : RawRequest.currentRound,
            RawRequest.liveness,
            RawRequest.councilMembers,
        ])
        if let head = try? answers[0].get() {
            status.height = head["number"]?.unsigned
            status.headHash = head["hash"]?.string
            status.headTime = head["timestamp"]?.unsigned
            status.beneficiary = head["miner"]?.string
            status.overrides = (head["overrides"]?.array ?? []).map {
                [$0["kind"], $0["address"]].compactMap(\.?.string).joined(separator: " of ")
            }
        }
        status.peers = (try? answers[1].get())?.unsigned
        if let certificate = try? answers[2].get() {
            status.round = certificate["round"]?.unsigned
            status.sealers = (certificate["seals"]?.array ?? []).compactMap { $0["validator"]?.string }
        }
        if let watch = try? answers[4].get() {
            status.stopped = watch["stopped"].flatMap(NodeStatus.Stop.init)
            status.halted = watch["halted"]?.string
            status.silentThrough = watch["silentThrough"]?.unsigned
            status.links = watch["peers"]?.array?.compactMap(\.address)
            status.banned = (watch["banned"]?.array ?? []).compactMap(\.address)
            status.secondsAhead = (watch["clock"]?["aheadMilliseconds"]?.unsigned ?? 0) / 1_000
            status.secondsBehind = (watch["clock"]?["behindMilliseconds"]?.unsigned ?? 0) / 1_000
            status.rolledBackAt = watch["clock"]?["wentBackAt"]?.unsigned
            status.awaited = NodeStatus.awaited(watch)
            status.keyClashes = (watch["keyClashes"]?.array ?? []).compactMap { $0["node"]?.string }
        }
        status.council = (try? answers[5].get())?["members"]?.array?.compactMap { $0["address"]?.address }
        if let sealers = try? answers[5].get(), let quorum = sealers["quorum"]?.unsigned {
            status.committee = ((sealers["committee"]?.array ?? []).compactMap(\.address), Int(clamping: quorum))
        }
        let clockHeight: Height? = (try? answers[4].get())?["headHeight"]?.unsigned
        guard let answer = try? answers[3].get() else { return clockHeight }
        if isRanger {
            status.ranger = NodeStatus.RangerStatus(answer)
        } else {
            status.deciding = NodeStatus.Deciding(answer)
        }
        return clockHeight
    }
}

extension NodeStatus {
    /// What the next block waits for, by the answer to `council_status`; nil where one comes by itself.
    static func awaited(_ answer: JSONValue) -> String? {
        switch MiningMode(status: answer) {
        case .automine: "a transaction"
        case .manual: "a mining call such as evm_mine"
        case .timed: nil
        }
    }
}

extension NodeStatus.RangerStatus {
    init(_ json: JSONValue) {
        self.init(
            validatedHeight: json["validatedHeight"]?.unsigned, followedHeight: json["followedHeight"]?.unsigned,
            faults: json["faults"]?.unsigned, rejectedReports: json["rejectedReports"]?.unsigned)
    }
}

extension NodeStatus.Stop {
    init?(_ json: JSONValue) {
        guard let height = json["lastGoodHeight"]?.unsigned, let reason = json["reason"]?.string else { return nil }
        self.init(
            lastGoodHeight: height, reason: reason, fault: json["fault"]?.string, advice: json["advice"]?.string ?? "")
    }
}

extension NodeStatus.Deciding {
    init?(_ json: JSONValue) {
        guard let height = json["height"]?.unsigned, let current = json["currentRound"]?.unsigned,
            let round = json["rounds"]?.array?.first(where: { $0["round"]?.unsigned == current })
        else { return nil }
        self.init(
            height: height, round: current, proposer: round["proposer"]?.string ?? "", verdict: round["verdict"]?.string
        )
    }
}
