import ABI
package import Chain
package import Primitives

/// The rule that has determined a service's reward (economy.md).
package enum ServiceRewardBasis: String, CaseIterable, Sendable {
    /// A partner's share of what the other services have left.
    case partner
    /// Half of the fees that the users of an unapproved service have paid.
    case feeCap
    /// An unapproved service's share by users, if that is below the cap.
    case userShare
}

extension EpochPayments {
    /// The payments to `group`, with the reasons for those to services. Nil if an answer is malformed.
    ///
    /// - Parameter ask: Calls the Contributions contract after the last block of the epoch.
    package static func explained<Failure: Error>(
        _ group: Group, pot: UInt256, under rules: ChainRules, asking ask: (Bytes) throws(Failure) -> Bytes
    ) throws(Failure) -> [Payment]? {
        guard var payments = EpochPayments(answer: try ask(question(group)))?.payments else { return nil }
        guard group == .services else { return payments }
        for (index, payment) in payments.enumerated() {
            payments[index].basis = payment.amount == payment.other >> 1 ? .feeCap : .userShare
        }
        if rules.hasServicePartners {
            let answer: Bytes = try ask(ContributionsABI.rewardedServices.data())
            guard let (services, arePartners) = try? ContributionsABI.rewardedServices.decode(answer),
                services.count == payments.count, arePartners.count == payments.count
            else { return nil }
            for index in payments.indices {
                payments[index].service = services[index]
                if arePartners[index] { payments[index].basis = .partner }
            }
        }
        let allUsers: UInt256 = payments.reduce(0) { $0 + $1.main }
        let partnerUsers: UInt256 = payments.filter { $0.basis == .partner }.reduce(0) { $0 + $1.main }
        let rest: UInt256 = payments.filter { $0.basis != .partner }.reduce(pot) { $0 &- $1.amount }
        for (index, payment) in payments.enumerated() {
            payments[index].reason =
                switch payment.basis {
                case .partner where payment.main.isZero: "partner: no users in this epoch"
                case .partner: "partner: \(payment.main)/\(partnerUsers) of \(rest.formattedKLAY), by users"
                case .userShare: "not a partner: \(payment.main)/\(allUsers) of \(pot.formattedKLAY), by users"
                default: "not a partner: capped at half of its users' fees"
                }
        }
        return payments
    }
}
