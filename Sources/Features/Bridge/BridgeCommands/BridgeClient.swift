import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainCommands
import ChildChainService
import Configuration
import Crypto
import Launcher
import NodeAPI
import Primitives

/// The token bridge (contracts/TokenBridge.vy) between a network and one of its child chains.
///
/// It keeps no state of its own: everything is read from the two chains each time.
struct BridgeClient: Sendable {
    /// How far the deployment has come.
    enum Stage: String, Sendable {
        case notDeployed
        /// The contract exists on one chain only.
        case incomplete
        /// Both contracts exist, and their handshake messages have not all been delivered.
        case opening
        case open
    }

    let parent: BridgeSide
    let child: BridgeSide
    let contracts: BridgeContracts
    /// Signs transactions on both chains. Nil for a read-only client.
    private let key: AccountKey?

    /// The address of the bridge contract on both chains, whether or not it is deployed.
    private(set) var address: Address

    init(parent: any NetworkView, child: any NetworkView, key: AccountKey? = nil) throws {
        (self.parent, self.child) = try (BridgeSide(.parent, of: parent), BridgeSide(.child, of: child))
        contracts = try BridgeContracts(parent: self.parent.chainID, child: self.child.chainID)
        (self.key, address) = (key, contracts.bridge)
    }

    /// The client of another bridge between the same chains: that of the child's reward token.
    func using(_ bridge: Address) -> BridgeClient {
        var client: BridgeClient = self
        client.address = bridge
        return client
    }

    func side(_ role: BridgeSide.Role) -> BridgeSide { role == .parent ? parent : child }

    /// A `bridge` command for this pair of chains, in backticks.
    func command(_ arguments: String) -> String { child.network.command("bridge \(arguments)") }

    var signer: AccountKey {
        guard let key else { preconditionFailure("a read-only client sends no transactions") }
        return key
    }

    var sender: Address { signer.address }

    func stage() async throws(ChainError) -> Stage {
        var isOpen: [Bool] = []
        for side in [parent, child] {
            if let flag = try await side.view(BridgeABI.isOpen, (), of: address) { isOpen.append(flag) }
        }
        return switch isOpen.count {
        case 0: .notDeployed
        case 1: .incomplete
        default: isOpen.contains(false) ? .opening : .open
        }
    }

    // MARK: The link between the chains

    /// Why no message can be delivered between the two chains any more; nil if messages can be delivered.
    ///
    /// The bridge contract cannot detect most of these cases, and would lock tokens that never arrive.
    func brokenLink() async throws(ChainError) -> String? {
        let ancestors = try await parent.chain.withAncestors()
        if let frozen = try await (ancestors + [child.chain]).firstFrozenChain() {
            return
                "chain \(frozen) is frozen, and can neither send nor receive messages. Assets leave it only by a forced "
                + "exit: see `\(Invocation.alone("exit --help"))`"
        }
        let recreate =
            "Tokens that were sent to the child chain cannot be withdrawn any more. To give them up and create the "
            + "chain again: \(child.network.command("reset --force")), then \(child.network.command("up"))"
        let root = ancestors[0]
        let (rules, rootGenesis) = try await (child.chain.genesis().rules, root.genesis())
        let canFollow = rules.tree?.root?.genesis == rootGenesis.hash && rules.tree?.recoveryKey != nil
        guard try await root.eraIdentity(since: rootGenesis.identity) == rules.parent?.identity || canFollow else {
            return
                "chain \(root.chainID) was rolled back or replaced after \(child.name) was created, so no message can be "
                + "delivered between them. \(recreate)"
        }
        guard try await parent.chain.registration(of: child.chainID) != nil else {
            return "\(child.name) is not registered on \(parent.name). \(child.network.command("up")) registers it"
        }
        for (source, target) in [(parent, child), (child, parent)] {
            // In this order, because both counts only grow unless a chain is rolled back.
            let received = try await target.chain.messageCounts(with: source.chainID).received
            let sent = try await source.messagesSent(to: target.chainID, expected: received)
            guard received > sent else { continue }
            if canFollow, source.role == .parent {
                return "\(child.name) has not followed the rollback of \(parent.name) yet. Try again in a moment"
            }
            return "\(target.name) has received \(received.counted("message")), but \(source.name) has sent only "
                + "\(sent.grouped): it was restored to an earlier state. \(recreate)"
        }
        return nil
    }

