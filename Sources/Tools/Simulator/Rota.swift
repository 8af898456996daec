import Chain
import Crypto
import EVM
import FaultCatalog
import Misconduct
public import Primitives
import Validation

/// Another council takes over: these machines have its seats from a height on.
public struct Handover: Sendable, Hashable {
    public var first: Height
    /// Ascending.
    public var seats: [Int]

    public init(first: Height, seats: [Int]) {
        self.first = first
        self.seats = seats
    }
}

/// Who is in the council at which height of a run. Machines learn it from the chain, oracles look here.
///
/// On the chain it is a contract that the chain asks at the end of each block, as one with votes and stakes would be.
struct Rota: NativeContract {
    private struct Term: Sendable {
        let first: Height
        let council: Council
        let encoded: Bytes
    }

    static let address = SimulatedNetwork.address("rota")
    /// Ascending; the first is that of genesis.
    private var terms: [Term]

    /// - Precondition: The handovers ascend, and each has seats.
    init(_ genesis: Genesis, _ handovers: [Handover] = []) {
        terms = [Term(first: 0, council: genesis.council, encoded: genesis.council.rlp)]
        for handover in handovers {
            guard let council = try? Council(handover.seats.map(SimulatedNetwork.member)) else {
                preconditionFailure("a council has a member, and each of them once")
            }
            terms.append(Term(first: handover.first, council: council, encoded: council.rlp))
        }
    }

    private func term(at height: Height) -> Term { terms.last { $0.first <= height } ?? terms[0] }

    func council(at height: Height) -> Council { term(at: height).council }

    /// Whether it is the same council throughout.
    var isSteady: Bool { terms.count == 1 }

    func price(ofInput byteCount: Int) -> Gas { 0 }

    func run<State: StateReader>(
        _ call: NativeCall, in journal: inout Journal<State>, gas: inout GasMeter
    ) throws(NativeFailure<State.Failure>) -> Bytes {
        term(at: call.block.number + 1).encoded
    }
}

extension ChainSpec {
    /// The same chain with a council that changes by `rota`.
    func ruled(by rota: Rota) -> ChainSpec {
        var spec = self
        spec.natives = natives.with(rota, at: Rota.address)
        // The rota stays as it is: whoever decides that the chain goes on names the council that it has.
        spec.succession = Succession(
            .bySystem(to: Rota.address, []), outcome: { ChainSpec.Succession.Outcome(council: try? Council(rlp: $0)) },
            replacement: { _, _ in .bySystem(to: Rota.address, []) })
        return spec
    }
}

extension SimulatedScenario {
    /// Lets members come and go at random heights. Somebody stays each time, so that the new council has the chain.
    mutating func drawHandovers(_ generator: inout SeededGenerator) {
        rangers += Int(generator.pick(0...3))
        let slanderers = Set(injections.filter { $0.fault == .lyingRanger }.compactMap(\.actor))
        let liars = max(deceivers.count, Set(injections.compactMap(\.actor)).subtracting(slanderers).count)
        // Whoever forgets what it has signed needs others who know.
        let forgets = accidents.contains { accident in
            switch accident.kind {
            case .lostData, .lostVotes, .damagedVotes, .restoredDisk: true
            default: false
            }
        }
        let least = max(3 * liars + 1, forgets ? 4 : 1)
        // Nobody speaks with a ranger that has told lies.
        let machines = (0..<council + rangers).filter { !slanderers.contains(SimulatedNetwork.nodeKey($0).address) }
        guard least <= machines.count else { return }
        var (first, seats) = (Height(1), Array(0..<council))
        for _ in 0..<Self.handoversMax {
            first += generator.pick(1...8)
            let old = generator.shuffled(seats)
            let staying = old.prefix(Int(generator.pick(1...UInt64(old.count))))
            let others = generator.shuffled(machines.filter { !staying.contains($0) })
            let joining = Int(generator.pick(0...UInt64(others.count)))
            let next = (staying + others.prefix(max(joining, least - staying.count))).sorted()
            guard next != seats else { continue }
            seats = next
            handovers.append(Handover(first: first, seats: seats))
        }
    }

    private static let handoversMax = 48
}
