import Primitives

/// Finds the cheapest route over the channels that are open on chain. Their balances are not known.
struct RouteFinder: Sendable {
    /// A hop, and the amount that it receives.
    struct Step: Hashable, Sendable {
        let hop: Address
        let amount: UInt256
    }

    private var neighbors: [Address: [Address]] = [:]

    init(_ channels: [ChannelID: ChannelFacts] = [:]) {
        for (_, channel) in channels.sorted(by: { $0.key < $1.key }) where channel.state == .open {
            neighbors[channel.first.account, default: []].append(channel.second.account)
            neighbors[channel.second.account, default: []].append(channel.first.account)
        }
    }

    /// It searches from the target, because a hub's fee depends on what it passes on.
    ///
    /// - Parameter fee: Nil for a node that does not forward.
    /// - Returns: The hubs and then the target.
    func route(
        from payer: Address, to target: Address, amount: UInt256, avoiding failures: [HopFailure],
        fee: (Address) -> ForwardingFee?
    ) -> [Step]? {
        func isUsable(_ sender: Address, _ receiver: Address) -> Bool {
            !failures.contains { failure in
                switch failure.reason.scope {
                case .node: failure.hop == receiver || failure.hop == sender
                case .outgoing: failure.hop == sender && failure.neighbor == receiver
                case .incoming: failure.hop == receiver && failure.neighbor == sender
                }
            }
        }
        var frontier: [[Step]] = [[Step(hop: target, amount: amount)]]
        var least: [Address: UInt256] = [target: amount]
        var best: [Step]?
        for _ in 0...ChannelLimits.hubsMax {
            var longer: [[Step]] = []
            for tail in frontier where tail[0].amount < best?[0].amount ?? .max {
                for sender in neighbors[tail[0].hop] ?? [] where isUsable(sender, tail[0].hop) {
                    if sender == payer {
                        best = tail
                    } else if let needed = fee(sender)?.needed(toForward: tail[0].amount),
                        needed < least[sender] ?? ChannelLimits.amountMax
                    {
                        least[sender] = needed
                        longer.append([Step(hop: sender, amount: needed)] + tail)
                    }
                }
            }
            frontier = longer
        }
        return best
    }
}
