import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import ChildChainService
import Configuration
import Crypto
package import Launcher
import Primitives

extension LocalNetwork {
    /// Blocks of the parent until a checkpoint is final. A reporter needs two, one of them from an honest proposer.
    private static func challengePeriod(under council: Council) -> UInt64 {
        max(2, UInt64(council.whole.faultTolerance) + 1)
    }
    /// What the council of a child has at stake, where the first account has that much.
    private static let bondMax = UInt64(400).klay
    private static let fundingTimeout = Duration.seconds(60)

    /// Registers this chain with its parent, and sends its accounts a tenth of what they have there. What was done
    /// before is not done again.
    ///
    /// - Returns: Whether there was anything to do. A chain without a parent is settled.
    /// - Throws: Where the accounts have too little there, or no node of the parent answers.
    package func settle() async throws -> Bool {
        // The router registers a shard, whose accounts have their KLAY from its genesis.
        guard try genesis().rules.shard == nil, let parent = try await parentClient() else { return false }
        let (keys, id) = (try developmentKeys(), record.chainID)
        guard let first = keys.first else {
            throw TestnetError.operation(
                "cannot register the child chain", reason: "the network has no funded account to pay for it")
        }
        try await requireSameRoot(above: parent)
        let isNew = try await !isKnown(to: parent)
        if isNew { try await register(with: parent, by: first) }
        // A frozen chain accepts no deposits.
        guard try await parent.withAncestors().firstFrozenChain() == nil,
            try await parent.registration(of: id)?.isFrozen != true
        else { return false }
        // An interrupted run may have sent some of these transfers already.
        if !isNew { try await parent.waitForPendingTransactions(of: withoutDeposit(keys, on: parent).map(\.address)) }
        try await RelayerAccounts(of: self, parent: parent, owner: first).enroll()
        let funded = try await together(withoutDeposit(keys, on: parent)) { key throws(TestnetError) in
            try await onChain { () throws(ChainError) in
                let part = try await parent.balance(of: key.address) / 10
                if !part.isZero { try await parent.send(.transfer(part, to: key.address, on: id), from: key) }
                return !part.isZero
            }
        }
        return isNew || funded.contains(true)
    }

    /// The keys that can still sign on the parent, and whose accounts have never sent themselves a message on this
    /// chain.
    private func withoutDeposit(_ keys: [AccountKey], on parent: ChainClient) async throws -> [AccountKey] {
        let updates = try await parent.storage(
            of: SystemAddress.accountKeys, keys.map { StoredKey.slot(of: $0.address) }, at: .latest)
        var rest = zip(keys, updates).filter { $1.isZero }.map(\.0)
        try await parent.readMessages(to: record.chainID, from: 1, through: parent.height()) { _, message in
            if message.from == message.to { rest.removeAll { $0.address == message.to } }
            return !rest.isEmpty
        }
        return rest
    }

    private func register(with parent: ChainClient, by payer: AccountKey) async throws {
        // The parent may be a new child itself, to which money is on its way.
        try await wait(
            within: Self.fundingTimeout, orSay: "cannot register the child chain",
            "\(payer.address) has no KLAY on the parent chain"
        ) { () throws(TestnetError) in
            try await onChain { () throws(ChainError) in try await !parent.balance(of: payer.address).isZero }
        }
        let bond = min(Self.bondMax, try await parent.balance(of: payer.address) * 4 / 10)
        let window = Self.challengePeriod(under: try await parent.council(sealing: .pending))
        let rangers = try await parent.genesis().rules.hasTreeRules ? rangerAccounts : []
        let data = try RegistryCall.register(genesis(), window: window, rangers: rangers)
        do {
            try await parent.send(.registry(data, value: bond), from: payer)
        } catch {
            // An earlier try was interrupted while its call was on the way.
            guard !Task.isCancelled, try await isKnown(to: parent) else { throw error }
        }
    }

    /// Messages from any other root than the one that the genesis names would never be delivered.
    private func requireSameRoot(above parent: ChainClient) async throws {
        let root = try await parent.withAncestors()[0]
        let (rules, rootGenesis) = (try genesis().rules, try await root.genesis())
        let identity = try await root.eraIdentity(since: rootGenesis.identity)
        guard let terms = rules.parent, terms.identity != identity, rules.tree?.root?.genesis != rootGenesis.hash else {
            return
        }
        throw TestnetError.operation(
            "chain \(record.chainID) is no longer a child chain of chain \(parent.chainID)",
            reason: "chain \(root.chainID) was rolled back or recreated after this chain was created. To give up its "
                + "funds and recreate it: \(command("reset --force")), then \(command("up"))")
    }

    /// Whether the parent has registered this chain.
    ///
    /// - Throws: Where it has another one of the same chain id.
    private func isKnown(to parent: ChainClient) async throws -> Bool {
        guard let standing = try await parent.registration(of: record.chainID) else { return false }
        if standing.identity == record.genesisHash { return true }
        let isSame =
            if try await parent.genesis().rules.hasTreeRules {
                try await parent.read(RegistryABI.genesisHash, record.chainID, of: SystemAddress.chainRegistry)
                    == record.genesisHash
            } else {
                try await parent.verdict(on: record.chainID, ending: record.genesisHash, through: parent.height())
                    != nil
            }
        guard isSame else {
            throw TestnetError.operation(
                "chain id \(record.chainID) is already in use",
                reason: "the parent chain has registered a different chain with this id. Remove this chain with "
                    + "\(command("reset")) and create it again")
        }
        return true
    }
}
