internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Crypto
internal import Launcher
internal import Primitives

/// What the transactions of a load have in common.
struct LoadPlan: Sendable {
    let chainID: UInt64
    let token: LoadToken?
    let call: LoadOptions.Call?
    /// Who pays the fees, each for some of the senders; none where they do so themselves.
    let feePayers: [AccountKey]
    /// To whom each sender sends.
    let receivers: [Address]
    /// Transactions of one sender.
    let each: Int
    /// Peb per gas.
    let feeCap: UInt256
    let gas: Gas
    var strangers: Range<Int>?
    var kind: Transaction.Kind = .dynamicFee

    /// - Parameters:
    ///   - index: The place of `sender` among the senders.
    ///   - step: How many it sends before this one.
    func transaction(by sender: AccountKey, at index: Int, nonce: UInt64, step: Int = 0) throws(TestnetError)
        -> Transaction
    {
        let stranger = strangers.map { UInt64($0.lowerBound + (step * receivers.count + index) % $0.count) }
        let receiver =
            stranger.map { Address(lastBytesOf: keccak256(Hash32(0, 0, 0, $0))) }
            ?? receivers[(index + 1) % receivers.count]
        guard feePayers.isEmpty else {
            let payer = feePayers[index % feePayers.count]
            let fields = KlaytnTransaction(
                KlaytnType(.valueTransfer, .byFeePayer), chainID: chainID, nonce: nonce, gasPrice: feeCap,
                gasLimit: gas,
                from: sender.address, to: receiver, value: 1, feePayer: payer.address)
            do { return try Transaction(fields.signed(by: [sender], paidBy: [payer])) } catch {
                throw .operation("cannot sign a transfer", reason: error.readableDescription)
            }
        }
        let call = call ?? token.map { LoadOptions.Call($0.address, LoadToken.transfer(to: receiver)) }
        let content = Transaction.Content(
            kind: kind,
            chainID: chainID, nonce: nonce, maxPriorityFeePerGas: min(FeePolicy.tip, feeCap), maxFeePerGas: feeCap,
            gasLimit: gas, to: call?.contract ?? receiver, value: call == nil ? 1 : 0, data: call?.data ?? [])
        return .signed(content, by: sender)
    }
}
