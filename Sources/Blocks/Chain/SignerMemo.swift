public import Primitives

/// Who has signed the latest transactions of a node. One comes from a client, from several peers and in a block, each time as
/// bytes, and recovering its sender costs more than all else that is done with it.
public struct SignerMemo: Sendable {
    private let senders: Memo<Hash32, Address> = Memo(generationMax: 12_288)
    private let klaytnSigners: Memo<Hash32, KlaytnSigners> = Memo(generationMax: 6_144)

    public init() {}

    /// `Transaction.recoverSender`, which answers at once afterwards.
    @discardableResult
    public func sender(of transaction: Transaction) throws(TransactionError) -> Address {
        if let klaytn = transaction.klaytn {
            klaytn.remember(try klaytnSigners.value(for: transaction.hash, klaytn.signers))
            return klaytn.fields.from
        }
        let sender = try senders.value(for: transaction.hash, transaction.recoverSender)
        transaction.remember(sender)
        return sender
    }
}
