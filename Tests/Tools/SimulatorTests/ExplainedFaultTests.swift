import FaultCatalog
import FaultProofs
import Misconduct
import Node
import SystemContracts
import Testing

@testable import Simulator

/// What people read of each fault of the catalogue, after it was committed in a network.
@Suite struct ExplainedFaultTests {
    struct Example: Sendable, CustomTestStringConvertible {
        let fault: FaultKind
        let level: FaultLevel
        /// In the headline.
        let words: String

        var testDescription: String { "\(fault.rawValue) \(level.rawValue)" }
    }

    static let examples = FaultKind.withoutBlobs.flatMap { fault in
        fault.levels.compactMap { level in
            words(for: fault, level).map { Example(fault: fault, level: level, words: $0) }
        }
    }

    /// Nil where nothing can be proven.
    private static func words(for fault: FaultKind, _ level: FaultLevel) -> String? {
        switch fault {
        case .wrongStateRoot, .hiddenMint: "but its state root does not match its transactions"
        case .wrongTransactionsRoot: "but its transactions root does not match its transactions"
        case .badTransactionSignature: "but one of its transactions has an invalid signature"
        case .nonceReplay: "but one of its transactions has a wrong nonce"
        case .overspend: "but the sender of one of its transactions cannot pay for it"
        // A refused proposal comes without the list that says whom it pays.
        case .wrongReward where level == .proposal: "does not match its transactions and the block reward"
        case .wrongReward: "but it pays the proposer's reward to another account"
        case .wrongStorageWrite where level == .proposal, .wrongFeePayer where level == .proposal:
            "does not match its transactions and the block reward"
        case .forgedFeePayer: "but one of its transactions charges a fee payer that has not signed it"
        case .replacedKey: "but one of its transactions is not signed by its sender's current key"
        case .wrongStorageWrite, .wrongFeePayer: "but it lists a change that its transactions did not make"
        case .wrongProposer: "but it was another validator's turn"
        case .fork, .crossRoundFork: "Two blocks were sealed at height"
        case .equivocatingProposer: "made two proposals"
        case .doubleCommit: "committed to two blocks"
        case .amnesia: "committed to a block and omitted it from a later round change"
        case .unjustifiedProposal: "without a valid justification"
        case .tooFewSeals, .silentValidator, .silentProposer, .lyingRanger, .censorship, .custom: nil
        // These need another chain, so `BlobFaultTests` has them.
        case .wrongBlobGas, .wrongExcessBlobGas, .tooManyBlobs, .lowBlobFeeCap, .unpaidBlobFee, .wrongBlob,
            .unsignedWrongBlob, .withheldBlob:
            nil
        }
    }

    /// A fork breaks what every other run is held to, so it has one of its own.
    private func forked(by fault: FaultKind) -> World {
        var scenario = SimulatedScenario(seed: Seed(1))
        (scenario.council, scenario.rangers) = (4, 2)
        scenario.delay = 1...30
        scenario.safetyPhase = .seconds(60)
        scenario.injections = [Injection(fault: fault, level: .fork, height: FaultRun.height, seed: 1)]
        var world = World(scenario)
        _ = world.run(until: .seconds(30)) { world in
            world.machines.prefix(4).allSatisfy { $0.chain.count >= FaultRun.height }
        }
        _ = world.run(until: world.now + .seconds(3))
        return world
    }

    @Test(arguments: examples)
    func `says what was done`(example: Example) throws {
        let world =
            example.level == .fork
            ? forked(by: example.fault) : try FaultRun(example.fault, example.level, seed: 1).world
        var headlines: [String] = []
        // Only the nodes that were first to find the fault have asked for the access list.
        for machine in world.machines {
            let node = try #require(machine.node)
            for (proof, fault) in machine.disk.proofs {
                let explanation = explain(
                    proof, showing: fault, on: world.genesis.spec, accessList: node.accessList(of: fault.block))
                headlines.append(explanation.headline)
                #expect(
                    example.fault.proofs.contains { $0.fits(kind: fault.kind.name, rule: fault.rule) },
                    "\(fault.kind.name) \(fault.rule) is not said to come of \(example.fault.rawValue)")
            }
        }
        #expect(headlines.contains { $0.contains(example.words) }, "\(headlines)")
    }
}