    func requireWorkingLink() async throws(ChainError) {
        if let reason = try await brokenLink() { throw .failed("the bridge cannot be used", reason: reason) }
        for nodes in nodesOfBothChains { try await Submissions.involve(nodes) }
    }

    var nodesOfBothChains: [[RPCAddress]] {
        [parent, child].map { side in
            side.network.record.nodes.filter { side.network.presence(of: $0) != .stopped }.map(side.network.address)
        }
    }

    /// What the child's nodes report about a relayer that is stopped or behind; nil if they report nothing.
    func relayerProblem() async -> String? { await FamilySurvey.above(child.network)?.problem }

    // MARK: Deployment

    /// Deploys whatever is missing on either chain, and waits until the bridge is open.
    ///
    /// - Returns: The chains on which the bridge did not exist before.
    func deploy(
        timeout: Duration, report: (String) -> Void
    ) async throws(ChainError) -> [BridgeSide.Role] {
        try await requireWorkingLink()
        var missing: [BridgeSide] = []
        for side in [parent, child] where try await !side.hasCode(at: address) { missing.append(side) }
        // Nothing is sent to the child chain either if the account has no KLAY on the parent.
        if missing.first?.role == .parent { try await parent.requireGasMoney(sender) }
        for side in missing { report("Deploying the bridge on \(side.name).") }
        // A failure on one chain does not cancel the other, so that no transaction is left pending.
        let failures: [BridgeSide.Role: ChainError] = await withTaskGroup(of: (BridgeSide.Role, ChainError?).self) {
            group in
            for side in missing {
                group.addTask {
                    do throws(ChainError) { try await deploy(on: side, timeout: timeout) } catch {
                        return (side.role, error)
                    }
                    return (side.role, nil)
                }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
        if let failure = failures[.parent] ?? failures[.child] { throw failure }
        // The handshake is in flight, also if an earlier command has deployed the contracts.
        Submissions.record(address.hex, advice: "See in \(command("status")) whether the bridge opens.")
        guard
            try await child.chain.waitForBlocks(
                atMost: timeout, until: { () async throws(ChainError) in try await stage() == .open })
        else {
            throw .failed(
                "the bridge is deployed, but did not open within \(timeout.text)",
                reason: "\(await relayerProblem() ?? "its handshake messages are still in flight"). "
                    + "Run \(command("deploy")) again to keep waiting")
        }
        return missing.map(\.role)
    }

    /// The order of the chains does not matter: the contract that is created last greets one that exists.
    private func deploy(on side: BridgeSide, timeout: Duration) async throws(ChainError) {
        if side.role == .child {
            try await awaitFirstKLAY(timeout: timeout)
            try await side.requireGasMoney(sender)
        }
        do throws(ChainError) {
            try await DeploymentProxy().deploy(contracts.creationCodes, on: side.chain, from: signer)
        } catch {
            throw try await side.explained(error, payer: sender)
        }
    }

    /// Accounts on a new child chain get their KLAY by messages from the parent, which may still be in flight. Installing
    /// the CREATE2 proxy, which an older child lacks, costs KLAY even on a chain without fees.
    private func awaitFirstKLAY(timeout: Duration) async throws(ChainError) {
        let sent = try await parent.chain.messageCounts(with: child.chainID).sent
        let isSettled = try await child.chain.waitForBlocks(atMost: timeout) { () async throws(ChainError) in
            if try await !child.chain.balance(of: sender).isZero { return true }
            return try await child.chain.messageCounts(with: parent.chainID).received >= sent
        }
        guard !isSettled else { return }
        throw .failed(
            "\(sender.checksummed) has no KLAY on \(child.name) after \(timeout.text)",
            reason: "\(await relayerProblem() ?? "messages from the parent chain are still in flight"). "
                + "Run \(command("deploy")) again to continue")
    }

}
