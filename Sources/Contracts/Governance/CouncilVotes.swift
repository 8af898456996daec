package import ABI
package import Chain
import Crypto
package import EVM
package import NativeCalls
package import Primitives
import Validation

/// Where members of the council vote on who comes and who goes. More than half of them decide, from the next height on.
///
/// Members are named by the addresses of their nodes. Who votes for one is its voter: an ordinary account, that which is
/// paid for its blocks unless it has named another. On chains that were made so they vote on parameters as well.
package struct CouncilVotes: SystemContract {
    package static let name = "Council"
    package static let address = SystemAddress.council
    package static let events =
        [voted.declaration, joined.declaration, left.declaration, voterSet.declaration]
        + [votedToSet.declaration, parameterSet.declaration]

    let rules: ChainRules
    package var amendedEvents: [ABIEvent] { rules.hasServicePartners ? Self.partnerEvents : [] }

    package init(_ rules: ChainRules) { self.rules = rules }

    private static let voted = ContractEvent<Address, Address, Bool, Bool>(
        "Voted", .indexed("member"), .indexed("node"), .plain("joins"), .plain("agrees"))
    private static let joined = ContractEvent<Address, Address>(
        "Joined", .indexed("node"), .plain("rewardAddress"))
    private static let left = ContractEvent<Address>("Left", .indexed("node"))
    private static let voterSet = ContractEvent<Address, Address>("VoterSet", .indexed("node"), .plain("voter"))

    /// What the chain asks at the end of each block.
    static func succession(under rules: ChainRules) -> ChainSpec.Succession {
        let keepsHistory = rules.economy != nil
        return ChainSpec.Succession(question, outcome: outcome) { recovery, identity in
            keepsHistory ? newEra(recovery, identity, under: rules) : replacement(by: recovery.council)
        }
    }

    private static let question = CallMessage.bySystem(to: address, CouncilABI.succession.data())

    @Sendable
    private static func outcome(in answer: Bytes) -> ChainSpec.Succession.Outcome {
        guard let (council, gas) = try? CouncilABI.succession.decode(answer)
        else { return ChainSpec.Succession.Outcome() }
        return ChainSpec.Succession.Outcome(
            council: council.isEmpty ? nil : try? Council(rlp: council),
            gas: gas.isEmpty ? nil : try? GasTerms(rlp: gas))
    }

    private static func replacement(by council: Council) -> CallMessage {
        .bySystem(to: address, CouncilABI.replace.data(council.rlp))
    }

    package func functions<State: StateReader>() -> [SystemFunction<State>] {
        (rules.hasParameterVotes ? parameterFunctions() + motionFunctions() : [])
            + (rules.economy != nil ? recordFunctions() : []) + seatFunctions()
            + (rules.hasServicePartners ? partnerFunctions() : [])
    }

    private func seatFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(CouncilABI.count, body: count),
            SystemFunction(CouncilABI.member) {
                (call: inout SystemCall<State>, position: UInt64) throws(NativeFailure<State.Failure>) in
                try call.require(position < count(&call), "there is no member \(position)")
                let seat = try seat(position, &call)
                return (seat.node, seat.rewardAddress, seat.voter, seat.x, seat.y)
            },
            SystemFunction(CouncilABI.nodes) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in try seats(&call).map(\.node)
            },
            SystemFunction(CouncilABI.isMember) {
                (call: inout SystemCall<State>, node: Address) throws(NativeFailure<State.Failure>) in
                try seats(&call).contains { $0.node == node }
            },
            SystemFunction(CouncilABI.voteToAdd, body: voteToAdd),
            SystemFunction(CouncilABI.voteToRemove, body: voteToRemove),
            SystemFunction(CouncilABI.setVoter, body: setVoter),
            SystemFunction(CouncilABI.succession, body: succession),
            SystemFunction(CouncilABI.replace, body: replace),
        ]
    }
}

// MARK: Votes

