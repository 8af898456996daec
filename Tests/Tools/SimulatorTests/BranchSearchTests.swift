import Incidents
import Primitives
import Testing

struct BranchSearchTests {
    /// A node whose blocks differ from those of all other branches from `parting` on.
    private struct Chain {
        let head: Height
        var parting: Height = .max
        var branch: UInt64 = 1
        /// It fails in the rounds after these.
        var answeredRounds: Int = .max

        func hash(at height: Height) -> Hash32 { (UInt256(height < parting ? 0 : branch) << 64 + UInt256(height)).hash }
    }

    private func search(_ chains: Chain...) -> (diagnosis: Diagnosis, rounds: Int) {
        let nodes: [Survey.Node] = chains.enumerated().map { index, chain in
            var node: Survey.Node = .init(name: "n\(index)", address: .zero, isRanger: false, process: .running)
            node.status = WatchReport(headHeight: chain.head)
            node.status?.headHash = chain.hash(at: chain.head)
            return node
        }
        var search: BranchSearch = .init(Survey(nodes))
        var rounds: Int = 0
        while let questions = search.questions {
            rounds += 1
            search.record(
                zip(chains, questions).map { chain, heights in
                    rounds > chain.answeredRounds ? [] : heights.map { ($0, chain.hash(at: $0)) }
                })
        }
        return (Diagnosis(search.survey), rounds)
    }

    @Test func `without a fork, it takes one round, or none if the heads are equal`() {
        let level = search(Chain(head: 900), Chain(head: 900))
        let lagging = search(Chain(head: 900), Chain(head: 0), Chain(head: 5), Chain(head: 899))
        #expect(level.rounds == 0 && level.diagnosis.excludesFork)
        #expect(lagging.rounds == 1 && lagging.diagnosis.excludesFork)
    }

    @Test(arguments: [1, 2, 31, 32, 33, 1_024, 1_025, 1 << 62] as [Height], [0, 1, 40, 1 << 62] as [Height])
    func `finds the first height with two blocks, and who is on which branch`(parting: Height, depth: Height) {
        let found = search(
            Chain(head: parting + depth + 3), Chain(head: parting + depth, parting: parting), Chain(head: parting - 1),
            Chain(head: parting + depth / 2))
        let fork: ForkPoint? = found.diagnosis.fork
        #expect(fork?.height == parting && fork?.sides == [["n0", "n3"], ["n1"]] && fork?.isExact == true)
        #expect(found.diagnosis.uncomparedNodes.isEmpty && found.rounds < BranchSearch.roundsMax)
    }

    @Test func `the lowest of two forks counts`() {
        let fork: ForkPoint? = search(
            Chain(head: 500), Chain(head: 90, parting: 80), Chain(head: 400, parting: 7, branch: 2)
        ).diagnosis.fork
        #expect(fork?.height == 7 && fork?.sides == [["n0", "n1"], ["n2"]])
    }

    @Test func `a node that fails is not compared, and the height is exact only if its branch has another node`() {
        let failing: Chain = .init(head: 5_000, parting: 7, answeredRounds: 1)
        let alone: Diagnosis = search(Chain(head: 5_000), failing).diagnosis
        #expect(alone.fork?.isExact == false && alone.fault != nil)
        let replaced: Diagnosis = search(Chain(head: 5_000), failing, Chain(head: 5_000, parting: 7)).diagnosis
        #expect(replaced.fork?.height == 7 && replaced.fork?.isExact == true)
        #expect(replaced.uncomparedNodes.map(\.name) == ["n1"])
        #expect(!search(Chain(head: 9, answeredRounds: 0), Chain(head: 8)).diagnosis.excludesFork)
    }
}
