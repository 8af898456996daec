import ABI
import Chain
import ChainAccess
import ChildChainContracts
import Crypto
import FaultCatalog
import Misconduct
import Primitives
import Testing

@testable import ChildChainSimulator
@testable import Simulator

/// `RewardAudit` checks every balance and both supplies after each block of these runs.
@Suite struct RewardTokenRunTests {
    @Test func `a council that pays the reward to another account is convicted`() async throws {
        var run = try await ScriptedRun([.child, .rewardTokens], councils: [1, 4])
        try run.inject(.childForgery, .wrongReward)
        try await run.wait(for: "a verdict") { $0.child.oracle.eras.latest != nil }
        try await run.finish()
    }

    @Test func `a withdrawal and a forced exit that are rolled back are paid again once`() async throws {
        var run = try await ScriptedRun([.child, .rewardTokens], councils: [1, 1])
        let route: TokenRoute = .init(rewardsOf: run.childID, parent: run.root.sight().chainID)
        let validator: AccountKey = TreeAccounts.voters[0]
        try await run.wait(for: "a reward") { $0.child.sight().height > 0 }
        let before: Height = run.height
        let request = ContractCall(TokenRoute.request, (route.wrapped, validator.address, 7, 0, []), to: route.bridge)
        run.child.send(request, gas: 600_000, from: validator)
        func hasArrived(_ run: ScriptedRun) -> Bool {
            TokenRoute.balance(of: validator.address, in: route.original, on: run.root.sight()) == 7
        }
        try await run.wait(for: "the withdrawal", hasArrived)
        try await run.rollBack(.revert, to: before)
        try await run.wait(for: "the withdrawal to be delivered again", hasArrived)
        try run.inject(.childForgery, .wrongReward)
        try await run.wait(for: "the exit") { route.hasExited(validator.address, on: $0.root.sight()) }
        try await run.rollBack(.revert, to: run.height - 1)
        try await run.finish(having: "reward tokens whose withdrawal was rolled back")
        #expect(route.hasExited(validator.address, on: run.root.sight()))
    }
}
