public import ABI
public import Primitives

/// The functions of the Mailbox contract at `SystemAddress.mailbox`.
public enum MailboxABI {
    public static let send = ABIMethod<(UInt64, Address, UInt64, Bytes), UInt64>.payable(
        "send", "chain", "to", "gas", "data", returns: "number")
    public static let deliver = ABIMethod<(UInt64, UInt64, Bytes, Bytes, [Bytes], [Bytes]), Void>.nonpayable(
        "deliver", "chain", "first", "header", "council", "witness", "letters")
    public static let follow = ABIMethod<(Bytes, Bytes, Bytes), Void>.nonpayable(
        "follow", "header", "extension", "council")
    public static let sender = ABIMethod<Void, (UInt64, Address)>.view("sender", returns: "chain", "account")
    public static let lane = ABIMethod<UInt64, (UInt64, UInt64, UInt256)>.view(
        "lane", "chain", returns: "sent", "received", "held")

    public static let leave = ABIMethod<(UInt64, Address, Bytes, [Bytes]), Void>.nonpayable(
        "leave", "chain", "account", "header", "witness")
    public static let takeBack = ABIMethod<(UInt64, Bytes, [Bytes], [Bytes]), Void>.nonpayable(
        "takeBack", "chain", "header", "witness", "letters")
    public static let lastWord = ABIMethod<(UInt64, Address, UInt256, Bytes, [Bytes]), (Bool, UInt256)>.view(
        "lastWord", "chain", "account", "slot", "header", "witness", returns: "isContract", "word")

    // With the `chainTree` amendment.
    public static let followRecovery = ABIMethod<(Bytes, Bytes), Void>.nonpayable("followRecovery", "record", "council")
    public static let awaitRecovery = ABIMethod<UInt64, Void>.nonpayable("awaitRecovery", "era")
    public static let leaveDescendant = ABIMethod<([UInt64], [Bytes], [Bytes], Address), Void>.nonpayable(
        "leaveDescendant", "line", "headers", "witness", "account")
    public static let refundDescendant = ABIMethod<([UInt64], [Bytes], [Bytes], Bool, [Bytes]), Void>.nonpayable(
        "refundDescendant", "line", "headers", "witness", "toParent", "messages")
    public static let releaseDescendantBond = ABIMethod<([UInt64], [Bytes], [Bytes]), Void>.nonpayable(
        "releaseDescendantBond", "line", "headers", "witness")
    public static let setBeneficiary = ABIMethod<Address, Void>.nonpayable("setBeneficiary", "beneficiary")
    public static let beneficiary = ABIMethod<Address, Address>.view("beneficiary", "account", returns: "beneficiary")
    // In these, `line` has the chain ids from the frozen child down, and `proof` is an `ExitProof`.
    public static let leaveContract = ABIMethod<([UInt64], Address, Bytes), Void>.nonpayable(
        "leaveContract", "line", "account", "proof")
    public static let refundContract = ABIMethod<([UInt64], Bool, Bytes), Void>.nonpayable(
        "refundContract", "line", "toParent", "proof")
    public static let exitPayee = ABIMethod<([UInt64], Address, Bytes), Address>.view(
        "exitPayee", "line", "account", "proof", returns: "payee")
    public static let exitWord = ABIMethod<([UInt64], Address, UInt256, Bytes), UInt256>.view(
        "exitWord", "line", "account", "slot", "proof", returns: "word")
    public static let isRefundDue = ABIMethod<([UInt64], Bool, UInt64, Bytes), Bool>.view(
        "isRefundDue", "line", "toParent", "number", "proof", returns: "isDue")
    public static let beneficiarySet = ContractEvent<Address, Address>(
        "BeneficiarySet", .indexed("account"), .plain("beneficiary"))

    /// Emitted on the destination chain for each message, whether or not its call succeeded.
    public static let delivered = Mailbox.delivered
    /// The events by which messages and KLAY leave the chain or arrive on it.
    public static let transferTopics: [Hash32] = [
        Mailbox.sent.topic, Mailbox.delivered.topic, Mailbox.returned.topic, Mailbox.left.topic,
    ]
    /// Emitted on the source chain when a failed message is refunded.
    public static let returned = Mailbox.returned

    /// Not a function of the mailbox: it calls this on the sender of a message that failed on the other chain.
    public static let letterReturned = ABIMethod<(UInt64, UInt64, Bytes), Void>.payable(
        "letterReturned", "chain", "number", "reason")
}
