import ABI
import Chain
import ChainRPC
import ChildChainContracts
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

extension RPCContext {
    /// Nil if the child has none.
    ///
    /// - Precondition: This chain has the `rewardTokens` amendment.
    func rewardToken(ofChild id: UInt64, at height: Height) throws(RPCError) -> RewardTokenReport? {
        let (token, bridge) = try view(RegistryABI.rewardToken, id, of: SystemAddress.chainRegistry, at: height)
        return token == .zero ? nil : try rewardToken(token, bridge: bridge, at: height)
    }

    func rewardToken(_ token: Address, bridge: Address, at height: Height) throws(RPCError) -> RewardTokenReport {
        var report: RewardTokenReport = .init(address: token, bridge: bridge)
        report.name = try view(RewardTokenABI.name, (), of: token, at: height)
        report.symbol = try view(RewardTokenABI.symbol, (), of: token, at: height)
        report.perBlock = try view(RewardTokenABI.perBlock, (), of: token, at: height)
        let supply: UInt256 = try view(RewardTokenABI.totalSupply, (), of: token, at: height)
        // A cheat code can set a balance above the supply.
        report.circulating = try supply - min(supply, view(RewardTokenABI.balanceOf, bridge, of: token, at: height))
        return report
    }

    private func view<Input, Output>(
        _ method: ABIMethod<Input, Output>, _ input: Input, of contract: Address, at height: Height
    ) throws(RPCError) -> Output {
        let output: Bytes = try ask(contract, method.data(input), at: height)
        do throws(ABIError) { return try method.decode(output) } catch {
            throw .server("\(method.declaration.name) of \(contract) returned invalid data: \(error)")
        }
    }
}
