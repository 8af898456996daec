public import FaultCatalog
public import LinkModel
public import Primitives

/// Something done to a network on purpose.
public enum Disruption: Sendable, Hashable {
    /// Nothing: for watching the network as it is.
    case nothing
    /// A fault inside nodes, by its name for `testnet_inject`.
    case inject(fault: String, level: FaultLevel, by: Culprit)
    /// Sets a node's clock ahead, or behind if the duration is negative.
    case skew(String, by: Duration)
    /// Cancels the injections that have not begun, and corrects all clocks.
    case cancel

    /// Ends processes at once, as a crash would.
    case kill([String])
    case start([String])
    /// Freezes processes: alive, connected and silent.
    case pause([String])
    case resume([String])
    /// Asks processes to stop, and starts them again.
    case restart([String])

    /// Cuts all links between two of these sides. A node in none of them keeps its links to all.
    /// The colluders run on both sides: see `Partition`.
    case partition([[String]], colluders: [String] = [])
    /// Every frame over these links comes this much later, in both directions together with as much as `jitter` more.
    case delay(LinkChoice, by: Duration, jitter: Duration)
    /// Every frame over these links is lost with this probability, in percent.
    case lose(LinkChoice, percent: UInt64)
    /// All links as they were.
    case heal

    /// Cuts the last record of a stopped node's vote log in its middle, as a torn write would.
    case tearVoteLog(String)
    /// Starts a second process with the node's key.
    case twin(of: String)
    /// So many clients with throwaway keys connect to the node and send bytes that are no message.
    case garbageFrames(to: String, connections: Int)
    /// So many clients connect to the node and announce a frame of so many bytes.
    case oversizeFrame(to: String, bytes: UInt32, connections: Int)
    /// So many connections ask as fast as they can for so long.
    case flood(String, connections: Int, lasting: Duration)
    /// One request body of so many bytes, one batch of so many calls, one document nested so deep.
    case hugeRequest(to: String, bytes: Int, calls: Int, depth: Int)

    /// Rolls back to the last good block after a fault, as `firetower recover` does.
    case recover(keepsValidators: Bool, prefer: String? = nil)
    /// Rolls back to this block and discards the later transactions, as `firetower rewind` and `evm_revert` do.
    /// Nil for the block of the latest snapshot.
    case rewind(to: Height?)
    /// Remembers the latest block, as `evm_snapshot` does.
    case snapshot
    /// Sends a transaction from a development account and waits until it has succeeded. No recipient creates a contract.
    case send(to: Address?, value: UInt256, data: Bytes, from: Int? = nil, node: String? = nil)
    /// Has the council vote, and waits until the result is in force.
    case vote(CouncilMotion)
    case feature(FeatureTerm)

    /// Who commits a fault.
    public enum Culprit: Sendable, Hashable {
        /// Whoever proposes in the fault's round. At level S a quorum looks away with it: the committee's first
        /// members from the proposer on.
        case proposer
        /// Whoever proposes in the round after the fault's.
        case nextProposer
        case node(String)
    }

    /// Its name in scenario files.
    public enum Kind: String, Sendable, Hashable, CaseIterable {
        case nothing
        case inject
        case skew
        case cancel
        case kill
        case start
        case pause
        case resume
        case restart
        case partition
        case delay
        case lose
        case heal
        case tearVoteLog = "tear-vote-log"
        case twin
        case garbageFrames = "garbage-frames"
        case oversizeFrame = "oversize-frame"
        case flood
        case hugeRequest = "huge-request"
        case recover
        case rewind
        case snapshot
        case send
        case add
        case remove
        case vote
    }

    /// Nil for an action of a feature.
    public var kind: Kind? {
        switch self {
        case .nothing: .nothing
        case .inject: .inject
        case .skew: .skew
        case .cancel: .cancel
        case .kill: .kill
        case .start: .start
        case .pause: .pause
        case .resume: .resume
        case .restart: .restart
        case .partition: .partition
        case .delay: .delay
        case .lose: .lose
        case .heal: .heal
        case .tearVoteLog: .tearVoteLog
        case .twin: .twin
        case .garbageFrames: .garbageFrames
        case .oversizeFrame: .oversizeFrame
        case .flood: .flood
        case .hugeRequest: .hugeRequest
        case .recover: .recover
        case .rewind: .rewind
        case .snapshot: .snapshot
        case .send: .send
        case .vote(.addNew), .vote(.add): .add
        case .vote(.remove): .remove
        case .vote(.set): .vote
        case .feature: nil
        }
    }

