import Chain
import ChainAccess
import CourtContracts
import Primitives

/// Decides when a fallback challenger acts: it leaves the first half of each challenge period to other challengers.
struct FallbackSchedule: Sendable {
    /// The block in which each undecided move was made.
    private var starts: [UInt64: (height: Height, timestamp: UInt64)] = [:]
    /// The moves that were open when a barrier came. A cheat code may be about to skip all of their remaining seconds.
    private var hurried: Set<UInt64> = []

    /// A low estimate for checking a claim and computing the reply, which takes several runs of the program.
    private static let stepsPerSecond: UInt64 = 20_000_000
    private static let slotsPerRequestMax = 100

    /// Reads when the new ones of `moves` were made, and forgets all other moves.
    mutating func read(_ moves: [UInt64], on chain: some ChainView, at height: Height) async throws(ChainError) {
        starts = moves.reduce(into: [:]) { [starts] kept, id in kept[id] = starts[id] }
        hurried.formIntersection(moves)
        let new = moves.filter { starts[$0] == nil }
        for first in stride(from: 0, to: new.count, by: Self.slotsPerRequestMax) {
            let ids = new[first...].prefix(Self.slotsPerRequestMax)
            let words = try await chain.storage(
                of: SystemAddress.court, ids.map(CourtStorage.slot(ofMove:)), at: .height(height))
            for (id, word) in zip(ids, words) { starts[id] = CourtStorage.start(ofMoveIn: word) }
        }
    }

    /// From now on, only the blocks of these moves count.
    mutating func hurry(_ moves: [UInt64]) { hurried.formUnion(moves) }

    /// Whether the check of a claim must start for its reply to be ready by the middle of the challenge period.
    ///
    /// - Parameter backlog: The steps of all claims that have not been checked yet, including this one.
    func isTimeToCheck(_ claim: DocketEntry, backlog: UInt64, at head: BlockSummary) -> Bool {
        age(of: claim, at: head) + backlog / Self.stepsPerSecond >= claim.move.window / 2
    }

    /// Whether other accounts have had their half of a challenge period to send this reply.
    func isTimeToSend(_ reply: CourtReply, to entry: DocketEntry, at head: BlockSummary) -> Bool {
        // A move can be finalized only after its own challenge period.
        let possibleFrom = if case .finalize = reply { entry.move.window } else { UInt64(0) }
        return age(of: entry, at: head) >= possibleFrom + entry.move.window / 2
    }

    /// A challenge period lasts a number of blocks and at least as many seconds, so the slower of the two counts.
    private func age(of entry: DocketEntry, at head: BlockSummary) -> UInt64 {
        guard let start = starts[entry.id], head.height >= start.height, head.timestamp >= start.timestamp else {
            return 0
        }
        let blocks: UInt64 = head.height - start.height
        return hurried.contains(entry.id) ? blocks : min(blocks, head.timestamp - start.timestamp)
    }
}
