package import Chain
import Primitives

/// How JSON-RPC shows a council's header.
///
/// It changes only headers that have Prague's fields under an earlier hardfork: those of a chain without the
/// `exactHeaders` amendment, and of its state files.
package struct HeaderPresentation: Hashable, Sendable {
    fileprivate let hardfork: Hardfork
    /// Whether the fields of Shanghai, Cancun and Prague are omitted before these hardforks.
    package var omitsLaterFields: Bool = false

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
        if presentation.omitsLaterFields { header.removeFields(after: max(HeaderForm(hardfork), .london)) }
        return header
    }

    package var showsWithdrawals: Bool { shown.withdrawalsRoot != nil }

    /// The same header, shown with exactly the fields that its hash covers.
    package var asEncoded: EthereumHeader {
        var header: EthereumHeader = self
        header.presentation = nil
        return header
    }
}
