import ABI
import Chain
package import ChainAccess
import Crypto
package import OffChain
package import Primitives

/// What the contract stores about a coin.
package struct CoinState: Hashable, Sendable {
    package struct Exit: Hashable, Sendable {
        package let claim: CoinHolding
        /// The block that gave the coin to the previous owner, according to the claimant.
        package let parent: UInt64
        /// Later blocks do not count.
        package let last: UInt64
        package let deadline: ChainInstant
        package let challenger: Address?
    }

    package let amount: UInt256
    /// The owner after block `through`.
    package let checkpoint: CoinHolding
    package let through: UInt64
    package let exit: Exit?

    /// Whether the coin was deposited, and has not been paid out.
    package var isLive: Bool { checkpoint.owner != .zero }
    package var isPaidOut: Bool { !isLive && !amount.isZero }
}

/// One deployment. Its address follows from its code and terms, so the operator can deploy it again after a rollback.
package struct PlasmaContract: Sendable {
    package let address: Address
    package let operatorAccount: Address
    /// In blocks and in seconds.
    package let challengePeriod: UInt64
    package let creationCode: Bytes
    package let proxy: DeploymentProxy
    package let domain: PlasmaDomain

    /// 0.1 KLAY, for an exit and for a challenge that can be answered.
    package static let bond: UInt256 = 100_000_000_000_000_000
    package static let challengePeriods: ClosedRange<UInt64> = 8...1_000_000
    package static let defaultChallengePeriod: UInt64 = 60
    private static let callsPerRequestMax = 100

    /// - Parameter code: The compiled contract, without arguments.
    package init(code: Bytes, operator account: Address, challengePeriod: UInt64, chainID: UInt64) throws(ChainError) {
        (operatorAccount, self.challengePeriod, proxy) = (account, challengePeriod, try DeploymentProxy())
        creationCode = code + ABIValue.encode([account.abiValue, challengePeriod.abiValue, Self.bond.abiValue])
        address = proxy.address(of: creationCode)
        domain = PlasmaDomain(chainID: chainID, contract: address)
    }

    package func states(
        of coins: [CoinID], at block: BlockID, on chain: some ChainView
    ) async throws(ChainError) -> [CoinState] {
        var states: [CoinState] = []
        for start in stride(from: 0, to: coins.count, by: Self.callsPerRequestMax) {
            let part = Array(coins[start...].prefix(Self.callsPerRequestMax))
            let exits = try await chain.read(PlasmaABI.exits, each: part, of: address, at: block)
            for (coin, exit) in zip(try await chain.read(PlasmaABI.coins, each: part, of: address, at: block), exits) {
                let open = CoinState.Exit(
                    claim: CoinHolding(exit.0, since: exit.1), parent: exit.2, last: exit.4,
                    deadline: ChainInstant(packed: exit.5), challenger: exit.6 == .zero ? nil : exit.6)
                states.append(
                    CoinState(
                        amount: coin.0, checkpoint: CoinHolding(coin.1, since: coin.2), through: coin.3,
                        exit: exit.0 == .zero ? nil : open))
            }
        }
        return states
    }

    /// - Parameter entries: Those of the two blocks, without any that the checkpoint covers.
    package func startingExit(of coin: CoinID, parent: UInt64, received: UInt64, entries: Bytes) -> ContractCall {
        ContractCall(PlasmaABI.startExit, (coin, parent, received, entries), to: address, value: Self.bond)
    }

    package func call(_ method: PlasmaABI.Evidence, _ coin: CoinID, block: UInt64, _ entries: Bytes) -> ContractCall {
        let needsBond: Bool = method.declaration.mutability == .payable
        return ContractCall(method, (coin, block, entries), to: address, value: needsBond ? Self.bond : 0)
    }
}
