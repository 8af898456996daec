import ABI
import Crypto
import EVM
import NativeCalls
import Primitives

/// Where the court keeps what: slot 0 counts the moves, the slot of a move's number says how it stands, and that of a
/// program's name has its machine. Moves, inputs and programs themselves are documents.
enum Docket {
    static let countSlot: UInt256 = 0

    static func name(ofMove id: UInt64) -> Hash32 { Hash32(0, 0, 0, id) }
    static func name(ofInput id: UInt64) -> Hash32 { Hash32(0, 0, 1, id) }
}

/// What changes about a move, in one word.
struct MoveStanding {
    /// Never `ripe`, which depends on the time.
    var verdict: MoveVerdict = .open
    /// Those that have not fallen.
    var replies: UInt64 = 0
    let since: Moment
    let window: UInt64

    var word: UInt256 { UInt256(window << 8 | UInt64(verdict.rawValue)) << 192 | since.word | UInt256(replies) }

    func takesReplies(at now: Moment) -> Bool { verdict == .open && !since.isOver(window, at: now) }

    func verdict(at now: Moment) -> MoveVerdict {
        verdict == .open && replies == 0 && !takesReplies(at: now) ? .ripe : verdict
    }
}

extension MoveStanding {
    init(word: UInt256) {
        self.init(
            verdict: MoveVerdict(rawValue: word.hash[7]) ?? .unknown, replies: word.hash.word3,
            since: Moment(word: word), window: word.hash.word0 >> 8)
    }
}

extension SystemCall {
    mutating func moveCount() throws(Failure) -> UInt64 { try storage(Docket.countSlot).hash.word3 }

    mutating func standing(ofMove id: UInt64) throws(Failure) -> MoveStanding {
        MoveStanding(word: try storage(UInt256(id)))
    }

    mutating func verdict(ofMove id: UInt64) throws(Failure) -> MoveVerdict {
        try standing(ofMove: id).verdict(at: moment)
    }

    mutating func changeStanding(ofMove id: UInt64, _ change: (inout MoveStanding) -> Void) throws(Failure) {
        var standing = try standing(ofMove: id)
        change(&standing)
        try setStorage(UInt256(id), to: standing.word)
    }

    mutating func move(_ id: UInt64) throws(Failure) -> CourtMove {
        let bytes = try document(Docket.name(ofMove: id))
        try charge(SystemGas.words(bytes.count))
        guard let move = try? CourtMove(answer: bytes) else { throw reverted("there is no move \(id)") }
        return move
    }

    /// - Returns: Its number.
    mutating func enter(_ move: CourtMove) throws(Failure) -> UInt64 {
        let id = try moveCount() &+ 1
        try setStorage(Docket.countSlot, to: UInt256(id))
        try setStorage(UInt256(id), to: MoveStanding(since: moment, window: move.window).word)
        try keep(ABIValue.encode([move.abiValue]), as: Docket.name(ofMove: id))
        if move.parent != 0 { try changeStanding(ofMove: move.parent) { $0.replies &+= 1 } }
        return id
    }

    /// Nil where it was never deployed. Its slot is hashed once more, so that no name is that of a move.
    mutating func machine(of program: Hash32) throws(Failure) -> MachineKind? {
        MachineKind(rawValue: try storage(UInt256(keccak256(program))).hash[31])
    }

    mutating func enter(program code: Bytes, of kind: MachineKind, as name: Hash32) throws(Failure) {
        try setStorage(UInt256(keccak256(name)), to: UInt256(UInt64(kind.rawValue)))
        try keep(code, as: name)
    }
}
