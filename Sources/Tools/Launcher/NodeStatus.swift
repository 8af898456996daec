internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Crypto
import Incidents
public import JSON
package import NodeAPI
public import Primitives
internal import Ranger
internal import Waiting

/// One node at one moment, seen from outside.
public struct NodeStatus: Sendable {
    enum Reach: Sendable {
        /// It responds to a peer, so only its JSON-RPC port is out of reach.
        case peersOnly
        /// It is still connected to a peer, and does not respond to that either.
        case frozen
        /// It may have failed, or be working behind a partition.
        case lost
    }

    public let node: NodeRecord
    public let logPath: String?
    /// Nil where no process is known.
    public var processID: Int32?
    public var state: ProcessState
    /// Why a running node gave no answer; nil if it did or was not asked.
    public var trouble: String?
    /// Set if it has not responded, and no process id shows whether it runs.
    var reach: Reach?
    /// Whether it has stopped, and its directory is gone.
    var isLost: Bool = false
    /// The network's genesis hash, if this node runs on another one and so has no peers.
    var expectedGenesis: Hash32?
    // What the node has reported. Each is nil if the node did not respond, or does not have it.
    var head: RPCBlock<Hash32>?
    /// The seals of the head.
    var certificate: CommitCertificate?
    var watch: WatchReport?
    /// The council of the next height.
    var council: CouncilReport?
    /// The rounds of the next height. Rangers are not asked for them.
    var rounds: HeightSummary?
    /// The votes of the next height.
    var records: [HeightRecord]?
    /// Validators are not asked for it.
    var ranger: RangerReport?
    /// Validators are asked for it only if no ranger runs.
    var conduct: [ValidatorConduct]?
    public var peers: UInt64?
    /// Whether it has a seat in the council of the next height; nil where nobody says.
    public var hasSeat: Bool?

    /// The reason for a halt starts with this if the node will resume without a restart.
    public static let waitingPrefix = NodeConfiguration.waitingPrefix

    public var height: Height? { head?.summary.height }
    /// When the head was made, in seconds since 1970.
    var headTime: UInt64? { head?.summary.timestamp }
    /// Why the node goes no further, because the chain is at fault; nil while it goes on.
    package var stopped: StopReport? { watch?.stopped }
    /// Why the node itself can go on no more, such as a disk that fails.
    var halted: String? { watch?.haltedBecause }
    /// The node keys that two processes have used.
    var keyClashes: [Address] { watch?.condition.keyClashes.map(\.address) ?? [] }

    /// What the next block waits for. Nil if it comes by itself.
    var awaited: String? {
        switch watch.map({ MiningMode($0.clock.rhythm) }) {
        case .automine: "a transaction"
        case .manual: "a mining call such as evm_mine"
        case .timed, nil: nil
        }
    }

    func view(of height: Height) -> HeightView {
        var view: HeightView = .init(name: node.name, address: node.address)
        if let watch { view.read(watch) }
        if Hindrance(self)?.cause == .processes { view.absence = state == .running ? "not responding" : state.rawValue }
        if expectedGenesis != nil { view.absence = "on another chain" }
        view.records = (records ?? []).filter { $0.key.height == height }
        return view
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
        if text == ConditionWords.convicted { return state.rawValue }
        return text == ConditionWords.notInCouncil ? "no seat" : text
    }

