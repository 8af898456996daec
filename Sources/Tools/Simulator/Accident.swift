public import Primitives

/// Something that goes wrong at a certain moment of the safety phase. A machine is known by its index.
public struct Accident: Sendable, Hashable {
    public enum Kind: Sendable, Hashable {
        /// One machine loses power for a while.
        case powerCut(machine: Int, lasting: Duration)
        /// All machines lose power, and come back one after the other within that time.
        case blackout(lasting: Duration)
        /// The connection between two machines breaks; whoever dials first restores it.
        case brokenLink(Int, Int)
        /// The machines of one side reach only each other.
        case partition(side: [Int], lasting: Duration)
        /// What one machine sends to another is lost, and neither of them notices.
        case oneWayLoss(from: Int, to: Int, lasting: Duration)
        /// One machine is switched off, and its disk is empty when it comes back.
        case lostData(machine: Int, lasting: Duration)
        /// As before, but only the vote log is gone.
        case lostVotes(machine: Int, lasting: Duration)
        /// An operator copies the disk of one machine, whether it runs or not.
        case backup(machine: Int)
        /// One machine is switched off, and its disk is restored from its last `backup`. Without one, nothing happens.
        case restoredDisk(machine: Int, lasting: Duration)
        /// The clock of one machine is set wrong by so many milliseconds.
        case clockSet(machine: Int, by: Int64)
        /// One machine stops after so many more of its actions, between two of them, and is off for a while.
        case crash(machine: Int, actions: Int, lasting: Duration)
        /// While one machine is off, a bit of its vote log changes.
        case damagedVotes(machine: Int, lasting: Duration)
        /// A block on the disk of one machine changes: whoever asks for it gets something else.
        case damagedBlock(machine: Int, height: Height)
        /// Somebody copies the folder of one machine and starts the copy: two validators with one key.
        case doubled(machine: Int)
        /// One machine tells its peers that the chain goes on from so many blocks below its head, as a stranger has decided.
        case usurped(machine: Int, blocks: Height)
        /// Whoever commands one machine decides that the chain goes on from so many blocks below its head.
        case rollback(machine: Int, blocks: Height)
    }

    public let time: Duration
    public let kind: Kind

    public init(_ kind: Kind, at time: Duration) {
        self.kind = kind
        self.time = time
    }
}

extension Accident: CustomStringConvertible {
    public var description: String {
        let when = "at \(time.milliseconds.grouped) ms"
        return switch kind {
        case .powerCut(let machine, let lasting):
            "machine \(machine) off for \(lasting.milliseconds.grouped) ms \(when)"
        case .blackout(let lasting): "all machines off for \(lasting.milliseconds.grouped) ms \(when)"
        case .brokenLink(let one, let other): "link \(one)-\(other) breaks \(when)"
        case .partition(let side, let lasting):
            "\(side.machineList) isolated for \(lasting.milliseconds.grouped) ms \(when)"
        case .oneWayLoss(let from, let to, let lasting):
            "machine \(from) cannot reach machine \(to) for \(lasting.milliseconds.grouped) ms \(when)"
        case .lostData(let machine, let lasting):
            "machine \(machine) loses its data, off for \(lasting.milliseconds.grouped) ms \(when)"
        case .lostVotes(let machine, let lasting):
            "machine \(machine) loses its vote log, off for \(lasting.milliseconds.grouped) ms \(when)"
        case .backup(let machine): "disk of machine \(machine) copied \(when)"
        case .restoredDisk(let machine, let lasting):
            "machine \(machine) off for \(lasting.milliseconds.grouped) ms \(when), restarts from the copy of its disk"
        case .crash(let machine, let actions, let lasting):
            "machine \(machine) off for \(lasting.milliseconds.grouped) ms, \(actions.counted("action")) after \(time.milliseconds.grouped) ms"
        case .damagedVotes(let machine, let lasting):
            "machine \(machine) off for \(lasting.milliseconds.grouped) ms \(when), restarts with a damaged vote log"
        case .damagedBlock(let machine, let height): "block \(height) of machine \(machine) damaged \(when)"
        case .usurped(let machine, let blocks):
            "machine \(machine) announces an unauthorized rollback of \(blocks.counted("block")) \(when)"
        case .doubled(let machine): "machine \(machine) copied and started twice \(when)"
        case .rollback(let machine, let blocks):
            "machine \(machine) rolls the chain back by \(blocks.counted("block")) \(when)"
        case .clockSet(let machine, let milliseconds):
            "clock of machine \(machine) off by \(milliseconds.grouped) ms \(when)"
        }
    }
}

extension Accident {
    /// The machine whose folder is copied, if that is what happens.
    var doubled: Int? { if case .doubled(let machine) = kind { machine } else { nil } }
}
