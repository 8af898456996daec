import ABI
import Chain
import ChainAccess
import Crypto
import EVM
import FaultCatalog
import Governance
import Incidents
import Lab
import Misconduct
import Plans
import Primitives

// The genesis of a scenario that has settings or changes its council, and the votes of that council.
extension LabRun {
    private static let voteGas: Gas = 4_000_000
    /// A vote can be lost with the node that has taken it.
    private static let voteInterval: Duration = .seconds(1)
    private static let ticksPerSurvey: Int = 10
    /// The number of the first account that votes for a validator.
    private static let firstVoter: Int = 300

    static func voter(of machine: Int) -> AccountKey { SimulatedNetwork.rangerAccount(firstVoter + machine) }

    /// A chain with the launcher's rules. Nil if the plain chain of the simulator serves, which runs faster.
    ///
    /// - Parameter names: By machine, the names of the validators.
    static func origin(of scenario: Scenario, names: [String], hasOverrides: Bool = false) throws(LabRefusal)
        -> SimulatedNetwork.Origin?
    {
        let needsBlobs: Bool = scenario.steps.contains { step in
            guard case .inject(let fault, _, _) = step.disruption else { return false }
            return FaultKind(rawValue: fault)?.needsBlobs == true
        }
        guard
            needsBlobs || hasOverrides || scenario.hasCensorship || scenario.settings?.concernsChain == true
                || scenario.steps.contains(where: { $0.disruption.motion != nil })
        else {
            return nil
        }
        let settings: NetworkSettings = scenario.settings ?? .init(manifest: [])
        var rules: ChainRules = SimulatedNetwork.treeRules(
            chainID: SimulatedNetwork.chainID, root: nil,
            features: [.klaytnTransactions] + (hasOverrides ? [.cheatCodes] : []))
        // As on processes, rangers then get copies of pending transactions.
        rules.isForDevelopment = hasOverrides || scenario.hasCensorship
        rules.committeeSizeMax = settings.committeeSizeMax ?? rules.committeeSizeMax
        rules.blockReward = settings.blockReward ?? rules.blockReward
        rules.rewardSplit = settings.rewardSplit ?? rules.rewardSplit
        if let entry = settings.hardfork?.entry { rules.features.append(entry) }
        rules.codeBytesMax = settings.codeBytesMax ?? rules.hardfork.codeBytesMax
        rules.canHaveChildren = rules.hardfork.childrenProblem == nil
        if rules.hardfork.needsExactHeaders { rules.features.append(.exactHeaders) }
        if rules.hardfork < .london { rules.hasFixedBaseFee = true }
        // Other scenarios keep their genesis, and with it their runs.
        if needsBlobs, rules.hardfork >= .cancun {
            rules.features.append(BlobRules(schedule: BlobSchedule(rules.hardfork)).entry)
        }
        let members: [CouncilMember] = names.indices.filter { !scenario.newcomers.contains(names[$0]) }.map {
            CouncilMember(publicKey: SimulatedNetwork.nodeKey($0), rewardAddress: voter(of: $0).address)
        }
        let accounts: [GenesisAccount] =
            TreeAccounts.funded
            + names.indices.map { GenesisAccount(address: voter(of: $0).address, balance: TreeAccounts.balance) }
            + [GenesisAccount(address: SimulatedNetwork.counter, nonce: 1, code: SimulatedNetwork.counterCode)]
        do {
            let genesis: Genesis = try .init(
                rules: rules, council: Council(members), timestampMilliseconds: World.epoch - 1_000,
                gasLimit: settings.gasLimit ?? 60_000_000, baseFeePerGas: rules.hardfork < .london ? 0 : 1_000_000_000,
                accounts: accounts)
            return SimulatedNetwork.Origin(genesis, hasElectedCouncil: true)
        } catch {
            throw .genesis("\(error)")
        }
    }

    /// Plans the motion, and runs the network until the council has passed it.
    ///
    /// - Returns: Why it has not, or nil.
    mutating func vote(for motion: CouncilMotion) -> String? {
        let rules: ChainRules = world.genesis.rules
        let request: CouncilChange.Request = request(for: motion)
        let end: Duration = time + CouncilChange.settlingTimeMax
        while time < end, CouncilChange.isUnsettled(request, under: rules, in: diagnosis) {
            for _ in 0..<Self.ticksPerSurvey {
                advance()
                observe()
            }
        }
        do throws(PlanRefusal) {
            let change: CouncilChange = try .init(request, under: rules, hasTwins: hasTwins, in: diagnosis)
            guard let entry = change.entry else { return change.redundancy }
            guard castVotes(for: motion, at: index(of: entry), until: scenario.patience) else {
                return "it did not finish within the scenario's timeout"
            }
            try CouncilChange.confirm(request, in: diagnosis)
        } catch { return error.reason }
        return nil
    }

    private func request(for motion: CouncilMotion) -> CouncilChange.Request {
        switch motion {
        case .addNew(let name), .add(let name):
            let leader: Int = index(of: diagnosis.leader?.name ?? name)
            return .add(world.machines[index(of: name)].address, committeeSize: nextCouncil(at: leader).committeeSize)
        case .remove(let name): return .remove([world.machines[index(of: name)].address])
        case .set(let parameter, let values): return .set(parameter, values)
        }
    }

    /// Sends the votes to one machine, until that reports the motion to be in force.
    ///
    /// - Returns: False if it has not by the deadline.
    mutating func castVotes(for motion: CouncilMotion, at entry: Int, until deadline: Duration) -> Bool {
        let decision: CouncilDecision =
            switch motion {
            case .addNew(let name), .add(let name):
                .add(SimulatedNetwork.nodeKey(index(of: name)), rewardAddress: Self.voter(of: index(of: name)).address)
            case .remove(let name): .remove(world.machines[index(of: name)].address)
            case .set(let parameter, let values): .set(parameter, values, from: 0)
            }
        let call: ContractCall = .init(to: SystemAddress.council, data: decision.vote(agrees: true))
        hasSubmitted = true
        var due: Duration = time
        while case let state = state(for: decision, at: entry), !state.isInForce(decision) {
            if time >= due {
                for machine in indices where state.voters.contains(world.machines[machine].address) {
                    send(call, from: Self.voter(of: machine), to: entry)
                }
                due = time + Self.voteInterval
            }
            let head: Hash32 = world.machines[entry].disk.store.tail.hash
            while time < due, world.machines[entry].disk.store.tail.hash == head {
                guard seen.now <= deadline, world.oracle.violation == nil else { return false }
                advance()
                observe()
            }
        }
        return true
    }

    private mutating func send(_ call: ContractCall, from key: AccountKey, to machine: Int) {
        let content: Transaction.Content = SimulatedNetwork.content(
            of: call, nonce: world.sight().account(key.address).nonce, gas: min(Self.voteGas, world.genesis.gasLimit),
            under: world.genesis.rules)
        world.offer(Transaction.signed(content, by: key).envelope, at: machine)
    }

    func nextCouncil(at machine: Int) -> Council {
        world.council(at: world.machines[machine].disk.store.tail.height + 1, of: machine)
    }

    private func state(for decision: CouncilDecision, at machine: Int) -> CouncilState {
        var state: CouncilState = .init(nextCouncil(at: machine))
        if let input = CouncilState.parameterInput(for: decision) {
            state.values = world.sight().read(CouncilABI.parameter, input, of: SystemAddress.council) ?? []
        }
        return state
    }
}