    /// For `status --json`. Every key is always there; what is not known is null.
    public func json(in condition: ChainCondition, adding fields: [String: JSONValue] = [:]) -> JSONValue {
        func number(_ value: (some BinaryInteger)?) -> JSONValue {
            value.map { .integer(Int64(clamping: $0)) } ?? .null
        }
        func text(_ value: String?) -> JSONValue { value.map { .string($0) } ?? .null }
        let links: [String]? = watch?.peers.map { condition.names[$0] ?? $0.checksummed }
        var members: [String: JSONValue] = [
            "name": .string(node.name), "role": .string(node.role.rawValue),
            "address": .string(node.address.checksummed),
            "pid": processID.map { .integer(Int64($0)) } ?? .null, "state": .string(state.rawValue),
            "error": text(trouble), "height": number(height), "round": number(certificate?.round),
            "hash": text(head?.summary.hash.hex),
            "peers": number(peers), "rpcUrl": .string(node.url), "wsUrl": text(node.webSocketURL),
            "log": text(logPath),
            "stoppedAt": number(stopped?.lastGoodHeight), "stopReason": text(stopped?.reason),
            "stopFault": text(stopped?.fault?.hex), "halted": text(halted),
            "keyClashes": .texts(keyClashes),
            "condition": .string(conditionValue(in: condition)), "headTime": number(headTime),
            "links": links.map { .texts($0) } ?? .null,
            "silentThrough": number(watch?.silentThrough), "hasSeat": hasSeat.map { .bool($0) } ?? .null,
            "chain": condition.json,
            "conduct": condition.conduct.validators.first { $0.score.validator == node.address }?.json ?? .null,
        ]
        members.merge(fields) { $1 }
        guard node.role == .ranger else { return .object(members) }
        return JSONValue.object(members).setting([
            "validatedHeight": number(ranger?.validatedHeight), "followedHeight": number(ranger?.followedHeight),
            "faults": number(ranger?.faultCount), "rejectedReports": number(ranger?.rejectedReports),
            "droppedFaults": number(ranger?.droppedFaults),
        ])
    }
}

extension [NodeStatus] {
    /// A proven invalid block at which none of these nodes has halted, and a node that has the proof.
    var ignoredFault: (node: NodeRecord, report: StopReport)? {
        guard allSatisfy({ $0.stopped == nil }) else { return nil }
        // A rollback may have discarded the block that a partitioned node still builds on.
        let era: UInt64? = compactMap { $0.watch?.clock.rolledBackAt }.max()
        return filter { $0.watch?.clock.rolledBackAt == era }
            .compactMap { status in status.watch?.ignoredFault.map { (node: status.node, report: $0) } }
            .min { $0.report.height < $1.report.height }
    }

    /// The latest round that any validator is in.
    var deciding: (height: Height, report: RoundReport)? {
        compactMap(\.rounds).compactMap { summary in summary.rounds.last.map { (summary.height, $0) } }
            .max { ($0.height, $0.report.round) < ($1.height, $1.report.round) }
    }
}

/// Asks the nodes of a network how they are, over connections that it keeps.
public final class StatusReader: Sendable {
    package let network: any NetworkView
    private let clients: [String: RPCClient]

    /// - Parameter timeout: A node that is silent for longer counts as not answering.
    package init(_ network: any NetworkView, timeout: Duration = .seconds(2)) {
        self.network = network
        clients = [String: RPCClient](
            network.record.nodes.map { ($0.name, network.client($0, timeout: timeout)) },
            uniquingKeysWith: { first, _ in first })
    }

    public func close() {
        for client in clients.values { client.close() }
    }

    /// One entry a node, in the record's order; asks all at the same time.
    public func read() async -> [NodeStatus] {
        do { try await network.refresh() } catch {
            return network.record.nodes.map {
                NodeStatus(node: $0, logPath: nil, state: .running, trouble: "\(error)", reach: .lost)
            }
        }
        return await withTaskGroup(of: (Int, NodeStatus).self) { group in
            for (index, node) in network.record.nodes.enumerated() {
                group.addTask { (index, await self.status(of: node)) }
            }
            var statuses: [(Int, NodeStatus)] = []
            for await status in group { statuses.append(status) }
            return await askingPeers(Self.seated(comparingGenesis(statuses.sorted { $0.0 < $1.0 }.map(\.1))))
        }
    }

    /// The blocks and the council of a node with another genesis say nothing about this chain.
    private func comparingGenesis(_ statuses: [NodeStatus]) -> [NodeStatus] {
        let expected: Hash32 = network.record.genesisHash
        // After the chain was replaced, it is the roster that is out of date.
        guard statuses.contains(where: { $0.watch?.genesisHash == expected }) else { return statuses }
        return statuses.map { status in
            guard let own = status.watch?.genesisHash, own != expected else { return status }
            var stranger: NodeStatus = status
            (stranger.expectedGenesis, stranger.council, stranger.conduct) = (expected, nil, nil)
            return stranger
        }
    }

