import Calls
package import Chain
import EthereumChain
package import Primitives
package import RPCServer
package import Validation

/// The chain that a fork continues, as far as the methods of every chain need it. Calls may block.
package protocol OriginService: ChainHistory, RemoteState {
    var pinned: Origin { get }
    /// The pinned block's difficulty, or from Paris on its mix hash.
    var pinnedRandao: Hash32? { get }
    /// Its URL without anything secret.
    var name: String { get }
    /// Grows while any node fetches.
    var fetchCount: UInt64 { get }
    /// The root of an account's storage at the pinned block.
    func storageRoot(of address: Address) throws(RPCError) -> Hash32
    /// Fetches those that are not cached, at the same time.
    func fetch(_ keys: [OriginKey]) throws(OriginUnavailable)
}

// What a block will read is fetched before it is asked for. So the caller waits and gets the error, not the council.
extension RPCContext {
    /// Runs a transaction on the head, only to fill the cache of a fork.
    func readOrigin(for content: Transaction.Content, from sender: Address, feePayer: Address? = nil) throws(RPCError) {
        guard let origin else { return }
        let likely: [Address] = [sender] + (content.to.map { [$0] } ?? []) + content.addressArguments
        // One request instead of several in a row. The run below reports the error if it needs one of them.
        try? origin.fetch(likely.map(OriginKey.account))
        let head: EthereumHeader = try head().header
        if origin.pinned.hasAccountKeys, profile.hasKlaytnTransactions {
            // A call checks no keys, but the pool reads those of all parties.
            for case let party? in [sender, feePayer, content.kind.isKlaytn ? content.to : nil] {
                _ = try key(of: party, at: head.number)
            }
        }
        let request: CallRequest = CallRequest(
            from: sender, to: content.to, value: content.value, data: content.data, accessList: content.accessList,
            blobVersionedHashes: content.blobVersionedHashes, authorizations: content.authorizations)
        let next: OverriddenSettings = try overridden(above: head.number)
        let block: BlockOverrides = BlockOverrides(number: head.number + 1, time: next.timestamp ?? head.timestamp + 1)
        let (gas, profile): (Gas, ChainProfile) = (content.gasLimit, try profile(above: head.number))
        let gasMax: Gas = try gasCap(above: head.number)
        do throws(CallError) {
            var run: CallRun = try CallRun(
                request, at: head.number, block: block, on: chain, under: profile, within: .after(limits.callTimeout))
            try run.lendValue(andFeeFor: 0)
            _ = try run.answer(gas: gas == 0 ? gasMax : min(gas, gasMax))
        } catch {
            // Whether it is valid and succeeds is for the pool and the block to say.
            if case .chain(let failure) = error { throw failure.inRPCTerms }
        }
    }
}

extension ChainQueries {
    /// Fetches what these cheat codes replace. No block could apply them without it.
    package func readOrigin(for changes: [Override.Change]) throws(RPCError) {
        guard let origin else { return }
        var addresses: [Address] = changes.compactMap(\.fields.address)
        for case .coinbase(let address) in changes { addresses.append(address) }
        let accounts: [Address] = Set(addresses).subtracting([SystemAddress.development]).sorted()
        do { try origin.fetch(accounts.map(OriginKey.account)) } catch { throw .server(error.description) }
        let (sealed, head): (any ChainReader, Height) = (chain.withoutOverrides, chain.headHeight)
        for case .storage(let address, let slot, _) in changes {
            _ = try reading { () throws(ChainReadError) in try sealed.storage(address, slot, at: head) }
        }
    }
}

extension Transaction.Content {
    private static let addressArgumentsMax: Int = 8

    /// The first words of the call data that look like addresses, such as the tokens of a swap.
    fileprivate var addressArguments: [Address] {
        let words: [ArraySlice<UInt8>] = stride(from: 4, to: min(data.count - 31, 1_024), by: 32).map {
            data[$0..<$0 + 32]
        }
        return words.filter { $0.prefix { $0 == 0 }.count == 12 }.prefix(Self.addressArgumentsMax).map {
            Address(Bytes($0.suffix(20)))
        }
    }
}
