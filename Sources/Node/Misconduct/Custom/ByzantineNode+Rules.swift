import Chain
import Consensus
import Incidents
import Node
import Primitives

/// The message rules of one injection that name this node. They apply until the block after its height is sealed.
struct ActiveRules: Sendable {
    /// Further messages are dropped.
    static let heldMax: Int = 1_024

    let injection: Injection
    let committee: Committee
    let rules: [MessageRule]
    /// By the path of a rule.
    var matches: [String: Int]
    var held: [(message: Message, to: PeerNumber, untilRound: UInt64)] = []
    /// Whether the node has done the rest of its part.
    var isLastPart: Bool = false
}

extension ByzantineNode {
    mutating func activateRules(of injection: Injection, in committee: Committee) {
        let own: [MessageRule] = (injection.custom?.messages ?? []).filter {
            $0.nodes.contains { $0.selects(node.name, address, for: injection, in: committee) }
        }
        guard !own.isEmpty else { return }
        activeRules.append(
            ActiveRules(
                injection: injection, committee: committee, rules: own,
                matches: Dictionary(uniqueKeysWithValues: own.filter { !$0.isOptional }.map { ($0.path, 0) })))
    }

    func peers(among selectors: [NodePattern], for injection: Injection, in committee: Committee) -> [PeerNumber] {
        node.peers.filter { peer in
            selectors.contains { $0.selects(peer.hello?.name ?? "", peer.address, for: injection, in: committee) }
        }.map(\.number)
    }

    /// Applies the first rule that matches for each recipient, and returns the other recipients.
    mutating func applyRules(to message: Message, for numbers: [PeerNumber]) -> [PeerNumber] {
        var rest: [PeerNumber] = numbers
        for (index, active) in activeRules.enumerated()
        where message.heightTold == active.injection.height && message.isBy(address) {
            for rule in active.rules where rule.matches(message) {
                let chosen: [PeerNumber] =
                    rule.recipients.isEmpty
                    ? rest
                    : peers(among: rule.recipients, for: active.injection, in: active.committee).filter(rest.contains)
                guard !chosen.isEmpty else { continue }
                rest.removeAll(where: chosen.contains)
                activeRules[index].matches[rule.path, default: 0] += chosen.count
                switch rule.effect {
                case .drop: break
                case .hold(let round):
                    activeRules[index].held += chosen.prefix(ActiveRules.heldMax - activeRules[index].held.count).map {
                        (message, $0, round)
                    }
                case .repeat(let count): for _ in 0...count { perform(.send(message, to: chosen)) }
                case .alter(let fields, let isTwin, let keepsOriginal):
                    if keepsOriginal { perform(.send(message, to: chosen)) }
                    perform(.send(altered(message, by: fields, isTwin: isTwin), to: chosen))
                }
            }
        }
        return rest
    }

    private func altered(_ message: Message, by fields: FieldEdits, isTwin: Bool) -> Message {
        guard var vote = message.signedVote?.vote else { return message }
        var body: Block? =
            if case .proposal(let proposal) = message { proposal.block } else { node.consensus.body(of: vote.block) }
        if isTwin, let twin = body?.twin {
            (body, vote.block, vote.content) = (twin, twin.hash, vote.kind == .proposal ? twin.contentHash : nil)
        }
        var previous: Vote = vote
        (previous.height, previous.round) = (vote.height - 1, vote.round &- 1)
        previous.block = node.tail.height < vote.height ? node.tail.hash : node.tail.header.parentHash
        vote = vote.edited(by: fields, previous: previous)
        if vote.kind == .roundChange, vote.block == .zero { vote.preparedRound = nil }
        switch message {
        case .proposal(let proposal):
            return .proposal(
                Proposal(
                    vote: signed(vote), block: body ?? proposal.block, roundChanges: proposal.roundChanges,
                    prepares: proposal.prepares))
        case .roundChange(let change):
            return .roundChange(RoundChange(vote: signed(vote), prepared: vote.block == .zero ? nil : change.prepared))
        default: return .vote(signed(vote))
        }
    }

    /// Optional rules alone are harmless unless a forgery has matched. Only the forger knows that.
    private mutating func noteIfHarmless(_ active: ActiveRules) {
        guard active.injection.custom?.mayBeHarmless == true, let record = orders.record(of: active.injection),
            !record.isHarmless,
            record.culprits?.allSatisfy({ $0 == address }) == true,
            !active.rules.contains(where: { $0.isForgery && active.matches[$0.path] ?? 0 > 0 })
        else { return }
        orders.update(active.injection) { $0.isHarmless = true }
    }

    /// Releases the messages that are due, and reports the injections whose result is known.
    mutating func reviewRules() {
        for (index, active) in activeRules.enumerated() {
            let injection: Injection = active.injection
            let isSealed: Bool = node.tail.height >= injection.height
            let round: UInt64 = isSealed ? .max : node.consensus.round
            for entry in active.held where entry.untilRound <= round { perform(.send(entry.message, to: [entry.to])) }
            activeRules[index].held.removeAll { $0.untilRound <= round }
            orders.setMatches(active.matches, of: injection)
            if let unmatched = active.rules.first(where: { active.matches[$0.path] == 0 }) {
                if isSealed {
                    report(
                        injection, .missed("the rule \(unmatched.path) never matched at \(node.name)", .impossible))
                }
            } else if active.isLastPart, isSealed || !active.matches.isEmpty {
                if isSealed { noteIfHarmless(active) }
                report(injection, .applied, at: (injection.height, injection.round))
            }
        }
        activeRules.removeAll { [head = node.tail.header.number] in head > $0.injection.height }
    }
}
