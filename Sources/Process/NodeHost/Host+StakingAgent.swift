import Chain
import ChainAccess
import ChainClient
import Configuration
import Crypto
import EVM
import EconomyAgents
import FaultProofs
import Health
import Logging
import Misconduct
import NIOCore
import Node
import Primitives
import Storage
import Validation

// The account by which this node has a part in the economy of its chain.
extension Host {
    /// - Parameter known: Faults that this node knew before it was started, oldest first. Nobody may have claimed them yet,
    ///   so it does not wait for others.
    func startStakingAgent(_ agent: StakingAgent, known: [(proof: FaultProof, fault: ProvenFault)]) {
        staking = StakingDriver(agent)
        for (proof, fault) in known { claim(proof, showing: fault, isOwn: true) }
    }

    /// Lets the staking agent look at the newest block, unless it is still at an older one.
    func runStakingAgent() {
        guard node.standstill == nil, syncReport == nil, case let circulated = byzantine.circulated,
            let consulted = staking?.beginStep(circulated: circulated)
        else { return }
        let (chain, councils) = (board.chain, node.councils)
        let era = node.eras.identity
        ledger.afterAppends {
            self.crew.read { reader in
                var (next, entry): (StakingAgent, OfferedTransaction?) = (consulted, nil)
                do throws(StorageError) {
                    let (agent, order) = try reader.read { (view) throws(StorageError) in
                        try consulted.acting(on: chain, view, councils)
                    }
                    (next, entry) = (agent, order.flatMap { reader.entries(for: [$0.envelope])[0] })
                } catch {
                    self.log.warning("cannot prepare the automatic transactions of this node's account: \(error)")
                }
                let answer = (next, entry)
                self.loop.execute { self.assumeIsolated { $0.finishStakingStep(answer.0, answer.1, in: era) } }
            }
        }
    }

    private func finishStakingStep(_ agent: StakingAgent, _ entry: OfferedTransaction?, in era: ChainIdentity) {
        staking?.finishStep(agent)
        // The chain has gone back meanwhile: what it had in mind is about blocks that are gone.
        guard node.eras.identity == era else { return staking?.rollBack() ?? () }
        if let (height, stateRoot) = agent.drill?.dueBlock, height > node.tail.height {
            hold(DrillOrder(height: height, stateRoot: stateRoot))
        }
        guard let entry else { return }
        for case .failure(let refusal) in take([entry]) {
            if case .replacementUnderpriced = refusal { staking?.noteUnderpricedReplacement(entry.sent.transaction) }
            log.warning("a transaction from this node's account was rejected: \(refusal)")
        }
    }

    /// There is no check while the agent can send its transactions.
    func stakingChecks(of settings: NodeConfiguration) async -> [HealthCheck] {
        guard let (account, own) = staking?.problem else { return [] }
        var obstacle: InclusionObstacle = own
        if obstacle.cause == .other {
            // The agent reads only the state, which shows neither the pool nor a censor.
            let chain: ChainClient = .init([RPCAddress(settings.rpc)], chainID: board.chain.rules.chainID)
            obstacle = await chain.obstacle(for: [account]) ?? obstacle
        }
        return [.agent("staking", of: settings.name, blockedBy: obstacle.message, advice: obstacle.advice)]
    }

    /// Has this member hold a drill soon.
    ///
    /// - Returns: Why it cannot; nil where it will.
    func planDrill() -> String? {
        guard staking?.isRanger == false else {
            return
                "this node has no account for drills: only validators on a chain with an economy can run one"
        }
        guard node.councils.council(at: node.tail.height + 1).member(publicKey.address) != nil else {
            return "this node is not in the council"
        }
        return staking?.requestDrill() == true ? nil : "this node is already running a drill"
    }

    /// Keeps a fault for the staking agent.
    func claim(_ proof: FaultProof, showing fault: ProvenFault, isOwn: Bool) {
        guard staking != nil else { return }
        let council = node.councils.inEra(of: proof.recovery).council(at: proof.height)
        staking?.add(StakingDriver.Fault(proof: proof, fault: fault, council: council, isOwn: isOwn))
    }
}

extension StakingAgent {
    /// What it does after the last block that `view` has.
    fileprivate func acting(
        on chain: ChainSpec, _ view: StoreView, _ councils: ProvenCouncils
    ) throws(StorageError) -> (agent: StakingAgent, order: Transaction?) {
        var agent = self
        guard let head = try view.head(at: view.stateHeight) else { return (agent, nil) }
        let ledger = PastState(view, after: head.height)
        let archive = StoredArchive(view: view, chain: chain, councils: councils)
        let order = try agent.act(after: head, reading: ledger, archive, on: chain)
        return (agent, order)
    }
}

/// The sealed blocks of this node, for its staking agent.
private struct StoredArchive: BlockArchive {
    let view: StoreView
    let chain: ChainSpec
    let councils: ProvenCouncils

    func sealedHeader(at height: Height) -> (CertifiedHeader, BlockExtension)? {
        guard let head = try? view.head(at: height), let certificate = head.certificate else { return nil }
        return (CertifiedHeader(header: head.header, certificate: certificate), head.extension)
    }

    func accessList(ofBlockAt height: Height) -> BlockAccessList? {
        guard height > 0, let block = try? view.block(at: height), let senders = try? view.senders(at: height),
            let parent = try? view.extension(at: height - 1)
        else { return nil }
        let ledger = PastState(view, after: height - 1)
        return try? effects(of: block, from: senders, reading: ledger, on: chain.inForce(after: parent)).accessList
    }

    func council(sealing height: Height) -> Council? { councils.council(at: height) }
}