extension CouncilVotes {
    private func voteToAdd<State: StateReader>(
        _ call: inout SystemCall<State>, x: Hash32, y: Hash32, rewardAddress: Address, agrees: Bool
    ) throws(NativeFailure<State.Failure>) {
        guard let key = try? NodePublicKey(checking: x.bytes + y.bytes) else {
            throw call.reverted("x and y are no public key on the curve P-256")
        }
        let seats = try seats(&call)
        try call.require(!seats.contains { $0.node == key.address }, "\(key.address) is a member already")
        try call.require(seats.count < Council.memberMax, "there are \(seats.count) members, which is the most")
        try call.require(rewardAddress != .zero, "the reward address is zero")
        if agrees { try requireStake(of: key.address, rewardAddress, &call) }
        guard
            try vote(
                on: .add(x: x, y: y, rewardAddress), agrees: agrees, among: seats, &call,
                noting: { (call, member) throws(NativeFailure<State.Failure>) in
                    try call.emit(Self.voted, member, key.address, true, agrees)
                })
        else { return }
        let position = UInt64(seats.count)
        try write(Seat(x: x, y: y, rewardAddress: rewardAddress, namedVoter: .zero), to: position, &call)
        try call.setStorage(CouncilSlots.count, to: UInt256(position + 1))
        try call.setStorage(CouncilSlots.change, to: 1)
        try call.emit(Self.joined, key.address, rewardAddress)
    }

    private func voteToRemove<State: StateReader>(
        _ call: inout SystemCall<State>, node: Address, agrees: Bool
    ) throws(NativeFailure<State.Failure>) {
        let seats = try seats(&call)
        guard let position = seats.firstIndex(where: { $0.node == node }) else {
            throw call.reverted("\(node) is no member")
        }
        try call.require(seats.count > 1, "\(node) is the last member")
        guard
            try vote(
                on: .remove(node), agrees: agrees, among: seats, &call,
                noting: { (call, member) throws(NativeFailure<State.Failure>) in
                    try call.emit(Self.voted, member, node, false, agrees)
                })
        else { return }
        try free(position, among: seats, &call)
    }

    /// Takes a seat away; the last member takes it over.
    func free<State: StateReader>(
        _ position: Int, among seats: [Seat], _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let last = seats.count - 1
        if position < last { try write(seats[last], to: UInt64(position), &call) }
        try clear(UInt64(last), &call)
        try call.setStorage(CouncilSlots.count, to: UInt256(UInt64(last)))
        try call.setStorage(CouncilSlots.change, to: 1)
        try call.emit(Self.left, seats[position].node)
    }

    /// Notes the votes of all members whom the caller votes for.
    ///
    /// - Parameters:
    ///   - note: Leaves a log of the vote of a member.
    /// - Returns: Whether more than half of the members agree now. Then their votes are forgotten.
    func vote<State: StateReader>(
        on motion: Motion, agrees: Bool, among seats: [Seat], _ call: inout SystemCall<State>,
        noting note: (inout SystemCall<State>, Address) throws(NativeFailure<State.Failure>) -> Void
    ) throws(NativeFailure<State.Failure>) -> Bool {
        let voter = call.caller
        let own = seats.filter { $0.voter == voter }
        try call.require(!own.isEmpty, "\(voter) votes for no member")
        // How often it was decided before: older votes count no more.
        let turn = try call.storage(motion.turnSlot)
        for seat in own {
            try call.setStorage(motion.slot(ofVoteBy: seat.node, turn: turn), to: agrees ? 1 : 0)
            try note(&call, seat.node)
        }
        let count = try agreeing(to: motion, turn: turn, among: seats, &call).count
        let isDecided = 2 * count > seats.count
        if rules.hasParameterVotes { try list(motion, isOpen: count > 0 && !isDecided, &call) }
        guard isDecided else { return false }
        try call.setStorage(motion.turnSlot, to: turn + 1)
        return true
    }

    /// The members that agree to `motion` now.
    func agreeing<State: StateReader>(
        to motion: Motion, turn: UInt256, among seats: [Seat], _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Address] {
        var nodes: [Address] = []
        for seat in seats where try !call.storage(motion.slot(ofVoteBy: seat.node, turn: turn)).isZero {
            nodes.append(seat.node)
        }
        return nodes
    }

    private func setVoter<State: StateReader>(
        _ call: inout SystemCall<State>, node: Address, to voter: Address
    ) throws(NativeFailure<State.Failure>) {
        let caller = call.caller
        let seats = try seats(&call)
        guard let position = seats.firstIndex(where: { $0.node == node && $0.voter == caller }) else {
            throw call.reverted("\(caller) does not vote for \(node)")
        }
        try call.setStorage(CouncilSlots.slot(.voter, ofMember: UInt64(position)), to: UInt256(voter))
        try call.emit(Self.voterSet, node, voter)
    }
}

// MARK: Seats

