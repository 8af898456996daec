internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import JSON
internal import NodeAPI
package import Primitives

extension NetworkView {
    /// Adds `amount` peb to an account: minted on a development chain, and otherwise paid by the development accounts.
    ///
    /// - Returns: The new balance.
    package func fund(_ address: Address, with amount: UInt256) async throws(TestnetError) -> UInt256 {
        try requireReachableNodes()
        let chain = chainClient()
        if try rules().isForDevelopment, let balance = try await mint(amount, for: address, on: chain) {
            return balance
        }
        try await Faucet(self, on: chain).pay([(address, amount)])
        return try await onChain { () throws(ChainError) in try await chain.balance(of: address) }
    }

    /// - Returns: The new balance, or nil if the node serves no cheat codes.
    private func mint(_ amount: UInt256, for address: Address, on chain: ChainClient) async throws(TestnetError)
        -> UInt256?
    {
        let mint = CheatCodeAPI.addBalance(address, amount)
        let balance = EthAPI.balance(address, .latest)
        return try await chain.reportingStalls { () throws(TestnetError) in
            // Agents and proofs see an override only once a block has it. A block must not take transactions that a
            // test holds back, though.
            let needsBlock = try await rules().hasOverrides ? miningMode() != .manual : false
            return try await onChain { () throws(ChainError) -> UInt256? in
                let minted: UInt256
                do throws(ChainError) { minted = try await chain.requestOnce(mint, thenRead: balance) } catch {
                    guard error.rejection == .unknownMethod else { throw error }
                    return nil
                }
                do throws(ChainError) {
                    if needsBlock { _ = try await chain.requestOnce(CheatCodeAPI.mine(nil)) }
                } catch {
                    guard error != .cancelled else { throw error }
                    throw .failed(
                        "\(address) was funded and has \(minted.formattedKLAY), but no block confirms that yet",
                        reason: error.description)
                }
                return minted
            }
        }
    }
}
