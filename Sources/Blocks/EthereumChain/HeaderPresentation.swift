package import Chain
import Primitives

/// How JSON-RPC shows a council's header, whose encoding and hash have the same fields under every hardfork.
package struct HeaderPresentation: Hashable, Sendable {
    fileprivate let hardfork: Hardfork
    /// Whether the fields of Shanghai, Cancun and Prague are omitted before these hardforks.
    package var omitsLaterFields: Bool = false
    /// Whether every receipt of the block repeats its timestamp and its blob base fee.
    package var hasLongReceipts: Bool = false

    package init(under hardfork: Hardfork) { self.hardfork = hardfork }
}

extension EthereumHeader {
    /// The fields for clients. Their hash may differ from the block's.
    package var shown: EthereumHeader {
        guard let presentation else { return self }
        let hardfork: Hardfork = presentation.hardfork
        var header: EthereumHeader = self
        // Clients choose the type of their transactions by the presence of a base fee.
        if hardfork < .london, baseFeePerGas == 0 { header.baseFeePerGas = nil }
        // The opcode DIFFICULTY returns the mix hash, and clients must see the same value as contracts.
        if hardfork < .paris, difficulty.isZero { header.difficulty = UInt256(prevRandao) }
        guard presentation.omitsLaterFields else { return header }
        if hardfork < .shanghai { header.withdrawalsRoot = nil }
        if hardfork < .cancun {
            (header.blobGasUsed, header.excessBlobGas, header.parentBeaconBlockRoot) = (nil, nil, nil)
        }
        if hardfork < .prague { header.requestsHash = nil }
        return header
    }

    package var hidesWithdrawals: Bool { withdrawalsRoot != nil && shown.withdrawalsRoot == nil }

    /// The same header, shown with exactly the fields that its hash covers.
    package var asEncoded: EthereumHeader {
        var header: EthereumHeader = self
        header.presentation = nil
        return header
    }
}
