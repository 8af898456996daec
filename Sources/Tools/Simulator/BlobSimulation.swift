import Blobs
import Chain
import Consensus
import Crypto
import Node
import Primitives
import Validation

extension SimulatedScenario {
    /// An ordinary drawn scenario in which every second transaction has blobs.
    public static func drawnWithBlobs(from seed: Seed) -> SimulatedScenario {
        var (scenario, generator): (SimulatedScenario, SeededGenerator) = (drawn(from: seed), .init(seed: ~seed.value))
        (scenario.sendsBlobs, scenario.transfers) = (true, min(max(scenario.transfers, 4), 16))
        scenario.blobTime = .milliseconds(generator.oneOf([5, 25, 300]))
        // A discarded transaction whose blobs have expired cannot return, and the oracle would miss it.
        let rollsBack: Bool = scenario.accidents.contains { if case .rollback = $0.kind { true } else { false } }
        if !rollsBack, !scenario.losesLatestBlocks, generator.chance(50) { scenario.blobRetention = 4 }
        return scenario
    }
}

extension SimulatedNetwork {
    private static let sidecars: [BlobSidecar] = [.constant(1), .constant(2, count: 2)]

    /// The same transaction with one or two blobs.
    static func addingBlobs(to transaction: Transaction, of wallet: Int) -> (Transaction, BlobSidecar) {
        let sidecar: BlobSidecar = sidecars[wallet % sidecars.count]
        var content: Transaction.Content = transaction.content
        (content.kind, content.maxFeePerBlobGas, content.blobVersionedHashes) = (
            .blob, 1_000_000, sidecar.versionedHashes
        )
        return (.signed(content, by: self.wallet(wallet)), sidecar)
    }
}

extension SimulatedNetwork.Origin {
    var acceptingBlobs: Self {
        var rules: ChainRules = spec.genesis.rules
        rules.features.append(BlobRules(schedule: .prague).entry)
        let accounts: [GenesisAccount] = spec.genesis.accounts.filter { $0.address != SimulatedNetwork.counter }
        return Self(SimulatedNetwork.genesis(members: spec.genesis.council.members, rules, accounts))
    }
}

extension World {
    /// Time from the last block with blobs until every node has them.
    private static var sidecarPatience: Duration { .seconds(30) }

    /// An honest validator votes only for blocks whose sidecars are on its disk.
    mutating func checkSidecars(behind records: [VoteRecord], at index: Int) {
        guard !oracle.liars.contains(machines[index].address) else { return }
        for case .vote(let vote) in records where vote.kind == .prepare {
            guard let block = machines[index].node?.consensus.body(of: vote.block) else { continue }
            for transaction in block.transactionsNeedingSidecars(under: genesis.rules)
            where machines[index].disk.sidecars.sidecars[transaction.hash] == nil {
                oracle.report(.wrongSidecars(machine: name(index), "has voted without those of \(transaction.hash)"))
            }
        }
    }

    /// In the end, every honest node has exactly the sidecars of its latest blocks, and misses none.
    mutating func demandSidecars() {
        guard oracle.violation == nil, oracle.laxHeights.isEmpty else { return }
        let honest: [Int] = machines.indices.filter { !oracle.liars.contains(machines[$0].address) }
        _ = run(until: now + Self.sidecarPatience) { world in honest.allSatisfy { world.sidecarProblem(at: $0) == nil }
        }
        for index in honest {
            if let problem = sidecarProblem(at: index) { oracle.report(.wrongSidecars(machine: name(index), problem)) }
        }
    }

    private func sidecarProblem(at index: Int) -> String? {
        let machine: SimulatedMachine = machines[index]
        if let missing = machine.node?.missingSidecars.first { return "still misses those of block \(missing.height)" }
        var (due, blobs): ([Hash32], Int) = ([], 0)
        for sealed in machine.chain.reversed() where blobs < machine.settings.blobRetention {
            let transactions: [Transaction] = sealed.block.transactionsNeedingSidecars(under: genesis.rules)
            due = transactions.map(\.hash) + due
            blobs += transactions.reduce(0) { $0 + $1.blobVersionedHashes.count }
        }
        if let lacking = due.first(where: { machine.disk.sidecars.sidecars[$0] == nil }) {
            return "lacks those of \(lacking)"
        }
        return machine.disk.sidecars.inventory.inclusions.map(\.transaction) == due
            ? nil : "retains others than those of its latest blocks"
    }
}
