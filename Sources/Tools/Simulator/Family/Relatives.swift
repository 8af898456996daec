import Chain
import ChainAccess
import Crypto
import Misconduct
import Node
import Primitives
import Ranger

// What two chains need that know of each other.
extension SimulatedNetwork {
    static func parentGenesis(council count: Int, accounts: [Address: UInt256], fortune: UInt256) -> Genesis {
        var rules = ChainRules(chainID: chainID, pocFund: address("poc"), kirFund: address("kir"))
        (rules.canHaveChildren, rules.hasFixedBaseFee) = (true, true)
        rules.features = [ChainTreeRules(recoveryKey: World.decider, root: nil).entry]
        let wallets = (0..<walletCount).map { GenesisAccount(address: wallet($0).address, balance: fortune) }
        return genesis(
            council: count, rules, wallets + accounts.map { GenesisAccount(address: $0.key, balance: $0.value) })
    }

    static func childGenesis(council count: Int, below parent: Genesis) -> Genesis {
        var rules = ChainRules(
            chainID: Family.childID, blockReward: 0, pocFund: address("poc"), kirFund: address("kir"))
        rules.hasFixedBaseFee = true
        rules.parent = ParentTerms(
            chainID: parent.rules.chainID, identity: parent.hash, council: parent.council.hash,
            committeeSizeMax: UInt64(parent.rules.committeeSizeMax))
        let root = ChainTreeRules.Root(genesis: parent.hash, era: 0, recoveryKey: World.decider)
        rules.features = [ChainTreeRules(recoveryKey: World.decider, root: root).entry]
        return genesis(council: count, rules, [])
    }

    static func call(_ order: ContractCall, nonce: UInt64, gas: Gas, of key: AccountKey, on chain: UInt64)
        -> Transaction
    {
        .signed(
            Transaction.Content(
                chainID: chain, nonce: nonce, maxPriorityFeePerGas: 0, maxFeePerGas: 0, gasLimit: gas,
                to: order.to, value: order.value, data: order.data), by: key)
    }
}

extension SimulatedScenario {
    /// One of two chains that know of each other. Neither rolls back by itself: `Family` decides that for both.
    static func drawnRelative(from seed: UInt64, isParent: Bool) -> SimulatedScenario {
        var scenario = drawnSteady(from: Seed(seed))
        (scenario.transfers, scenario.transferTime, scenario.frames) = (0, .zero, .values)
        scenario.rangers = max(1, scenario.rangers)
        scenario.injections.removeAll { $0.level == .sealed }
        var generator = SeededGenerator(seed: seed ^ 0x5ea1)
        guard !isParent, scenario.council >= 4, scenario.deceivers.isEmpty, generator.chance(60) else {
            return scenario
        }
        // Nobody below is paid for blocks, so no reward can be wrong.
        let faults = Injection.Fault.allCases.filter {
            $0.levels.contains(.sealed) && $0 != .wrongReward && !$0.takesFeePayer
        }
        scenario.injections = [
            Injection(
                fault: generator.oneOf(faults), level: .sealed, height: generator.pick(3...20), seed: generator.next())
        ]
        return scenario
    }
}

extension World {
    /// Hands a transaction to two machines that are up.
    mutating func offerToSome(_ transaction: Transaction) {
        let running = machines.indices.filter { machines[$0].node != nil }
        guard !running.isEmpty else { return }
        for _ in 0..<2 { offer(transaction.envelope, at: generator.oneOf(running)) }
    }

    /// A view for a relayer that reports faults: of an honest node that has stopped at one, else of the furthest.
    func reportingView() -> SimulatedChainView? {
        let era = machines.map { $0.disk.eras.latest?.era ?? 0 }.max()
        let stopped = machines.indices.filter { index in
            !oracle.liars.contains(machines[index].address) && machines[index].disk.eras.latest?.era ?? 0 == era
                && machines[index].node?.standstill?.1.fault ?? .zero != .zero
        }
        return view(ofFurthest: stopped) ?? view()
    }

    /// A node follows a verdict of the parent chain, or its rollback.
    mutating func followVerdict(_ continuation: Continuation, at index: Int) {
        let digest = continuation.identity(of: genesis.identity).genesis
        let seal = Seal(
            validator: Self.decider.address, signature: SimulatedScheme().sign(digest, by: Self.decider))
        plan(.decided(Decision(continuation, seals: [seal])), for: index, at: now)
    }
}
