package import Calls
package import Chain
package import EVM
package import EthereumChain
package import Primitives
package import RPCServer
package import ToolProfiles
import Validation

/// A chain that can only be read, with its rules and settings. Code that needs no more takes this instead of `RPCContext`.
package protocol ChainQueries: AnyObject, Sendable {
    var chain: any ChainReader { get }
    var blocks: BlockCache { get }
    var profile: ChainProfile { get }
    var cheatCodes: CheatCodeSettings { get }
    /// Nil unless the chain is a fork.
    var origin: (any OriginService)? { get }
}

extension ChainQueries {
    /// The height that the first sealed block follows: 0, or the pinned block of a fork.
    package var firstHeight: Height { origin?.pinned.pin.number ?? 0 }

    /// Whether this is a chain of our own without EIP-1559.
    package var isBeforeLondon: Bool {
        if case .own(let chain) = profile.rules { chain.rules.hardfork < .london } else { false }
    }

    /// The tool whose behavior this call expects.
    package func tool(_ arguments: Arguments) -> ToolProfile { arguments.usesDialect ? cheatCodes.tool : .geth }

    /// The head, which always exists.
    package func head() throws(RPCError) -> LoadedBlock {
        guard let head = try blocks.block(at: chain.headHeight) else {
            throw .internalError("the head block is missing")
        }
        return head
    }

    /// `height` unless it is above the head: what is on disk already but not yet the head does not
    /// exist, or a client would see a receipt whose block it cannot read.
    func visible(_ height: Height?) -> Height? {
        height.flatMap { $0 <= chain.headHeight ? $0 : nil }
    }

    /// - Parameter name: Which of its hashes it is asked for by.
    package func sealed(_ hash: Hash32, as name: (Transaction) -> Hash32 = \.hash) throws(RPCError)
        -> SealedTransaction?
    {
        let rollbackCount: Int = chain.rollbacks.count
        let location = try reading { () throws(ChainReadError) in try chain.location(ofTransaction: hash) }
        guard let location, visible(location.height) != nil,
            let found = try blocks.transaction(at: location, foundAfter: rollbackCount), name(found.transaction) == hash
        else { return nil }
        return found
    }

    package func account(_ address: Address, at height: Height) throws(RPCError) -> Account? {
        try reading { () throws(ChainReadError) in try chain.account(address, at: height) }
    }

    package func code(of account: Account?) throws(RPCError) -> Bytes {
        guard let account, account.codeHash != Account.emptyCodeHash else { return [] }
        return try reading { () throws(ChainReadError) in try chain.code(account.codeHash) }
    }

    package func word(_ slot: UInt256, of contract: Address, at height: Height) throws(RPCError) -> UInt256 {
        try reading { () throws(ChainReadError) in try chain.storage(contract, slot, at: height) }
    }

    /// The base fee of the block after `parent` (EIP-1559).
    package func nextBaseFee(after parent: EthereumHeader) throws(RPCError) -> UInt256 {
        if let fee = try overridden(above: parent.number).baseFee { return fee }
        return try profile(above: parent.number).baseFee(after: parent)
    }

    /// The gas limit of the block after `parent`, which a cheat code or a vote may have changed.
    package func nextGasLimit(after parent: EthereumHeader) throws(RPCError) -> Gas {
        if let gas = try overridden(above: parent.number).gasLimit { return gas }
        return try profile(above: parent.number).gasLimit(after: parent)
    }

    /// What overrides set in the block above `height`.
    package func overridden(above height: Height) throws(RPCError) -> OverriddenSettings {
        OverriddenSettings(try reading { () throws(ChainReadError) in try chain.overrides(above: height) })
    }

    /// What the block above `height` means, or would: the council may have taken up later rules by then.
    package func profile(above height: Height) throws(RPCError) -> ChainProfile {
        profile.amended(by: try reading { () throws(ChainReadError) in try chain.amendments(above: height) })
    }

    /// What the block at `height` means.
    package func profile(at height: Height) throws(RPCError) -> ChainProfile {
        height <= firstHeight ? profile : try profile(above: height - 1)
    }
}
