import Calls
package import Chain
import EthereumChain
package import JSON
package import Primitives
package import RPCServer
package import Validation

/// The chain that a fork continues, as far as the methods of every chain need it. Calls may block.
package protocol OriginService: Sendable {
    var pinned: Origin { get }
    /// Its URL without anything secret.
    var name: String { get }
    /// Grows while any node fetches.
    var fetchCount: UInt64 { get }
    /// Fetches those that are not cached, at the same time.
    func fetch(_ keys: [OriginKey]) throws(OriginUnavailable)
    /// The logs of blocks up to the pinned one.
    func logs(of filter: LogFilter, in heights: ClosedRange<Height>) throws(RPCError) -> [JSONValue]
}

// What a block will read is fetched before it is asked for. So the caller waits and gets the error, not the council.
extension RPCContext {
    /// Runs a transaction on the head, only to fill the cache of a fork.
    func readOrigin(for content: Transaction.Content, from sender: Address) throws(RPCError) {
        guard let origin else { return }
        try fetch(([sender] + (content.to.map { [$0] } ?? [])).map(OriginKey.account), from: origin)
        let head: EthereumHeader = try head().header
        let request: CallRequest = CallRequest(
            from: sender, to: content.to, value: content.value, data: content.data, accessList: content.accessList,
            authorizations: content.authorizations)
        let next: OverriddenSettings = try overridden(above: head.number)
        let block: BlockOverrides = BlockOverrides(number: head.number + 1, time: next.timestamp ?? head.timestamp + 1)
        let (gas, profile): (Gas, ChainProfile) = (content.gasLimit, try profile(above: head.number))
        do throws(CallError) {
            var run: CallRun = try CallRun(
                request, at: head.number, block: block, on: chain, under: profile, within: .after(limits.callTimeout))
            try run.lendValue(andFeeFor: 0)
            _ = try run.answer(gas: gas == 0 ? limits.callGasMax : min(gas, limits.callGasMax))
        } catch {
            // Whether it is valid and succeeds is for the pool and the block to say.
            if case .chain(let failure) = error { throw failure.inRPCTerms }
        }
    }

    /// Fetches what these cheat codes replace. No block could apply them without it.
    package func readOrigin(for changes: [Override.Change]) throws(RPCError) {
        guard let origin else { return }
        var addresses: [Address] = changes.compactMap(\.fields.address)
        for case .coinbase(let address) in changes { addresses.append(address) }
        try fetch(Set(addresses).subtracting([SystemAddress.development]).sorted().map(OriginKey.account), from: origin)
        let (sealed, head): (any ChainReader, Height) = (chain.withoutOverrides, chain.headHeight)
        for case .storage(let address, let slot, _) in changes {
            _ = try reading { () throws(ChainReadError) in try sealed.storage(address, slot, at: head) }
        }
    }

    private func fetch(_ keys: [OriginKey], from origin: any OriginService) throws(RPCError) {
        do { try origin.fetch(keys) } catch { throw .server(error.description) }
    }
}
