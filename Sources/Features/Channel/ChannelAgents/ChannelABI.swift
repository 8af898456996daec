package import ABI
import OffChain
package import Primitives

/// The functions and events of contracts/TokenNetwork.vy, SecretRegistry.vy and WrappedKLAY.vy that nodes use.
package enum ChannelABI {
    typealias Submission = (UInt256, Address, Address, Hash32, UInt256, Hash32, Bytes, Bytes)

    static let withdraw = ABIMethod<(UInt256, WithdrawInput), Void>.nonpayable("setTotalWithdraw2", "channel", "data")
    static let cooperativeSettle = ABIMethod<(UInt256, WithdrawInput, WithdrawInput), Void>.nonpayable(
        "cooperativeSettle", "channel", "data1", "data2")
    static let closeChannel = submitting("closeChannel")
    static let update = submitting("updateNonClosingBalanceProof")
    static let settleChannel = ABIMethod<
        (UInt256, Address, UInt256, UInt256, Hash32, Address, UInt256, UInt256, Hash32), Void
    >.nonpayable(
        "settleChannel", "channel", "participant1", "transferred1", "locked1", "locksroot1", "participant2",
        "transferred2", "locked2", "locksroot2")
    static let unlock = ABIMethod<(UInt256, Address, Address, Bytes), Void>.nonpayable(
        "unlock", "channel", "receiver", "sender", "locks")
    static let settleableAfter = ABIMethod<UInt256, UInt256>.view("settleable_after", "channel", returns: "deadline")
    static let participantInfo = ABIMethod<
        (UInt256, Address, Address), (UInt256, UInt256, Bool, Hash32, UInt256, Hash32, UInt256)
    >.view(
        "getChannelParticipantInfo", "channel", "participant", "partner",
        returns: "deposit", "withdrawn", "isCloser", "balanceHash", "nonce", "locksroot", "locked")

    static let opened = ContractEvent<UInt256, Address, Address>(
        "ChannelOpened", .indexed("channel"), .indexed("participant1"), .indexed("participant2"))
    package static let deposited = totalEvent("ChannelNewDeposit")
    static let withdrawn = totalEvent("ChannelWithdraw")
    static let closed = proofEvent("ChannelClosed")
    package static let updated = proofEvent("NonClosingBalanceProofUpdated")
    static let settled = ContractEvent<UInt256, Address, UInt256, Hash32, Address, UInt256, Hash32>(
        "ChannelSettled", .indexed("channel"), .plain("participant1"), .plain("amount1"), .plain("locksroot1"),
        .plain("participant2"), .plain("amount2"), .plain("locksroot2"))
    static let unlocked = ContractEvent<UInt256, Address, Address, Hash32, UInt256, UInt256>(
        "ChannelUnlocked", .indexed("channel"), .indexed("receiver"), .indexed("sender"), .plain("locksroot"),
        .plain("unlocked"), .plain("returned"))

    static let registerSecrets = ABIMethod<[Hash32], Bool>.nonpayable(
        "registerSecretBatch", "secrets", returns: "allNew")
    static let revealMoment = ABIMethod<Hash32, UInt256>.view("getSecretRevealMoment", "secrethash", returns: "moment")
    package static let revealed = ContractEvent<Hash32, Hash32>(
        "SecretRevealed", .indexed("secrethash"), .plain("secret"))

    static let fundChannel = ABIMethod<(Address, UInt256, Address, UInt256), Void>.payable(
        "fundChannel", "network", "channel", "partner", "total")
    static let unwrap = ABIMethod<UInt256, Void>.nonpayable("withdraw", "amount")
    package static let balanceOf = ABIMethod<Address, UInt256>.view("balanceOf", "owner", returns: "amount")
    package static let wrapped = ContractEvent<Address, UInt256>("Deposit", .indexed("owner"), .plain("value"))
    package static let unwrapped = ContractEvent<Address, UInt256>("Withdrawal", .indexed("owner"), .plain("value"))

    /// The arguments of `closeChannel` and `update`.
    static func submission(
        of proof: BalanceProof, signedBy signer: Address, for receiver: Address, in channel: ChannelID,
        countersignature: Bytes
    ) -> Submission {
        (
            channel.number, signer, receiver, proof.balance.hash, UInt256(proof.nonce), proof.additionalHash,
            proof.signature, countersignature
        )
    }

    private static func submitting(_ name: String) -> ABIMethod<Submission, Void> {
        .nonpayable(
            name, "channel", "signer", "receiver", "balanceHash", "nonce", "additionalHash", "signature",
            "countersignature")
    }

    private static func totalEvent(_ name: String) -> ContractEvent<UInt256, Address, UInt256> {
        ContractEvent(name, .indexed("channel"), .indexed("participant"), .plain("total"))
    }

    private static func proofEvent(_ name: String) -> ContractEvent<UInt256, Address, UInt256, Hash32> {
        ContractEvent(name, .indexed("channel"), .indexed("closer"), .indexed("nonce"), .plain("balanceHash"))
    }
}

/// The struct of that name in the contract.
struct WithdrawInput: ABICodable {
    private let participant: Address
    private let withdrawal: ChannelWithdrawal

    init(_ participant: Address, _ withdrawal: ChannelWithdrawal) {
        (self.participant, self.withdrawal) = (participant, withdrawal)
    }

    static var abiType: ABIType {
        .tuple([
            ABIParameter("participant", .address), ABIParameter("total", .uint256), ABIParameter("until", .uint256),
            ABIParameter("participantSignature", .bytes), ABIParameter("partnerSignature", .bytes),
        ])
    }

    var abiValue: ABIValue {
        .tuple([
            participant.abiValue, withdrawal.total.abiValue, withdrawal.expiration.packed.abiValue,
            withdrawal.participantSignature.abiValue, withdrawal.partnerSignature.abiValue,
        ])
    }

    init(abiValue: ABIValue) throws(ABIError) {
        guard case .tuple(let components) = abiValue else { preconditionFailure("it was decoded as its own type") }
        var values = DecodedValues(components)
        participant = try values.next()
        withdrawal = ChannelWithdrawal(
            total: try values.next(), expiration: ChainInstant(packed: try values.next()),
            participantSignature: try values.next(), partnerSignature: try values.next())
    }
}
