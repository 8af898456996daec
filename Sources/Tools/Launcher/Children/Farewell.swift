internal import Chain
internal import ChainClient
internal import Configuration
internal import Crypto
internal import Primitives
internal import SystemContracts

extension NetworkFolder {
    /// Brings home what people have on this chain and on those below it, as far as their keys are here, and what their
    /// councils have at stake. It stops their nodes.
    ///
    /// - Throws: Where that cannot be done now.
    public func goHome(_ report: @Sendable (String) -> Void) async throws(TestnetError) {
        for (name, child) in children { try await child.goHome { report("\(name): \($0)") } }
        let network = try LocalNetwork(self)
        guard let farewell = try await Farewell(network) else { return }
        try await farewell.requireWayHome()
        if try await !farewell.held().isZero {
            report("withdrawing all KLAY from chain \(network.record.chainID)")
            try await farewell.bringHome()
        }
        try await farewell.requireNothingHeld()
        // It must commit to nothing more.
        _ = try await network.down()
        report(try await farewell.close())
    }
}

/// The end of a chain below another one.
struct Farewell {
    private let network: LocalNetwork
    private let parent: ChainEnd
    /// Of the funded accounts, and of all that may have something.
    private let payers, keys: [AccountKey]
    private let addresses: (parent: RPCAddress, child: RPCAddress)

    private static let patience = Duration.seconds(60)
    private static let interval = Duration.milliseconds(100)
    /// Accounts that `load` may have used.
    private static let loadAccountsMax: UInt32 = 1_000

    /// Nil where no parent has anything of the chain.
    init?(_ network: LocalNetwork) async throws(TestnetError) {
        guard let url = network.parentNode, let address = try? RPCAddress(parsing: url),
            let first = network.record.accounts.first, let key = try? AccountKey(first.secret)
        else { return nil }
        let parent = try await ChainEnd(address, key: key)
        guard let standing = try await parent.standing(of: network.record.chainID) else { return nil }
        (self.network, self.parent) = (network, parent)
        // A ranger still answers where the council has lied.
        let node = network.record.nodes.last(where: network.isRunning) ?? network.record.nodes[0]
        addresses = (address, RPCAddress(node.rpc))
        let wallet = HDWallet(mnemonic: network.record.mnemonic)
        // Who makes blocks has tips.
        let others =
            (0..<UInt32(network.record.nodes.count)).map { Provision.rewardAccountsFrom + $0 }
            + Array(LoadAccounts.feePayerIndices.lowerBound..<LoadAccounts.firstIndex + Self.loadAccountsMax)
        let found = try await together(others) { index throws(TestnetError) in
            try Provision.account(index, of: wallet)
        }
        let client = network.client(node)
        defer { client.close() }
        payers = try LoadAccounts(network: network, client: client).payerKeys()
        keys = payers + (network.relay.map { [$0.key] } ?? []) + found
        // An earlier try has closed it.
        if standing.bond.isZero, try await held().isZero { return nil }
    }

    /// What the parent keeps for people on the chain, in peb.
    func held() async throws(TestnetError) -> UInt256 { try await parent.letters(to: network.record.chainID).held }

    /// Before anything is moved or stopped.
    func requireWayHome() async throws(TestnetError) {
        let id = network.record.chainID
        if let frozen = try await ChainEnd.firstFrozen(in: parent.lineage()) {
            throw .operation(
                "cannot withdraw KLAY from chain \(id)", reason: "its ancestor, chain \(frozen), is frozen")
        }
        if let token = try await parent.tokenAway(on: id) {
            throw .operation(
                "tokens of \(token) are still on chain \(id)",
                reason: "their owners must withdraw them through the bridge first")
        }
    }

    func requireNothingHeld() async throws(TestnetError) {
        let held = try await held()
        guard held.isZero else {
            throw .operation(
                "cannot withdraw the remaining \(held.formattedKLAY)",
                reason: "it belongs to contracts, or to accounts whose private keys this network does not have")
        }
    }

    /// Accounts whose keys the launcher has, with KLAY on the chain.
    private func accounts(on child: ChainEnd) async throws(TestnetError) -> [AccountKey] {
        try await LoadAccounts(network: network, client: child.client).read(keys).filter { !$0.balance.isZero }
            .map(\.key)
    }

