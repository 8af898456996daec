public import Primitives

/// Why the next block cannot be sealed, or has not been. `explain`, `status` and health all take it from here.
public struct StallDiagnosis: Sendable {
    /// The members of the committee that cannot vote, or that the best connected one cannot reach, each with the reason.
    public let unavailable: [(node: String, reason: String)]
    /// The known members that can vote, in groups without a link between them. The largest comes first.
    public let sides: [[String]]
    /// Whether a quorum of members can each receive the votes of a quorum. Votes are not relayed between validators.
    public let canAgree: Bool
    /// The first round for which no quorum has asked, once a validator has timed out waiting for it.
    public let blockedRound: RoundAccount?
    public let disturbances: [String]
    private let committee: (members: [Address], quorum: Int)
    private let largestSide: Int
    private let latestFailure: RoundAccount?

    /// - Parameter views: With the records of `height`. A member without a view can vote if another node is connected to it.
    public init(at height: Height, of committee: (members: [Address], quorum: Int), _ views: [HeightView]) {
        let known: [Address: HeightView] = Dictionary(views.map { ($0.address, $0) }) { first, _ in first }
        let peers: [Address: Set<Address>] = known.compactMapValues { $0.peers.map(Set.init) }
        func obstacle(_ member: Address) -> String? {
            guard let view = known[member] else {
                return views.contains { $0.peers?.contains(member) == true } ? nil : "cut off"
            }
            return view.canVoteUnseen ? nil : view.absence ?? view.inability
        }
        func areLinked(_ one: Address, _ other: Address) -> Bool {
            let reports: [Bool] = [peers[one]?.contains(other), peers[other]?.contains(one)].compactMap(\.self)
            return one == other || reports.isEmpty || reports.contains(true)
        }
        let able: [Address] = committee.members.filter { obstacle($0) == nil }
        let groups: [[Address]] = Self.groups(of: able, areLinked)
        let reach: [[Address]] = able.map { one in able.filter { areLinked(one, $0) } }
        let connected: [Address] = zip(able, reach).filter { $1.count >= committee.quorum }.map(\.0)
        let core: [Address] = connected.isEmpty ? reach.max { $0.count < $1.count } ?? [] : connected
        (self.committee, canAgree, largestSide) = (
            committee, connected.count >= committee.quorum, groups.first?.count ?? 0
        )
        sides = groups.map { group in views.filter { group.contains($0.address) }.map(\.name) }.filter { !$0.isEmpty }
        unavailable = committee.members.filter { !core.contains($0) }.map {
            (views.name(of: $0), obstacle($0) ?? "cut off")
        }
        let rounds: [RoundAccount] = RoundAccount.all(at: height, of: committee, ReceivedVotes(views), views)
        blockedRound = rounds.dropFirst().dropLast().first { $0.isRecorded && $0.roundChanges.count < committee.quorum }
        latestFailure = rounds.last { $0.hasFailed && $0.hasBegun }
        disturbances = views.disturbances
    }

    private static func groups(of members: [Address], _ areLinked: (Address, Address) -> Bool) -> [[Address]] {
        var (groups, rest): ([[Address]], [Address]) = ([], members)
        while !rest.isEmpty {
            var (group, next): ([Address], Int) = ([rest.removeFirst()], 0)
            while next < group.count {
                group += rest.filter { [one = group[next]] in areLinked(one, $0) }
                rest.removeAll(where: group.contains)
                next += 1
            }
            groups.append(group)
        }
        return groups.sorted { $0.count > $1.count }
    }

    /// Whether missing links keep the members that can vote from agreeing.
    public var isPartitioned: Bool { !canAgree && (sides.count > 1 || largestSide >= committee.quorum) }

    /// A clause in lower case. Nil if nothing has gone wrong yet.
    public var reason: String? {
        guard canAgree else { return lackOfQuorum }
        if let round = blockedRound {
            return "round \(round.number) needs \(committee.quorum.counted("round change")), and none came from "
                + round.missingRoundChanges.enumeration
        }
        return latestFailure.map { round in
            let cause: String =
                round.rejections.first.map { "\($0.nodes.enumeration) rejected the proposal: \($0.reason)" }
                ?? (round.silent.isEmpty
                    ? "its votes did not reach a quorum in time" : "nothing came from \(round.silent.enumeration)")
            return "round \(round.number) failed, because \(cause)"
        }
    }

    private var lackOfQuorum: String {
        let (quorum, count): (Int, Int) = (committee.quorum, committee.members.count)
        let all: String = quorum == 1 ? "the vote of the only validator" : "the votes of all \(quorum) validators"
        let need: String = "a block needs \(quorum == count ? all : "\(quorum) of \(count.counted("vote"))")"
        guard isPartitioned else { return "\(need), and \(largestSide == 0 ? "none" : "only \(largestSide)") can vote" }
        return sides.count > 1
            ? "\(need), and the validators that can vote are partitioned: \(sides.map(\.enumeration).joined(separator: " | "))"
            : "\(need), and too few validators have direct links to that many"
    }

    /// A sentence, or nothing if there are none.
    public var disturbanceLines: [String] {
        disturbances.isEmpty ? [] : ["Active now: \(disturbances.joined(separator: "; "))."]
    }
}