extension CouncilVotes {
    /// A member, as the contract keeps it.
    package struct Seat {
        package let x, y: Hash32
        package let rewardAddress: Address
        /// Zero where it is the reward address.
        let namedVoter: Address

        package var node: Address { Address(lastBytesOf: keccak256(x.bytes + y.bytes)) }
        var voter: Address { namedVoter == .zero ? rewardAddress : namedVoter }
    }

    private func count<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt64 {
        try call.storage(CouncilSlots.count).asUInt64 ?? 0
    }

    package func seats<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Seat] {
        var seats: [Seat] = []
        for position in try 0..<count(&call) { seats.append(try seat(position, &call)) }
        return seats
    }

    private func seat<State: StateReader>(
        _ position: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Seat {
        func word(_ field: CouncilSlots.Field) throws(NativeFailure<State.Failure>) -> Hash32 {
            try call.storage(CouncilSlots.slot(field, ofMember: position)).hash
        }
        return Seat(
            x: try word(.x), y: try word(.y), rewardAddress: Address(lastBytesOf: try word(.rewardAddress)),
            namedVoter: Address(lastBytesOf: try word(.voter)))
    }

    private func write<State: StateReader>(
        _ seat: Seat, to position: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let fields: [(CouncilSlots.Field, UInt256)] = [
            (.x, UInt256(seat.x)), (.y, UInt256(seat.y)), (.rewardAddress, UInt256(seat.rewardAddress)),
            (.voter, UInt256(seat.namedVoter)),
        ]
        for (field, value) in fields {
            try call.setStorage(CouncilSlots.slot(field, ofMember: position), to: value)
        }
    }

    /// The RLP of the council and of the gas of blocks if the next height may have others than this one, else nothing.
    private func succession<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (Bytes, Bytes) {
        try call.require(call.caller == SystemAddress.caller, "only the chain itself asks")
        let next = call.block.number &+ 1
        let change = try call.storage(CouncilSlots.change)
        guard !change.isZero, change <= UInt256(next) else { return ([], []) }
        guard rules.hasParameterVotes else {
            try call.setStorage(CouncilSlots.change, to: 0)
            return (try council(committeeSize: nil, &call).rlp, [])
        }
        try call.setStorage(CouncilSlots.change, to: try changeInHeaders(after: next, &call))
        let size = try word(of: .committeeSize, at: next, &call)?.asUInt64.map { Int($0) }
        let council = try council(committeeSize: size, &call)
        if rules.economy != nil { try remember(council, from: next, &call) }
        return (council.rlp, try gas(at: next, &call).rlp)
    }

    private func council<State: StateReader>(
        committeeSize: Int?, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Council {
        var members: [CouncilMember] = []
        for seat in try seats(&call) {
            guard let key = try? NodePublicKey(checking: seat.x.bytes + seat.y.bytes) else {
                throw call.reverted("\(seat.node) has no public key on the curve P-256")
            }
            members.append(CouncilMember(publicKey: key, rewardAddress: seat.rewardAddress))
        }
        guard let council = try? Council(members, committeeSize: committeeSize) else {
            throw call.reverted("these members make no council")
        }
        return council
    }

    /// A decision has put another council in place of the one that the votes have led to.
    func replace<State: StateReader>(
        _ call: inout SystemCall<State>, by encoded: Bytes
    ) throws(NativeFailure<State.Failure>) {
        try call.require(call.caller == SystemAddress.caller, "only the chain itself replaces the council")
        guard let council = try? Council(rlp: encoded) else { throw call.reverted("this is no council") }
        let old = try seats(&call)
        guard Set(old.map(\.node)) != Set(council.members.map(\.address)) else { return }
        for (position, member) in council.members.enumerated() {
            let voter = old.first { $0.node == member.address }?.namedVoter ?? .zero
            let seat = Seat(
                x: member.publicKey.x, y: member.publicKey.y, rewardAddress: member.rewardAddress, namedVoter: voter)
            try write(seat, to: UInt64(position), &call)
        }
        for position in council.members.count..<max(council.members.count, old.count) {
            try clear(UInt64(position), &call)
        }
        try call.setStorage(CouncilSlots.count, to: UInt256(UInt64(council.members.count)))
    }

    private func clear<State: StateReader>(
        _ position: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        for field in CouncilSlots.Field.allCases {
            try call.setStorage(CouncilSlots.slot(field, ofMember: position), to: 0)
        }
    }
}
