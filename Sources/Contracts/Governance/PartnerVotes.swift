import ABI
import Chain
package import EVM
package import NativeCalls
package import Primitives

/// The service partners, in the storage of the Council contract. The list is separate from that of the registered
/// services, so that filling the latter cannot keep a partner out.
package enum PartnerList {
    /// Each is read and paid in the last block of every epoch.
    package static let countMax: Int = 64

    /// Far above the slots of the open motions.
    fileprivate static let countSlot: UInt256 = UInt256(1) << 80
    fileprivate static func serviceSlot(_ index: Int) -> UInt256 { countSlot + UInt256(UInt64(1 + 2 * index)) }
    fileprivate static func payeeSlot(_ index: Int) -> UInt256 { serviceSlot(index) + 1 }

    package static func services<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Address] {
        let count: UInt64 = try call.storage(countSlot, of: SystemAddress.council).truncatedToUInt64
        var services: [Address] = []
        for index in 0..<min(Int(clamping: count), countMax) {
            services.append(Address(truncating: try call.storage(serviceSlot(index), of: SystemAddress.council)))
        }
        return services
    }

    /// Each partner with the payee that the council has named, or else that of its registration.
    package static func entries<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [(service: Address, payee: Address)] {
        var entries: [(service: Address, payee: Address)] = []
        for (index, service) in try services(&call).enumerated() {
            let named = Address(truncating: try call.storage(payeeSlot(index), of: SystemAddress.council))
            entries.append((service, try payee(of: service, named: named, &call)))
        }
        return entries
    }

    fileprivate static func payee<State: StateReader>(
        of service: Address, named: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Address {
        guard named == .zero else { return named }
        return Address(truncating: try call.storage(ServiceSlots.payee(of: service), of: SystemAddress.contributions))
    }
}

// What the `servicePartners` amendment adds to the Council contract.
extension CouncilVotes {
    private static let votedOnPartner: ContractEvent<Address, Address, Address, Bool, Bool> = .init(
        "VotedOnPartner", .indexed("member"), .indexed("service"), .plain("payee"), .plain("adds"), .plain("agrees"))

    static let partnerEvents: [ABIEvent] = [
        votedOnPartner.declaration, CouncilABI.partnerAdded.declaration, CouncilABI.partnerRemoved.declaration,
    ]

    func partnerFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(CouncilABI.voteToAddPartner) {
                (call: inout SystemCall<State>, service: Address, payee: Address, agrees: Bool)
                    throws(NativeFailure<State.Failure>) in
                try voteOnPartner(.add(service, payee: payee), agrees: agrees, &call)
            },
            SystemFunction(CouncilABI.voteToRemovePartner) {
                (call: inout SystemCall<State>, service: Address, agrees: Bool) throws(NativeFailure<State.Failure>) in
                try voteOnPartner(.remove(service), agrees: agrees, &call)
            },
            SystemFunction(CouncilABI.partners) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                let entries = try PartnerList.entries(&call)
                return (entries.map(\.service), entries.map(\.payee))
            },
        ]
    }

    private func voteOnPartner<State: StateReader>(
        _ change: PartnerChange, agrees: Bool, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let isDecided: Bool = try vote(on: .partner(change), agrees: agrees, among: try seats(&call), &call) {
            (call, member) throws(NativeFailure<State.Failure>) in
            try call.emit(Self.votedOnPartner, member, change.service, change.payee, change.kind == .add, agrees)
        }
        // A vote can be withdrawn even if the change is no longer possible.
        guard agrees || isDecided else { return }
        let partners: [Address] = try PartnerList.services(&call)
        switch change {
        case .add(let service, let named):
            try call.require(!partners.contains(service), "\(service) is already a partner")
            try call.require(try call.hasCode(service), "\(service) is not a contract")
            try call.require(
                partners.count < PartnerList.countMax,
                "the limit of \(PartnerList.countMax) partners is reached; remove one first")
            let payee: Address = try PartnerList.payee(of: service, named: named, &call)
            try call.require(
                payee != .zero, "\(service) is not a registered service; register it, or name a payee (CONTRACT/PAYEE)")
            guard isDecided else { return }
            try call.setStorage(PartnerList.serviceSlot(partners.count), to: UInt256(service))
            try call.setStorage(PartnerList.payeeSlot(partners.count), to: UInt256(named))
            try call.setStorage(PartnerList.countSlot, to: UInt256(UInt64(partners.count + 1)))
            try startMeasuring(service, &call)
            try call.emit(CouncilABI.partnerAdded, service, payee)
        case .remove(let service):
            guard let index = partners.firstIndex(of: service) else {
                throw call.reverted("\(service) is not a partner")
            }
            guard isDecided else { return }
            // The last entry moves into the gap.
            let last: Int = partners.count - 1
            for slot in [PartnerList.serviceSlot, PartnerList.payeeSlot] {
                try call.setStorage(slot(index), to: try call.storage(slot(last)))
                try call.setStorage(slot(last), to: 0)
            }
            try call.setStorage(PartnerList.countSlot, to: UInt256(UInt64(last)))
            try call.emit(CouncilABI.partnerRemoved, service)
        }
    }

    /// The chain counts the transactions to every contract that has a place in the Contributions contract.
    private func startMeasuring<State: StateReader>(
        _ service: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let slot: UInt256 = ServiceSlots.place(of: service)
        guard try call.storage(slot, of: SystemAddress.contributions).isZero else { return }
        try call.charge(SystemGas.storeNew)
        try call.amend { (journal) throws(State.Failure) in
            try journal.setStorage(SystemAddress.contributions, slot, to: ServiceSlots.unlistedPlace)
        }
    }
}