    /// The validators that a partition runs on both sides.
    public var colluders: [String] { if case .partition(_, let colluders) = self { colluders } else { [] } }
    public var motion: CouncilMotion? { if case .vote(let motion) = self { motion } else { nil } }
    public var newcomer: String? { if case .addNew(let name) = motion { name } else { nil } }

    /// Whether nodes stop responding, or forget the faults that they have committed.
    public var interruptsNodes: Bool { [.kill, .pause, .restart].contains(kind) || rollsBack }

    var rollsBack: Bool { kind == .recover || kind == .rewind }

    /// Every node that the disruption names.
    public var names: [String] {
        switch self {
        case .nothing, .heal, .cancel, .inject(_, _, by: .proposer), .inject(_, _, by: .nextProposer),
            .delay(.all, _, _), .lose(.all, _), .rewind, .snapshot, .feature:
            []
        case .recover(_, let name), .send(_, _, _, _, let name): name.map { [$0] } ?? []
        case .inject(_, _, by: .node(let name)), .skew(let name, _), .tearVoteLog(let name), .twin(of: let name),
            .garbageFrames(to: let name, _), .oversizeFrame(to: let name, _, _), .flood(let name, _, _),
            .hugeRequest(to: let name, _, _, _), .delay(.of(let name), _, _), .lose(.of(let name), _):
            [name]
        case .kill(let names), .start(let names), .pause(let names), .resume(let names), .restart(let names): names
        case .partition(let sides, let colluders): sides.flatMap(\.self) + colluders
        case .vote(let motion): motion.node.map { [$0] } ?? []
        case .delay(.between(let one, let other), _, _), .lose(.between(let one, let other), _): [one, other]
        }
    }

    /// Connections that one disruption may open.
    public static let connectionsMax = 512
    /// A request that a client of the lab may make, in bytes.
    public static let requestBytesMax = 256 << 20
}

extension Disruption: CustomStringConvertible {
    /// In a few words, for progress lines.
    public var description: String {
        switch self {
        case .nothing: "watch"
        case .inject(let fault, let level, _): "\(fault) (\(level.rawValue))"
        case .kill(let names): "kill \(names.joined(separator: ", "))"
        case .start(let names): "start \(names.joined(separator: ", "))"
        case .pause(let names): "pause \(names.joined(separator: ", "))"
        case .resume(let names): "resume \(names.joined(separator: ", "))"
        case .restart(let names): "restart \(names.joined(separator: ", "))"
        case .partition(let sides, let colluders):
            "partition " + sides.map { $0.joined(separator: ",") }.joined(separator: " / ")
                + (colluders.isEmpty ? "" : " with the colluders \(colluders.joined(separator: ", "))")
        case .delay(let links, let delay, let jitter):
            "delay \(links) by \(delay.lab)" + (jitter > .zero ? " and up to \(jitter.lab) more" : "")
        case .lose(let links, let percent): "drop \(percent)% of messages on \(links)"
        case .heal: "heal"
        case .skew(let node, let skew):
            "set the clock of \(node) \(skew < .zero ? "\((.zero - skew).lab) behind" : "\(skew.lab) ahead")"
        case .cancel: "cancel the injections"
        case .tearVoteLog(let node): "truncate the last record in the vote log of \(node)"
        case .twin(let node): "start a second process with the key of \(node)"
        case .garbageFrames(let node, let connections):
            "send garbage to \(node) over \(connections.counted("connection"))"
        case .oversizeFrame(let node, let bytes, _): "announce a frame of \(bytes.counted("byte")) to \(node)"
        case .flood(let node, let connections, let lasting):
            "flood \(node) over \(connections.counted("connection")) for \(lasting.lab)"
        case .hugeRequest(let node, let bytes, _, _): "send \(node) a request of \(bytes.counted("byte"))"
        case .recover(let keepsValidators, let preferred):
            "recover" + (preferred.map { " on the branch of \($0)" } ?? "")
                + (keepsValidators ? " and keep all validators" : "")
        case .rewind(let height): height.map { "rewind to block \($0)" } ?? "revert to the snapshot"
        case .snapshot: "take a snapshot"
        case .vote(let motion): motion.description
        case .feature(let term): term.summary
        case .send(let recipient, _, _, _, _): recipient.map { "send a transaction to \($0)" } ?? "create a contract"
        }
    }
}

extension Duration {
    /// "840 ms", "2.5 s".
    var lab: String {
        let count = milliseconds
        guard count >= 1_000 else { return "\(count) ms" }
        let tenths = count % 1_000 / 100
        return tenths == 0 ? "\(count / 1_000) s" : "\(count / 1_000).\(tenths) s"
    }
}
