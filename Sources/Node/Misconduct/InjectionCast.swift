public import Chain
import FaultCatalog
public import Primitives

/// Who plays what in an injection: a pure function of the order and of the committee of its height.
public struct InjectionCast: Sendable, Hashable {
    /// Those who depart from the protocol, the first of them first.
    ///
    /// By default as few as the fault needs: the proposer, and those that follow in rotation.
    public let liars: [Address]
    /// Honest validators, in rotation behind the liars; in a fork those who are shown the first block.
    public let firstHalf: [Address]
    /// In a fork the honest validators who are shown the second block; else empty.
    public let secondHalf: [Address]
    /// Proposers of the rounds before the fault's, who keep silent to bring its round about. Not in `liars`: nothing
    /// that they do can be proven against anybody.
    public let silent: [Address]
    /// How many colluders the fault needs. Nil for a level without colluders.
    public let needed: Int?

    /// Whether the colluders are too few. They try anyway, and vote honestly from the next round on.
    public var isTooFew: Bool { liars.count < needed ?? 0 }

    /// nil where nobody can play it: the fault is a ranger's, or the committee is too small.
    public init?(_ injection: Injection, in committee: Committee) {
        let (fault, height, round) = (injection.fault, injection.height, injection.round)
        let start: UInt64
        switch fault.row.author {
        case .ranger: return nil
        case .proposer, .liars: start = round
        // Who has the block first: rangers look at no seals of a block that they have.
        case .validator where fault == .tooFewSeals: start = round
        case .validator: start = round + 1
        }
        let turns = (0..<UInt64(committee.count)).map { committee.proposer(height: height, round: start + $0).address }
            .filter { !injection.absent.contains($0) }
        let isForeign = injection.actor.map { !turns.contains($0) } ?? false
        guard !isForeign, let first = injection.actor ?? turns.first else { return nil }
        // Where the one who is named is not the one whose turn it is, the others still follow in rotation.
        let chosen: [Address] = turns.filter { member in
            member != first
                && (injection.colluders?.members.contains(member) == true
                    || injection.custom?.signers.contains { $0.selects("", member, for: injection, in: committee) }
                        == true)
        }
        let order = [first] + chosen + turns.filter { $0 != first && !chosen.contains($0) }
        guard injection.colluders?.members.allSatisfy(turns.contains) != false,
            let least = Self.liarCount(injection, in: committee, present: turns.count),
            case let count = injection.colluders?.count
                ?? (injection.level == .sealed ? max(least, chosen.count + 1) : least),
            count <= turns.count
        else { return nil }
        (liars, needed) = (Array(order.prefix(count)), injection.level.takesColluders ? least : nil)
        let honest = Array(order.dropFirst(count))
        // Too few colluders show the first block to the larger half, so that the chain continues with that one.
        let half = injection.level == .fork ? (honest.count + (count < least ? 1 : 0)) / 2 : honest.count
        firstHalf = Array(honest.prefix(half))
        secondHalf = Array(honest.dropFirst(half))
        silent =
            fault.needsItsRound
            ? (0..<round).map { committee.proposer(height: height, round: $0).address } : []
    }

    /// nil where no number of them will do.
    private static func liarCount(_ injection: Injection, in committee: Committee, present: Int) -> Int? {
        switch injection.level {
        case .sealed, .availability: return committee.quorum
        // Message rules name their nodes.
        case .conduct where injection.fault == .custom: return 0
        case .proposal, .gossip, .conduct: return 1
        case .network, .process, .client: return nil
        case .fork:
            // Each half must make up a quorum together with the colluders. By default, those are fewer than one.
            let end: Int = committee.quorum + (injection.colluders == nil ? 0 : 1)
            return (committee.faultTolerance + 1..<max(end, committee.faultTolerance + 1)).first {
                $0 + (present - $0) / 2 >= committee.quorum
            }
        }
    }
}
