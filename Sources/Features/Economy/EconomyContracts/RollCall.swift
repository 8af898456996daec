import ABI
import Chain
import Crypto
import EVM
import Governance
import NativeCalls
import Primitives
import Validation

// Who runs a member is paid for the seals of it that the chain has seen. A block does not carry its own seals, so some
// heights of each epoch are called up once it is over, and anybody shows the certificates.
extension Contributions {
    /// Heights that are called up of each epoch.
    static let rollCallsMax: UInt64 = 8

    func rollCallFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(ContributionsABI.calledUp, body: calledUp),
            SystemFunction(ContributionsABI.answered) {
                (call: inout SystemCall<State>, place: UInt64) throws(NativeFailure<State.Failure>) in
                let word = try call.storage(Self.answerSlot(place))
                let epoch = economy.epoch(of: call.block.number)
                return (word >> 128).asUInt64 == epoch ? word & Self.membersMask : 0
            },
            SystemFunction(ContributionsABI.answerRollCall, body: answer),
        ]
    }

    private static var membersMask: UInt256 { UInt256(1) << 128 - 1 }
    /// Which members of the committee have answered, one bit each, and above them the epoch in which they did.
    private static func answerSlot(_ place: UInt64) -> UInt256 { UInt256(32 + place) }

    /// The heights of the epoch before this one whose certificates count. They follow from a hash that nobody knew then.
    private func calledUp<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (UInt64, [Height]) {
        let current = economy.epoch(of: call.block.number)
        try call.require(current > 0, "the first epoch is not over")
        let first = economy.lastHeight(of: current - 1) + 1
        try call.require(call.block.number > first, "who is called up is known in the block after \(first)")
        let hash = try call.blockHash(first)
        // One in each part of the epoch, so that none is called twice.
        let (start, count) = (first - economy.epochLength, min(Self.rollCallsMax, economy.epochLength))
        let part = economy.epochLength / count
        let heights = (0..<count).map { place -> Height in
            let draw = UInt256(keccak256(hash.bytes + UInt256(place).bigEndianBytes))
            return start + place * part + ((draw % UInt256(part)).asUInt64 ?? 0)
        }
        return (current - 1, heights)
    }

    private func answer<State: StateReader>(
        _ call: inout SystemCall<State>, at place: UInt64, with encoded: Bytes, council: Bytes
    ) throws(NativeFailure<State.Failure>) {
        let heights = try calledUp(&call).1
        try call.require(place < UInt64(heights.count), "\(heights.count) heights are called up")
        let height = heights[Int(place)]
        try call.charge(SystemGas.hashing(encoded.count))
        guard let sealed = try? CertifiedHeader(rlp: encoded), sealed.header.number == height,
            sealed.header.hash == (try call.blockHash(height))
        else { throw call.reverted("this is not the sealed header of block \(height)") }
        guard let (judged, era) = try call.council(council, at: height) else {
            throw call.reverted("this is not the council of height \(height)")
        }
        let committee = judged.committee(
            at: height, parent: sealed.header.parentHash, sizeMax: rules.committeeSizeMax)
        try call.charge(Gas(sealed.certificate.seals.count) * SystemGas.nodeSignature)
        let identity = try identity(ofEra: era, &call)
        do throws(CertificateError) {
            try sealed.verifySeals(committee: committee, chain: identity, scheme: rangers.scheme)
        } catch {
            throw call.reverted("the seals do not hold: \(error)")
        }
        try note(sealed, by: committee, at: place, &call)
    }

    private func identity<State: StateReader>(
        ofEra era: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> ChainIdentity {
        let identity = genesis.identity
        guard era > 0 else { return identity }
        let hash = try call.storage(CouncilTerms.identitySlot(ofEra: era), of: SystemAddress.council).hash
        return ChainIdentity(chainID: identity.chainID, genesis: hash)
    }

    private func note<State: StateReader>(
        _ sealed: CertifiedHeader, by committee: Committee, at place: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let epoch = economy.epoch(of: call.block.number)
        let word = try call.storage(Self.answerSlot(place))
        let before = (word >> 128).asUInt64 == epoch ? word & Self.membersMask : 0
        let list = PointList(.operators)
        if before.isZero { try list.add(.other, to: sealed.header.beneficiary, in: epoch, &call) }
        var now = before
        for seal in sealed.certificate.seals {
            guard let index = committee.index(of: seal.validator) else { continue }
            let bit = UInt256(1) << index
            guard (now & bit).isZero else { continue }
            now = now | bit
            try list.add(.main, to: committee.members[index].rewardAddress, in: epoch, &call)
        }
        try call.require(now != before, "all who sealed block \(sealed.header.number) were called already")
        try call.setStorage(Self.answerSlot(place), to: UInt256(epoch) << 128 | now)
    }
}
