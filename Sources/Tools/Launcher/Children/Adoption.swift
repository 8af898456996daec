internal import Chain
internal import ChainClient
internal import Configuration
internal import Crypto
internal import Primitives
internal import SystemContracts

extension LocalNetwork {
    /// Blocks of the parent until a commitment is final. Whoever finds a fault needs two, and one that no liar proposes.
    private static func commitmentWindow(below council: Council) -> UInt64 {
        max(2, UInt64(council.whole.faultTolerance) + 1)
    }
    /// What the council of a child has at stake, where the first account has that much.
    private static let bondMax = UInt64(400).klay
    private static let patience = Duration.seconds(60)
    /// For gas of whoever carries letters.
    private static let relayPurse = UInt64(20).klay

    /// JSON-RPC of a node of the chain above, as the nodes' configurations have it; nil where there is none.
    public var parentNode: String? {
        record.nodes.lazy.compactMap { try? NodeConfiguration(file: folder.configPath(of: $0.name)).parentNode }.first
    }

    /// Registers this chain with its parent, and sends its accounts a tenth of what they have there. What was done before
    /// is not done again.
    ///
    /// - Returns: Whether there was anything to do. A chain without a parent is settled.
    /// - Throws: Where the accounts have too little there, or no node of the parent answers.
    public func settle() async throws(TestnetError) -> Bool {
        guard let url = parentNode else { return false }
        let address: RPCAddress
        do throws(RPCAddressError) {
            address = try RPCAddress(parsing: url)
        } catch {
            throw .operation("\"parentNode\" is not a valid JSON-RPC URL", reason: "\(error)")
        }
        let keys = try LoadAccounts(network: self, client: client(record.nodes[0])).payerKeys()
        guard let first = keys.first else {
            throw .operation(
                "cannot register the child chain", reason: "the network has no funded account to pay for it")
        }
        let parent = try await ChainEnd(address, key: first)
        try await requireSameTop(above: parent)
        let isNew = try await !isKnown(to: parent)
        if isNew { try await register(with: parent, by: first.address) }
        try await equipRelay(for: parent, by: first.address)
        let working = try await LoadAccounts(network: self, client: parent.client).workingPayerKeys()
        let poor = try await parent.silent(among: working.map(\.address), to: record.chainID)
        let funded = try await together(keys.filter { poor.contains($0.address) }) { key throws(TestnetError) in
            let own = try await ChainEnd(address, key: key)
            let part = try await own.balance(of: key.address) / 10
            if !part.isZero { try await own.sendMoney(part, to: record.chainID) }
            return !part.isZero
        }
        return isNew || funded.contains(true)
    }

    private func register(with parent: ChainEnd, by payer: Address) async throws(TestnetError) {
        // The parent may be a new child itself, to which money is on its way.
        try await wait(
            within: Self.patience, orSay: "cannot register the child chain", "\(payer) has no KLAY on the parent chain"
        ) { () throws(TestnetError) in try await !parent.balance(of: payer).isZero }
        let bond = min(Self.bondMax, try await parent.balance(of: payer) * 4 / 10)
        let council = try await parent.council(at: parent.head())
        do throws(TestnetError) {
            try await parent.register(try genesis(), window: Self.commitmentWindow(below: council), bond: bond)
        } catch {
            // An earlier try was interrupted while its call was on the way.
            guard try await isKnown(to: parent) else { throw error }
        }
    }

    /// Sees to it that whoever carries letters can pay for that.
    private func equipRelay(for parent: ChainEnd, by payer: Address) async throws(TestnetError) {
        guard let account = relay?.key.address else { return }
        let (left, wealth) = (try await parent.balance(of: account), try await parent.balance(of: payer))
        let purse = min(Self.relayPurse, wealth / 10)
        guard left < purse / 10 else { return }
        try await parent.send([], to: account, value: purse)
        // There are tips on the child where it is busy.
        try await parent.send(
            MailboxCall.send(to: record.chainID, account, gas: 0), to: SystemAddress.mailbox, value: purse / 2)
    }

    /// Letters from any other chain than the one that its genesis names would never come.
    private func requireSameTop(above parent: ChainEnd) async throws(TestnetError) {
        let top = try await parent.lineage()[0]
        let identity = try await top.sealers(of: top.genesis().identity).identity
        guard let terms = try genesis().rules.parent, terms.identity != identity else { return }
        throw .operation(
            "chain \(record.chainID) is no longer a child chain of chain \(parent.id)",
            reason:
                "chain \(top.id) was rolled back or recreated after this chain was created. To give up its funds and recreate it: "
                + "\(command("reset --force")), then \(command("up"))")
    }

    /// Whether the parent has registered this chain.
    ///
    /// - Throws: Where it has another one of the same chain id.
    private func isKnown(to parent: ChainEnd) async throws(TestnetError) -> Bool {
        guard let standing = try await parent.standing(of: record.chainID) else { return false }
        if standing.identity == record.genesisHash { return true }
        let first = try await parent.verdict(on: record.chainID, ending: record.genesisHash, through: parent.head())
        guard first != nil else {
            throw .operation(
                "chain id \(record.chainID) is already in use",
                reason: "the parent chain has registered a different chain with this id. Remove this chain with "
                    + "`\(command("reset"))` and create it again")
        }
        return true
    }
}
