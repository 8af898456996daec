import ABI
import Chain
import Crypto
import EVM
import Governance
import NativeCalls
import Primitives
import Validation

// Services: contracts that people use, and whoever has built them.
extension Contributions {
    /// Services that can be registered. Each is looked at when an epoch ends.
    static let servicesMax: UInt64 = 256

    private static let countSlot: UInt256 = 2
    private static func serviceSlot(_ index: UInt64) -> UInt256 {
        UInt256(keccak256([22] + UInt256(index).bigEndianBytes))
    }

    func serviceFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(ContributionsABI.registerService) {
                (call: inout SystemCall<State>, service: Address, nonce: UInt64) throws(NativeFailure<State.Failure>) in
                let author = call.caller
                try call.require(
                    createAddress(sender: author, nonce: nonce) == service,
                    "\(author) has not deployed \(service) with its transaction \(nonce)")
                try register(service, paying: author, &call)
            },
            // For contracts that others have deployed, such as factories: they speak for themselves.
            SystemFunction(ContributionsABI.registerMyself) {
                (call: inout SystemCall<State>, payee: Address) throws(NativeFailure<State.Failure>) in
                try register(call.caller, paying: payee, &call)
            },
            SystemFunction(ContributionsABI.services, body: services),
            SystemFunction(ContributionsABI.service) {
                (call: inout SystemCall<State>, service: Address) throws(NativeFailure<State.Failure>) in
                let payee = Address(truncating: try call.storage(ServiceSlots.payee(of: service)))
                let (users, fees) = try tally(of: service, in: economy.epoch(of: call.block.number), &call)
                return (payee, users, fees)
            },
        ]
    }

    func partnerFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(ContributionsABI.rewardedServices) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                let found: [MeasuredService] = try measured(in: economy.epoch(of: call.block.number), &call)
                return (found.map(\.service), found.map(\.isPartner))
            }
        ]
    }

    private func register<State: StateReader>(
        _ service: Address, paying payee: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.require(payee != .zero, "the payee is zero")
        try call.require(try call.hasCode(service), "\(service) is no contract")
        let place: UInt256 = try call.storage(ServiceSlots.place(of: service))
        if place.isZero || rules.hasServicePartners && place == ServiceSlots.unlistedPlace {
            let index = try freePlace(&call)
            try call.setStorage(Self.serviceSlot(index), to: UInt256(service))
            try call.setStorage(ServiceSlots.place(of: service), to: UInt256(index + 1))
        }
        try call.setStorage(ServiceSlots.payee(of: service), to: UInt256(payee))
        try call.emit(ContributionsABI.serviceRegistered, service, payee)
    }

    /// A place for a new service: where all are taken, that of one which nobody has used in this epoch or the one before.
    private func freePlace<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt64 {
        let count = try call.storage(Self.countSlot).asUInt64 ?? 0
        guard count == Self.servicesMax else {
            try call.setStorage(Self.countSlot, to: UInt256(count + 1))
            return count
        }
        let current = economy.epoch(of: call.block.number)
        let partners: [Address] = rules.hasServicePartners ? try PartnerList.services(&call) : []
        for (index, service) in try services(&call).enumerated() where !partners.contains(service) {
            let word = try call.storage(ServiceSlots.users(of: service))
            guard word.isZero || ServiceSlots.epoch(in: word) + 1 < current else { continue }
            try call.setStorage(ServiceSlots.place(of: service), to: 0)
            return UInt64(index)
        }
        throw call.reverted("there are \(count) services, which is the most, and all of them are used")
    }

    private func tally<State: StateReader>(
        of service: Address, in epoch: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (users: UInt64, fees: UInt256) {
        let word = try call.storage(ServiceSlots.users(of: service))
        guard ServiceSlots.epoch(in: word) == epoch else { return (0, 0) }
        return (ServiceSlots.users(in: word), try call.storage(ServiceSlots.fees(of: service)))
    }

    private func services<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Address] {
        var services: [Address] = []
        for index in 0..<(try call.storage(Self.countSlot).asUInt64 ?? 0) {
            services.append(Address(truncating: try call.storage(Self.serviceSlot(index))))
        }
        return services
    }

    private struct MeasuredService {
        let service, payee: Address
        let users, fees: UInt256
        let isPartner: Bool
    }

    /// All partners, and then the other registered services that were used in `epoch`.
    private func measured<State: StateReader>(
        in epoch: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [MeasuredService] {
        var found: [MeasuredService] = []
        for (service, payee) in rules.hasServicePartners ? try PartnerList.entries(&call) : [] {
            let (users, fees) = try tally(of: service, in: epoch, &call)
            found.append(.init(service: service, payee: payee, users: UInt256(users), fees: fees, isPartner: true))
        }
        let partners: Set<Address> = Set(found.map(\.service))
        for service in try services(&call) where !partners.contains(service) {
            let (users, fees) = try tally(of: service, in: epoch, &call)
            guard users > 0 else { continue }
            let payee = Address(truncating: try call.storage(ServiceSlots.payee(of: service)))
            found.append(.init(service: service, payee: payee, users: UInt256(users), fees: fees, isPartner: false))
        }
        return found
    }

    /// A service that is not a partner gets its part by the number of its users, but never more than was burned of
    /// their fees, so that calling it gains nothing, with however many accounts. The partners share the rest by users.
    func servicePayments<State: StateReader>(
        for epoch: UInt64, from pot: UInt256, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Payment] {
        let found: [MeasuredService] = try measured(in: epoch, &call)
        let allUsers: UInt256 = found.reduce(0) { $0 + $1.users }
        let partnerUsers: UInt256 = found.filter(\.isPartner).reduce(0) { $0 + $1.users }
        let refunds: [UInt256] = found.map { $0.isPartner ? 0 : min(pot &* $0.users / allUsers, $0.fees >> 1) }
        let rest: UInt256 = refunds.reduce(pot, &-)
        return zip(found, refunds).map { entry, refund in
            let amount: UInt256 = entry.isPartner && !entry.users.isZero ? rest &* entry.users / partnerUsers : refund
            return Payment(account: entry.payee, main: entry.users, other: entry.fees, amount: amount)
        }
    }
}