    /// Returns once all of it has arrived.
    func bringHome() async throws(TestnetError) {
        guard !network.runningNodes.isEmpty else {
            throw .operation("none of its nodes is running", reason: "start them with `\(network.command("up"))`")
        }
        let child = try await ChainEnd(addresses.child)
        var trouble = "balances on the child chain keep changing"
        let end = ContinuousClock.now + Self.patience
        while true {
            guard try await parent.standing(of: network.record.chainID)?.isFrozen != true else {
                return try await leave(child)
            }
            let rest = try await together(accounts(on: child)) {
                key throws(TestnetError) -> Result<Bool, TestnetError> in
                do throws(TestnetError) { return .success(try await sendHome(key)) } catch { return .failure(error) }
            }
            let isOnItsWay = try await parent.letters(to: child.id).sent > child.letters(to: parent.id).received
            if !isOnItsWay, rest.allSatisfy({ (try? $0.get()) == false }) { break }
            // Somebody may be spending it in the meantime, or the parent is about to freeze the chain.
            for case .failure(let error) in rest { trouble = error.description }
            guard !Task.isCancelled else { throw .waitGivenUp }
            guard ContinuousClock.now < end else {
                throw .operation("could not send the withdrawals", reason: trouble)
            }
            await pause(Self.interval)
        }
        let sent = try await child.letters(to: parent.id).sent
        try await wait("the withdrawals have not arrived on the parent chain") { () throws(TestnetError) in
            try await parent.letters(to: child.id).received >= sent
        }
    }

    /// - Returns: Whether there was anything to send.
    private func sendHome(_ key: AccountKey) async throws(TestnetError) -> Bool {
        var own = try await ChainEnd(addresses.child, key: key)
        own.isInHurry = false
        let amount = try await own.spendable()
        if !amount.isZero { try await own.sendMoney(amount, to: parent.id) }
        return !amount.isZero
    }

    /// Several pay for gas, for the calls of one come one after the other.
    private func leave(_ child: ChainEnd) async throws(TestnetError) {
        let accounts = try await accounts(on: child)
        _ = try await Relay(parent: parent, child: child, period: 1).leave([])
        _ = try await together(Array(payers.enumerated())) { (index, payer) throws(TestnetError) in
            let end = try await ChainEnd(addresses.parent, key: payer)
            let own = accounts.enumerated().filter { $0.offset % payers.count == index }.map(\.element.address)
            _ = try await Relay(parent: end, child: child, period: 1).leave(own)
        }
    }

    /// Takes what the council had at stake, and what its relay has left.
    ///
    /// - Returns: What has come of it.
    func close() async throws(TestnetError) -> String {
        let id = network.record.chainID
        let bond = try await parent.standing(of: id)?.bond ?? 0
        try await wait("its last checkpoint is not finalized") { () throws(TestnetError) in
            let last = try await parent.committedHeight(of: id, inNextBlock: true)
            guard try await parent.finalHeight(of: id) == last else { return false }
            do throws(TestnetError) {
                try await parent.send(RegistryCall.close(id), to: SystemAddress.chainRegistry)
                return true
            } catch {
                // A commitment was still on its way when the nodes ended.
                guard try await parent.committedHeight(of: id, inNextBlock: true) > last else { throw error }
                return false
            }
        }
        if let key = network.relay?.key, let first = parent.key {
            let relay = try await ChainEnd(addresses.parent, key: key)
            let rest = try await relay.spendable()
            if !rest.isZero { try await relay.send([], to: first.address, value: rest) }
        }
        return bond.isZero
            ? "all KLAY was withdrawn to the parent chain; the council has lost its stake"
            : "all KLAY was withdrawn to the parent chain, including the council's stake of \(bond.formattedKLAY)"
    }

    private func wait(
        _ failure: String, until condition: () async throws(TestnetError) -> Bool
    ) async throws(TestnetError) {
        try await network.wait(
            within: Self.patience, every: Self.interval, orSay: failure, "timed out after \(Self.patience.text)",
            until: condition)
    }
}

extension LocalNetwork {
    /// Who carries letters and commitments, and the key of the account that pays for it.
    var relay: (node: NodeRecord, key: AccountKey)? {
        record.nodes.lazy.compactMap { node in
            let secret = try? NodeConfiguration(file: folder.configPath(of: node.name)).relayKey
            return secret.flatMap { try? AccountKey($0) }.map { (node, $0) }
        }.first
    }
}
