import EVM
import NativeCalls
import Primitives

// Replies and verdicts. One rule decides all moves that no replay decides: a move is upheld once its window is over and all
// its replies have fallen, and then its parent falls.
extension Court {
    // MARK: By replay

    /// Needs no deposit: a segment that is right replays to its own end, and then nothing has happened.
    func refute<State: StateReader>(_ call: inout SystemCall<State>, _ id: UInt64, segment: UInt64, _ witness: Bytes)
        throws(NativeFailure<State.Failure>)
    {
        let stretch = try self.segment(segment, of: id, &call)
        let isRight = try holds(stretch, of: id, witness, &call)
        try call.require(!isRight, "segment \(segment) of claim \(id) is right")
        try fell(id, stretch, to: call.caller, &call)
    }

    func settle<State: StateReader>(_ call: inout SystemCall<State>, _ id: UInt64, _ witness: Bytes)
        throws(NativeFailure<State.Failure>)
    {
        let challenge = try open(id, isClaim: false, &call)
        if try holds(challenge, of: id, witness, &call) {
            try fell(id, challenge, to: call.caller, &call)
        } else {
            try uphold(id, challenge, &call)
        }
    }

    private func holds<State: StateReader>(
        _ stretch: CourtMove, of id: UInt64, _ witness: Bytes, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bool {
        let (post, _) = try replay(&call, stretch.program, from: stretch.states[0], steps: stretch.steps, witness)
        try call.emit(CourtABI.replayed, id, stretch.root, call.caller, stretch.first, stretch.steps)
        return post == stretch.states[1]
    }

    // MARK: By narrowing

    func challenge<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, segment: UInt64, statement: Hash32, parts: UInt64
    ) throws(NativeFailure<State.Failure>) -> UInt64 {
        var move = try self.segment(segment, of: id, &call)
        try call.require(move.statement(about: 0) == statement, "claim \(id) says something else there")
        try call.require(parts, in: CourtMove.partsAllowed, "parts")
        move.parts = parts
        return try reply(to: id, with: move, Self.challenged, &call)
    }

    func report<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, statement: Hash32, _ checkpoints: [Hash32]
    ) throws(NativeFailure<State.Failure>) -> UInt64 {
        var move = try open(id, isClaim: false, &call)
        try call.require(move.statement(about: 0) == statement, "challenge \(id) doubts something else")
        try call.require(move.steps > 1, "challenge \(id) is about one step, which is settled")
        let wanted = move.answerSegments - 1
        try call.require(checkpoints.count == wanted, "expected \(wanted) checkpoints, found \(checkpoints.count)")
        move.states.insert(contentsOf: checkpoints, at: 1)
        move.parts = 0
        return try reply(to: id, with: move, Self.reported, &call)
    }

    private func reply<State: StateReader>(
        to parent: UInt64, with draft: CourtMove, _ event: ReplyEvent, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt64 {
        let isInTime = try call.standing(ofMove: parent).takesReplies(at: call.moment)
        try call.require(isInTime, "the window of move \(parent) is over")
        try call.require(call.value == draft.deposit, "expected a deposit of \(draft.deposit) peb, found \(call.value)")
        var move = draft
        (move.parent, move.owner) = (parent, call.caller)
        let id = try call.enter(move)
        try call.emit(event, id, move.root, move.owner, parent, move.first, move.steps)
        return id
    }

    private func open<State: StateReader>(_ id: UInt64, isClaim: Bool, _ call: inout SystemCall<State>)
        throws(NativeFailure<State.Failure>) -> CourtMove
    {
        let (move, verdict) = (try call.move(id), try call.verdict(ofMove: id))
        try call.require(move.isClaim == isClaim, "move \(id) is no \(isClaim ? "claim" : "challenge")")
        try call.require(
            verdict == .open, verdict == .fallen ? "move \(id) has fallen" : "move \(id) has stood its time")
        return move
    }

    private func segment<State: StateReader>(_ index: UInt64, of id: UInt64, _ call: inout SystemCall<State>)
        throws(NativeFailure<State.Failure>) -> CourtMove
    {
        let claim = try open(id, isClaim: true, &call)
        try call.require(index, in: 0...UInt64(claim.segmentCount - 1), "for the segment")
        return claim.narrowed(to: Int(index))
    }

    // MARK: Verdicts

    /// Goes on upwards as far as that makes moves ripe: 40 times at most, since each round has halved the steps.
    func finalize<State: StateReader>(_ call: inout SystemCall<State>, _ id: UInt64) throws(NativeFailure<
        State.Failure
    >) {
        var (id, verdict) = (id, try call.verdict(ofMove: id))
        try call.require(verdict != .open, "the window of move \(id) is not over, or a reply to it is open")
        try call.require(verdict == .ripe, verdict == .unknown ? "there is no move \(id)" : "move \(id) is decided")
        while verdict == .ripe {
            id = try uphold(id, call.move(id), &call)
            verdict = try call.verdict(ofMove: id)
        }
    }

    /// - Returns: The move that has lost a reply by this; 0 where none has.
    @discardableResult
    private func uphold<State: StateReader>(_ id: UInt64, _ move: CourtMove, _ call: inout SystemCall<State>)
        throws(NativeFailure<State.Failure>) -> UInt64
    {
        try call.changeStanding(ofMove: id) { $0.verdict = .upheld }
        try call.transfer(move.deposit, to: move.owner)
        try call.emit(Self.decided, id, move.root, move.owner, true, move.deposit, 0)
        guard try call.verdict(ofMove: move.parent) == .open else { return 0 }
        let parent = try call.move(move.parent)
        try fell(move.parent, parent, to: move.owner, &call)
        return parent.parent
    }

    /// The winner gets only half: else it would be free to play against oneself.
    private func fell<State: StateReader>(
        _ id: UInt64, _ move: CourtMove, to winner: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.changeStanding(ofMove: id) { $0.verdict = .fallen }
        if move.parent != 0 { try call.changeStanding(ofMove: move.parent) { $0.replies &-= 1 } }
        let (prize, share) = (move.deposit >> 1, move.deposit >> 2)
        let burned = move.deposit - prize - share
        try call.transfer(prize, to: winner)
        try call.transfer(share, to: fund)
        try call.burn(burned)
        try call.emit(Self.decided, id, move.root, winner, false, prize, burned)
    }
}
