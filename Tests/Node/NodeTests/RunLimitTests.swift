import Chain
import Node
import Primitives
import SampleChain
import Testing
import Validation

/// A request for a run reaches the proposer after a block that the client has not seen.
struct RunLimitTests {
    private static let request: Override = Override(id: 100, .mine(step: 10, run: 1_000))

    /// The run of block 2, if block 1 has these changes.
    private static func runLength(after changes: [Override.Change]) throws -> UInt64 {
        var chain: SampleChain = try SampleChain(
            members: 1,
            changingRules: { rules in
                rules.isForDevelopment = true
                rules.hasCouncilVotes = true
                rules.hasParameterVotes = true
                rules.hasCourt = true
                rules.canHaveChildren = true
                rules.features = [.overrides]
            })
        func mine(_ overrides: [Override]) throws -> Block {
            var request: BuildRequest = chain.request()
            request.overrides = overrides
            let hosted: HostedChain = HostedChain(chain.spec, head: request.ancestry.parentHash, ledger: chain.ledger)
            return try chain.append(hosted.block(for: request, by: RuleExecutor()) { _ in .zero }.get()).block
        }
        _ = try mine(changes.enumerated().map { Override(id: UInt64($0), $1) })
        let block: Block = try mine([request])
        #expect(block.extension.cheats.overrides.map(\.id) == [request.id])
        return block.extension.runLength
    }

    @Test func `other changes leave the run whole`() throws {
        #expect(try Self.runLength(after: [.storage(SystemAddress.court, slot: 77, value: 1)]) == 1_000)
    }

    @Test(arguments: [SystemAddress.court, SystemAddress.chainRegistry])
    func `a first claim or child chain leaves no run`(contract: Address) throws {
        #expect(try Self.runLength(after: [.storage(contract, slot: 0, value: 1)]) == 0)
    }

    @Test(arguments: zip([2, 3, 500, 1_002, 1_003] as [Height], [1_000, 0, 497, 999, 1_000] as [UInt64]))
    func `a run ends before a voted change`(first: Height, expected: UInt64) throws {
        let terms: ParameterTerms = ParameterTerms(of: .blockReward)
        let vote: [Override.Change] = [
            .storage(SystemAddress.council, slot: terms.countSlot, value: 1),
            .storage(SystemAddress.council, slot: terms.firstSlot(ofTerm: 0), value: UInt256(first)),
        ]
        #expect(try Self.runLength(after: vote) == expected)
    }
}
