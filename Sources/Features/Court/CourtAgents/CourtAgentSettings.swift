import Chain
package import ChainAccess
package import Crypto
package import Primitives

/// The role and the limits of a `CourtAgent`.
package struct CourtAgentSettings: Sendable {
    package struct Solving: Sendable {
        /// Nil for what the gas of a task costs.
        let rewardMin: UInt256?
        /// Maps the step count of a run to the first step with a false state. Nil for an honest solver.
        let lieAt: (@Sendable (UInt64) -> UInt64)?

        package init(rewardMin: UInt256? = nil, lieAt: (@Sendable (UInt64) -> UInt64)? = nil) {
            (self.rewardMin, self.lieAt) = (rewardMin, lieAt)
        }
    }

    /// Some seconds of one core.
    package static let defaultStepsMax: UInt64 = 1_000_000_000

    package let key: AccountKey
    package let account: Address
    /// Nil for a challenger.
    package var solving: Solving?
    /// If set, the agent plays the full bisection game with this many parts per round. Otherwise it has the court
    /// replay a segment as soon as that fits in a transaction.
    package var parts: UInt64?
    /// Longer runs are left to others.
    package var stepsMax = defaultStepsMax
    /// If set, the agent ignores all other tasks and their claims. It then only borrows the account, and so never
    /// cancels a transaction that it did not send.
    package var onlyTasks: [UInt64]?
    /// If set, a challenger attacks only false claims that no other account has challenged by the middle of their
    /// challenge period, and does not defend correct ones.
    package var isFallback = false
    /// For results in log lines.
    package var format = ResultFormat.hex

    package init(key: AccountKey, solving: Solving? = nil) {
        (self.key, account, self.solving) = (key, key.address, solving)
    }
}

/// The account with which a ranger challenges false claims.
package enum RangerChallenger {
    /// What the launcher gives the account for deposits and gas.
    package static let startingKLAY: UInt64 = 1_000
    package static let startingBalance: UInt256 = startingKLAY.klay

    /// It is derived from the node's key, so there is no second private key to store.
    package static func account(of key: NodeKey) throws(ChainError) -> AccountKey {
        do { return try AccountKey(keccak256(Bytes("firetower/challenger".utf8) + key.secret.bytes)) } catch {
            throw .failed("cannot derive the challenger's account", reason: "\(error)")
        }
    }
}