    /// Asks a peer of each node that has not responded whether that node responds over their link.
    private func askingPeers(_ statuses: [NodeStatus]) async -> [NodeStatus] {
        var result: [NodeStatus] = statuses
        for witness in statuses {
            let linked: [Int] = result.indices.filter {
                result[$0].reach == .lost && witness.watch?.peers.contains(result[$0].node.address) == true
            }
            guard !linked.isEmpty else { continue }
            let seen: [NetworkNode]
            do {
                seen = try await network.client(witness.node, timeout: PresenceProbe.timeout).call(TestnetAPI.network())
                    .nodes
            } catch {
                // A node without a roster cannot tell. After a timeout, there is no time to ask the next one.
                if case .refused = error { continue } else { break }
            }
            for index in linked {
                let process: String? = seen.first { $0.address == result[index].node.address }?.process
                result[index].reach = process == ProcessState.running.rawValue ? .peersOnly : .frozen
            }
        }
        return result
    }

    /// Who is furthest knows who has a seat, also of those that do not answer.
    private static func seated(_ statuses: [NodeStatus]) -> [NodeStatus] {
        let leader = statuses.filter { $0.council != nil }.max { ($0.height ?? 0) < ($1.height ?? 0) }
        guard let council = leader?.council else { return statuses }
        return statuses.map { status in
            var status = status
            status.hasSeat = council.members.contains { $0.address == status.node.address }
            return status
        }
    }

    private func status(of node: NodeRecord) async -> NodeStatus {
        let presence: NodePresence = network.presence(of: node)
        var status = NodeStatus(
            node: node, logPath: network.local?.folder.logPath(of: node.name),
            state: ProcessState(rawValue: presence.rawValue) ?? .running)
        status.isLost = presence == .stopped && network.local?.isLost(node) == true
        if presence == .unreachable { (status.trouble, status.reach) = ("no response from \(node.rpc)", .lost) }
        guard presence == .running || presence == .paused else { return status }
        if let process = network.launched?.process(node), process.state != .stopped {
            status.processID = process.identity?.id
        }
        // A paused process cannot answer; waiting for it would only slow the others' rows.
        guard status.state == .running, let client = clients[node.name] else { return status }
        do throws(RPCClientError) {
            try await Self.ask(client, &status)
            if node.role == .ranger || network.reachable(network.record.rangers).isEmpty {
                let request: RPCRequest<[ValidatorConduct]> = RangerAPI.conduct()
                status.conduct = try await client.mixedBatch([request.raw]).valueUnlessRefused(of: request)
            }
        } catch {
            status.trouble = error.description
            if network.supervisor.kind != .launcher { status.reach = .lost }
        }
        return status
    }

    private static let readsMax: Int = 4
    private static let rereadInterval: Duration = .milliseconds(20)

    /// A batch is not atomic. With the clock offset of a later block, the head would seem as old as the time jump.
    private static func ask(_ client: RPCClient, _ status: inout NodeStatus) async throws(RPCClientError) {
        for _ in 0..<readsMax {
            try await askOnce(client, &status)
            guard let watch = status.watch, watch.headHeight != status.height, watch.clock.offset / 1_000 != 0 else {
                return
            }
            guard await Poll(every: rereadInterval).next() else { return }
        }
    }

    private static func askOnce(_ client: RPCClient, _ status: inout NodeStatus) async throws(RPCClientError) {
        let isRanger: Bool = status.node.role == .ranger
        let (head, peers, certificate) = (EthAPI.block(.latest), EthAPI.peerCount(), CouncilAPI.certificate(.latest))
        let (watch, council) = (CouncilAPI.status(), CouncilAPI.members(nil))
        let (ranger, rounds) = (RangerAPI.status(), CouncilAPI.roundSummary(nil))
        let records: RPCRequest<[HeightRecord]> = CouncilAPI.heightRecords(nil)
        let results: BatchResults = try await client.mixedBatch([
            head.raw, peers.raw, certificate.raw, isRanger ? ranger.raw : rounds.raw, watch.raw, council.raw,
            records.raw,
        ])
        status.head = try results.valueUnlessRefused(of: head).flatMap(\.self)
        status.peers = try results.valueUnlessRefused(of: peers)
        status.certificate = try results.valueUnlessRefused(of: certificate)??.certificate
        status.watch = try results.valueUnlessRefused(of: watch)
        status.council = try results.valueUnlessRefused(of: council).flatMap(\.self)
        status.records = try results.valueUnlessRefused(of: records)
        if isRanger {
            status.ranger = try results.valueUnlessRefused(of: ranger)
        } else {
            status.rounds = try results.valueUnlessRefused(of: rounds).flatMap(\.self)
        }
    }
}
