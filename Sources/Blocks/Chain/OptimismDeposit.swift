package import Primitives

extension FeatureEntry {
    /// The option with which a fork runs the copies of OP Stack deposits (`Transaction.deposit`).
    package static let optimismDeposits: FeatureEntry = FeatureEntry(name: "optimismDeposits")
}

extension ChainRules {
    package var hasOptimismDeposits: Bool {
        isForDevelopment && feature(named: FeatureEntry.optimismDeposits.name) != nil
    }
}

// Our chains lack the deposit's transaction type, so a fork replays a copy: an unsigned EIP-1559 transaction without
// fees. A deposit has no access list, so that of the copy holds the two fields that EIP-1559 lacks.
extension Transaction {
    /// The address in the copy's access list: the number of the deposit's type.
    private static let depositMarker: Address = Address(word0: 0, word1: 0, word2: 0x7e)

    /// The copy of a deposit with the chain id, nonce, gas limit, recipient, value and data of `content`.
    package static func deposit(_ content: Content, from sender: Address, mint: UInt256, sourceHash: Hash32)
        -> Transaction
    {
        let copy: Content = Content(
            chainID: content.chainID, nonce: content.nonce, maxFeePerGas: 0, gasLimit: content.gasLimit, to: content.to,
            value: content.value, data: content.data,
            accessList: [AccessListEntry(address: depositMarker, storageKeys: [sourceHash, mint.hash])])
        return .claimed(copy, from: sender)
    }

    /// What the sender is minted. Nil unless this is the copy of a deposit.
    package var depositMint: UInt256? {
        guard kind == .dynamicFee, maxFeePerGas.isZero, maxPriorityFeePerGas.isZero, claimedSender != nil,
            accessList.count == 1, accessList[0].address == Self.depositMarker, accessList[0].storageKeys.count == 2
        else { return nil }
        return UInt256(accessList[0].storageKeys[1])
    }
}
