import ABI
import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import Crypto
import EVM
import Primitives
import Simulator

// The last chain of the tree is frozen, and its users withdraw. A rollback can undo both, so all is read from the chains.
extension CombinedSimulation {
    /// Creates a contract with the call's value: PUSH4 (PUSH1 1, PUSH0, RETURN), PUSH0, MSTORE, PUSH1 4, PUSH1 28,
    /// CALLVALUE, CREATE.
    static let factoryCode: Bytes = [0x63, 0x60, 1, 0x5f, 0xf3, 0x5f, 0x52, 0x60, 4, 0x60, 28, 0x34, 0xf0]
    /// A chain can be closed only while its last checkpoint is final.
    private static let closingTime: Duration = .seconds(12)
    private static let exitInterval: Duration = .seconds(1)

    private var last: Int { worlds.count - 1 }
    private var lastID: UInt64 { worlds[last].genesis.rules.chainID }

    mutating func startFreeze() -> Bool {
        guard !operations.isFrozen, let council = steadyCouncil(on: last) else { return false }
        if council.members.count == 1 { return injectFault(.childForgery, on: last, mayFreeze: true) }
        operations.closingUntil = now + Self.closingTime
        return true
    }

    /// - Returns: The last good block if the chain is frozen, unless the chain has discarded that block.
    mutating func followFreeze() -> Sight? {
        guard last > 0 else { return nil }
        let parent: Sight = worlds[last - 1].sight()
        if operations.isFrozen != parent.isFrozen(lastID) {
            operations.isFrozen.toggle()
            (operations.lastDisturbance, operations.closingUntil) = (now, .zero)
            if operations.isFrozen { operations.done.append(.freeze) }
            note(
                !operations.isFrozen
                    ? "a freeze that was rolled back"
                    : worlds[last].oracle.needsRecovery ? "a freeze after a forgery" : "a freeze by the owner")
        }
        guard operations.isFrozen,
            let (_, hash, _) = parent.read(RegistryABI.latest, lastID, of: SystemAddress.chainRegistry)
        else { return nil }
        let blocks: [Block] = [worlds[last].origin.block] + worlds[last].oracle.sealedBlocks.map(\.block)
        return blocks.last { $0.hash == hash }.flatMap(worlds[last].sight(after:))
    }

    /// Models `exit`. It sends every call that the parent would accept, so a claim that can be paid twice is.
    mutating func stepExits(after audit: TreeAudit) async {
        guard operations.isFrozen || now < operations.closingUntil, now >= operations.nextExit,
            let parent = worlds[last - 1].clientView(), let child = worlds[last].clientView()
        else { return }
        operations.nextExit = now + Self.exitInterval
        do throws(ChainError) {
            _ = try await operations.exitSender.update(on: parent)
            if !operations.isFrozen {
                operations.lastDisturbance = now
                let call: ContractCall = .registry(RegistryABI.forceClose.data((lastID, .max)))
                worlds[last - 1].send(call, gas: 1_000_000, from: TreeAccounts.founder)
            } else if operations.exitSender.pending.isEmpty {
                for (subject, call) in try exits(after: audit, provenBy: child) {
                    guard let gas = try? parent.estimateGas(of: call, from: operations.exitSender.account) else {
                        continue
                    }
                    try await operations.exitSender.submit(call, gasLimit: gas, on: parent)
                    note("a forced exit of \(subject)")
                }
            }
        } catch {
            worlds[last - 1].record("exit: \(error)")
        }
        worlds[last - 1].accept(parent)
    }

    private func exits(after audit: TreeAudit, provenBy child: SimulatedChainView) throws(ChainError) -> [(
        subject: String, call: ContractCall
    )] {
        let good: Sight = audit.chains[last].sight
        let wallets: [Address] = vaults.indices.map { SimulatedNetwork.wallet($0).address }
        let header: Bytes = good.block.header.rlp
        func witness(of accounts: [Address], mailbox slot: UInt256) throws(ChainError) -> [Bytes] {
            var nodes: [Bytes] = try child.witness(of: SystemAddress.mailbox, [slot], at: good.height)
            for account in accounts { nodes += try child.witness(of: account, [], at: good.height) }
            return nodes
        }
        var calls: [(String, ContractCall)] = try SimulatedBridge.route
            .exits(of: SimulatedBridge.owners, after: good, provenBy: child).map { ("tokens", $0) }
        if let route = audit.rewards.last?.route {
            calls += try route.exits(of: RewardAudit.holders, after: good, provenBy: child).map {
                ("reward tokens", $0)
            }
        }
        for account in wallets + vaults.joined() where !good.account(account).balance.isZero {
            let nodes: [Bytes] = try witness(of: [account], mailbox: ExitProof.beneficiarySlot(of: account))
            if wallets.contains(account) {
                calls.append(
                    ("an account", .mailbox(MailboxCall.leave(lastID, account, header: header, witness: nodes))))
            } else {
                let proof: Bytes = ExitProof(headers: [header], witness: nodes).encoded
                calls.append(
                    ("a factory's contract", .mailbox(MailboxABI.leaveContract.data(([lastID], account, proof)))))
            }
        }
        let messages: [Letter] = Array(audit.inTransit(from: last - 1, to: last).prefix(8))
        guard !messages.isEmpty else { return calls }
        let nodes: [Bytes] = try witness(
            of: wallets, mailbox: Lane(to: audit.chains[last - 1].sight.chainID).receivedSlot)
        return calls + [
            (
                "messages in transit",
                .mailbox(MailboxCall.takeBack(messages, from: lastID, header: header, witness: nodes))
            )
        ]
    }
}
