import ABI
import Chain
import Crypto
import EVM
import NativeCalls
import Primitives

/// What members of a council vote on.
enum Motion: Hashable {
    case add(x: Hash32, y: Hash32, Address)
    case remove(Address)
    /// From a height on; zero: from the one after the vote that decides.
    case set(ChainParameter, to: UInt256, from: Height)
    case partner(PartnerChange)

    /// What votes about it are kept under.
    var subject: Hash32 {
        switch self {
        case .add(let x, let y, let reward): keccak256([1] + x.bytes + y.bytes + reward.bytes)
        case .remove(let node): keccak256([0] + node.bytes)
        case .set, .partner: keccak256([2] + words.flatMap(\.bigEndianBytes))
        }
    }

    /// Where it stands how often it was decided.
    var turnSlot: UInt256 { UInt256(subject) }

    func slot(ofVoteBy node: Address, turn: UInt256) -> UInt256 {
        UInt256(keccak256(subject.bytes + turn.bigEndianBytes + node.bytes))
    }

    /// The same as callers know it.
    var decision: CouncilDecision? {
        switch self {
        case .add(let x, let y, let reward):
            (try? NodePublicKey(checking: x.bytes + y.bytes)).map { .add($0, rewardAddress: reward) }
        case .remove(let node): .remove(node)
        case .set(let parameter, let word, let height): .set(parameter, parameter.values(of: word), from: height)
        case .partner(let change): .partner(change)
        }
    }

    // MARK: The list of those that are open

    static let countSlot = UInt256(1) << 40
    static let wordCount = 4

    /// Where the word at `index` of the motion at `position` stands.
    static func slot(_ index: Int, ofMotion position: UInt64) -> UInt256 {
        countSlot + UInt256(1 + position * UInt64(wordCount) + UInt64(index))
    }

    /// Where it stands which one of the list it is, counted from 1.
    var placeSlot: UInt256 { UInt256(keccak256(subject.bytes)) }

    /// It, as the list keeps it.
    var words: [UInt256] {
        switch self {
        case .remove(let node): [0, UInt256(node), 0, 0]
        case .add(let x, let y, let reward): [1, UInt256(reward), UInt256(x), UInt256(y)]
        case .set(let parameter, let word, let height): [2, UInt256(parameter.rawValue), word, UInt256(height)]
        case .partner(.add(let service, let payee)): [3, UInt256(service), UInt256(payee), 0]
        case .partner(.remove(let service)): [4, UInt256(service), 0, 0]
        }
    }

    init?(words: [UInt256]) {
        let second = Address(lastBytesOf: words[1].hash)
        switch words[0] {
        case 0: self = .remove(second)
        case 1: self = .add(x: words[2].hash, y: words[3].hash, second)
        case 3: self = .partner(.add(second, payee: Address(truncating: words[2])))
        case 4: self = .partner(.remove(second))
        default:
            guard let parameter = words[1].asUInt64.flatMap(ChainParameter.init(rawValue:)),
                let height = words[3].asUInt64
            else { return nil }
            self = .set(parameter, to: words[2], from: height)
        }
    }
}

// Which motions are open, so that members need not ask one another.
extension CouncilVotes {
    func motionFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(CouncilABI.motionCount) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                try call.storage(Motion.countSlot).asUInt64 ?? 0
            },
            SystemFunction(CouncilABI.motion) {
                (call: inout SystemCall<State>, position: UInt64) throws(NativeFailure<State.Failure>) in
                guard let motion = try motion(at: position, &call) else {
                    throw call.reverted("there is no open motion \(position)")
                }
                let turn = try call.storage(motion.turnSlot)
                let nodes = try agreeing(to: motion, turn: turn, among: try seats(&call), &call)
                return (motion.decision?.vote(agrees: true) ?? [], nodes)
            },
        ]
    }

    private func motion<State: StateReader>(
        at position: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Motion? {
        guard try position < call.storage(Motion.countSlot).asUInt64 ?? 0 else { return nil }
        var words: [UInt256] = []
        for index in 0..<Motion.wordCount { words.append(try call.storage(Motion.slot(index, ofMotion: position))) }
        return Motion(words: words)
    }

    /// Puts `motion` into the list, or takes it out.
    func list<State: StateReader>(
        _ motion: Motion, isOpen: Bool, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let place = try call.storage(motion.placeSlot)
        guard isOpen == place.isZero else { return }
        let count = try call.storage(Motion.countSlot).asUInt64 ?? 0
        if isOpen {
            try write(motion.words, at: count, &call)
            try call.setStorage(motion.placeSlot, to: UInt256(count + 1))
            return try call.setStorage(Motion.countSlot, to: UInt256(count + 1))
        }
        let (position, last) = ((place.asUInt64 ?? 1) - 1, count - 1)
        // The last one takes the place that gets free.
        if position < last, let moved = try self.motion(at: last, &call) {
            try write(moved.words, at: position, &call)
            try call.setStorage(moved.placeSlot, to: place)
        }
        try write(Array(repeating: 0, count: Motion.wordCount), at: last, &call)
        try call.setStorage(motion.placeSlot, to: 0)
        try call.setStorage(Motion.countSlot, to: UInt256(last))
    }

    private func write<State: StateReader>(
        _ words: [UInt256], at position: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        for (index, word) in words.enumerated() {
            try call.setStorage(Motion.slot(index, ofMotion: position), to: word)
        }
    }
}
