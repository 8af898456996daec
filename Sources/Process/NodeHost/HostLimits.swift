import Chain
import Configuration
package import Consensus
import EthRPC
import NIOCore
import Node
import Primitives
import RPCServer
import ToolProfiles

extension NodeConfiguration {
    /// The limits of the node's pool.
    var poolLimits: PoolLimits { poolLimits(isFork: false) }

    func poolLimits(isFork: Bool) -> PoolLimits {
        var limits = PoolLimits()
        // Real blocks have tips of zero, and several transactions of one delegated account.
        if isFork { (limits.isDefensive, limits.tipMin) = (false, 0) }
        limits.allowsUnprotected = self.allowUnprotected
        limits.dropsUnminable = emulation.profile.isDevelopmentNode
        limits.dropsUnderpriced = emulation.profile.dropsUnderpriced
        limits.ranking = emulation.profile.ordersByArrival ? .arrival : .tip
        (limits.checksBalances, limits.autominedMax) = (self.poolBalanceChecks, self.automineTransactionsMax ?? .max)
        limits.replacesAtAnyHigherPrice =
            emulation.profile.replacesAtAnyHigherPrice && self.limits[.poolReplacementPercent] == nil
        if let open = emulation.profile.openPool {
            (limits.isDefensive, limits.tipMin) = (false, 0)
            (limits.envelopeBytesMax, limits.perSenderMax) = (Transaction.envelopeBytesMax, open.perSenderMax)
            limits.authorizationsMax = open.authorizationsMax
        }
        for (limit, value) in self.limits { limit.set(value, in: &limits) }
        return limits
    }

    /// The limits of its JSON-RPC.
    func rpcLimits(isFork: Bool, transactionGasMax: Gas) -> RPCLimits {
        var limits = RPCLimits()
        limits.admitFaultProofs()
        if self.limits[.requestBytesMax] != NodeLimit.requestBytesMax.range.upperBound {
            limits.bodyBytesAdvice = "raise limits.requestBytesMax, or start anvil with --no-request-size-limit"
        }
        // What a block accepts can be called and estimated. A disabled gas limit must not let a call run for minutes.
        limits.callGasMax = max(limits.callGasMax, min(transactionGasMax, ChainParameter.gasLimits.upperBound))
        // A call keeps its worker while it fetches hundreds of values, one after the other.
        if isFork { (limits.workerThreads, limits.answerTimeout) = (16, .minutes(10)) }
        for (limit, value) in self.limits { limit.set(value, in: &limits) }
        return limits
    }

    /// The same on the chain of `genesis`. From Amsterdam on, a transaction may have all of a block's gas, so the cap of
    /// calls follows the block gas limit unless the user has set it.
    func rpcLimits(isFork: Bool, genesis: Genesis) -> RPCLimits {
        var limits: RPCLimits = rpcLimits(isFork: isFork, transactionGasMax: genesis.rules.transactionGasMax)
        let configured: Gas? = self.limits[.callGasMax]
        // `allowCallsOfBlockSize` writes this value on the user's behalf.
        let isDerived: Bool = emulation.tool != nil && configured == genesis.gasLimit
        if genesis.rules.hardfork >= .amsterdam, configured == nil || isDerived {
            limits.blockCallGasMax = ChainParameter.gasLimits.upperBound
        }
        return limits
    }
}

extension NodeLimit {
    fileprivate func set(_ value: UInt64, in limits: inout PoolLimits) {
        switch self {
        case .poolSlotsMax: limits.slotsMax = Int(value)
        case .poolQueuedMax: limits.queuedMax = Int(value)
        case .poolPerSenderMax: limits.perSenderMax = Int(value)
        case .poolQueuedLifetime: limits.queuedLifetime = .milliseconds(value)
        case .poolReplacementPercent: limits.replacementPercent = value
        case .poolTipMin: limits.tipMin = UInt256(value)
        case .callGasMax, .callTimeout, .logBlocksMax, .requestBytesMax: break
        }
    }

    fileprivate func set(_ value: UInt64, in limits: inout RPCLimits) {
        switch self {
        case .callGasMax: limits.callGasMax = value
        case .callTimeout:
            limits.callTimeout = .milliseconds(value)
            // Who waits for the answer waits longer than the call may take.
            let answer = TimeAmount.milliseconds(Int64(value)) + .seconds(5)
            limits.answerTimeout = max(limits.answerTimeout, answer)
        case .logBlocksMax: limits.logBlocksMax = value
        case .requestBytesMax: limits.raiseBodyBytesMax(to: Int(value))
        // Who takes transactions without a tip does not suggest one.
        case .poolTipMin: limits.usualTip = value == 0 ? 0 : max(limits.usualTip, UInt256(value))
        case .poolSlotsMax, .poolQueuedMax, .poolPerSenderMax, .poolQueuedLifetime, .poolReplacementPercent: break
        }
    }
}

extension RPCLimits {
    /// Other requests keep their room beside one of the largest size, which may come in frames of a kilobyte.
    fileprivate mutating func raiseBodyBytesMax(to bytes: Int) {
        bodyBytesInFlightMax += bytes - bodyBytesMax
        webSocketFramesMax = webSocketFramesMax * bytes / bodyBytesMax
        bodyBytesMax = bytes
    }
}

extension NodeConfiguration {
    package var timeouts: TimeoutPolicy { TimeoutPolicy(blockTime: self.blockTime, base: self.roundTimeout) }

    var timestampSpacing: TimestampSpacing {
        if self.allowEqualTimestamps { return .never }
        return emulation.profile.spacesAllTimestamps ? .always : .onDemand
    }
}
