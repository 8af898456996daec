import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Configuration
import Crypto
import Launcher
import Primitives

/// The accounts with which the nodes of a child chain relay: their funds, and their place among the registered rangers.
struct RelayerAccounts {
    private let network: LocalNetwork
    private let parent: ChainClient
    /// The account that has registered the chain.
    private let owner: AccountKey

    /// For each relayer's gas.
    private static let funds = UInt64(20).klay
    /// More than it takes to send KLAY, also to another chain.
    static let transferGasMax: Gas = 200_000

    init(of network: LocalNetwork, parent: ChainClient, owner: AccountKey) {
        (self.network, self.parent, self.owner) = (network, parent, owner)
    }

    /// Registers the rangers that the parent does not know, and funds the relayers that have too little.
    func enroll() async throws(ChainError) {
        let (relayers, rangers) = (network.relayers, network.rangerAccounts)
        try await updateRangers { known in known + rangers.filter { !known.contains($0) } }
        let share = try await parent.balance(of: owner.address) / UInt256(UInt64(10 * max(1, relayers.count)))
        let funds = min(Self.funds, share)
        var calls: [ContractCall] = []
        for account in relayers.map(\.key.address) where try await parent.balance(of: account) < funds / 10 {
            // There are tips on the child when it is busy.
            calls += [
                ContractCall(to: account, value: funds), .transfer(funds / 2, to: account, on: network.record.chainID),
            ]
        }
        try await parent.sendAll(calls, from: owner, gasLimit: Self.transferGasMax)
    }

    /// Unregisters the ranger of a stopped node, and returns its funds on both chains to the owner.
    func retire(_ key: AccountKey, on child: ChainClient) async throws(ChainError) {
        try await updateRangers { $0.filter { $0 != key.address } }
        try await waitForDeposits(on: child)
        let rest = try await child.withdrawable(by: key)
        if !rest.isZero {
            try await child.send(ContractCall(to: owner.address, value: rest), from: key, fees: .minimal)
        }
        try await Self.sweep(key, to: owner.address, on: parent)
    }

    /// The funds of a ranger that was just added may still be in transit.
    private func waitForDeposits(on child: ChainClient) async throws(ChainError) {
        let sent = try await parent.messageCounts(with: child.chainID).sent
        let haveArrived: Bool = try await child.waitForBlocks(atMost: ChainClient.inclusionTimeout) {
            () throws(ChainError) in
            try await child.messageCounts(with: parent.chainID).received >= sent
        }
        guard haveArrived else {
            throw .failed("deposits from the parent chain are still in transit", reason: "is another relayer running?")
        }
    }

    /// Transfers what is left in a relayer's account.
    static func sweep(_ key: AccountKey, to account: Address, on chain: ChainClient) async throws(ChainError) {
        let rest = try await TransactionSender(key: key).spendable(reserving: transferGasMax, on: chain)
        if !rest.isZero { try await chain.send(ContractCall(to: account, value: rest), from: key) }
    }

    /// Lets checkpoints become final without the rangers, which have stopped, if one is waiting for them.
    func waiveEndorsements() async throws(ChainError) {
        guard try await parent.genesis().rules.hasTreeRules,
            try await !parent.read(RegistryABI.unendorsed, network.record.chainID, of: SystemAddress.chainRegistry).0
                .isEmpty
        else { return }
        try await updateRangers { _ in [] }
    }

    private func updateRangers(_ change: ([Address]) -> [Address]) async throws(ChainError) {
        guard try await parent.genesis().rules.hasTreeRules else { return }
        let id = network.record.chainID
        let known = try await parent.rangers(of: id)
        guard case let rangers = change(known), rangers != known else { return }
        try await parent.send(.registry(RegistryABI.setRangers.data((id, rangers))), from: owner)
    }
}

extension MembershipHooks {
    /// Makes a ranger that joins a child chain a relayer, and undoes that when it leaves.
    static let childChains = MembershipHooks(
        afterStart: { node, network throws(TestnetError) in
            try await network.relayerFiles(of: node)?.withRelayer(of: node) { accounts, _ throws(ChainError) in
                try await accounts.enroll()
            }
        },
        beforeRemoval: { node, network throws(TestnetError) in
            try await network.relayerFiles(of: node)?.withRelayer(of: node) { accounts, key throws(ChainError) in
                try await accounts.retire(key, on: network.chainClient())
            }
        })
}

extension NetworkView {
    /// The directory with the relayers' keys. By URL, it is nil for a node that has none: added validators never relay.
    fileprivate func relayerFiles(of node: NodeRecord) throws(TestnetError) -> LocalNetwork? {
        guard local == nil, hasParent, node.role == .ranger else { return local }
        throw .operation(
            "cannot update the relayer account of \(node.name)", reason: "that needs its key, so use --dir")
    }
}

extension LocalNetwork {
    /// The accounts with which this chain's rangers endorse checkpoints.
    var rangerAccounts: [Address] { relayers.filter { $0.node.role == .ranger }.map(\.key.address) }

    /// Does nothing if the node does not relay, or the chain is not registered.
    fileprivate func withRelayer(
        of node: NodeRecord, _ body: (RelayerAccounts, AccountKey) async throws(ChainError) -> Void
    ) async throws(TestnetError) {
        guard let key = relayers.first(where: { $0.node.name == node.name })?.key,
            let owner = try developmentKeys().first
        else {
            return
        }
        do {
            // The router looks after the rangers of a shard.
            guard try genesis().rules.shard == nil, let parent = try await parentClient(),
                try await parent.registration(of: record.chainID)?.isFrozen == false
            else { return }
            try await body(RelayerAccounts(of: self, parent: parent, owner: owner), key)
        } catch {
            throw .operation(
                "cannot update the relayer account of \(node.name) on the parent chain",
                reason: "\(error.readableDescription). When the parent chain is live, \(command("up")) registers and "
                    + "funds all rangers")
        }
    }
}
