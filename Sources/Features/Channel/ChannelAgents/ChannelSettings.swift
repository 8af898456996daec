import ABI
package import ChainAccess
package import Crypto
import OffChain
package import Primitives

/// The limits and timeouts of a channel node. Times are in milliseconds.
package enum ChannelLimits {
    /// Open locks in one direction of a channel. The contract unlocks no more.
    package static let locksMax = 160
    /// Of those, how many a hub forwards for one neighbor.
    package static let locksPerNeighborMax = 80
    package static let hubsMax = 4
    /// Changes of a balance that wait for the partner's acknowledgement.
    static let outboxMax = 512
    /// Channels of one node, settled ones included. Further ones that others open are ignored.
    package static let channelsMax = 1_024
    static let watchesMax = 10_000
    /// Payments that are in progress at once, and those that may wait for their turn.
    static let activePaymentsMax = 64
    package static let pendingPaymentsMax = 1_024
    /// Locks that one payment may send before it fails.
    static let attemptsMax = 8
    static let failuresMax = 64
    package static let memoBytesMax = 256
    /// No sum of such amounts can overflow.
    package static let amountMax = UInt256(limbs: 0, 0, 1, 0)

    /// Messages that have had no effect are sent again after this time.
    static let retryInterval: UInt64 = 500
    /// A hop that does not respond for this long counts as failed.
    static let responseTimeout: UInt64 = 3_000
    /// A payment without a route keeps looking for this long, because links and balances may be about to change.
    static let routeSearchTime: UInt64 = 1_000
    /// A payment waits for this long while its node cannot read the chain.
    static let chainTimeout: UInt64 = 20_000
}

package enum ChannelRole: String, CaseIterable, Sendable {
    case user, hub, watchtower
}

/// What a hub keeps of a payment that it forwards.
package struct ForwardingFee: Hashable, Sendable {
    package let flat: UInt256
    /// In millionths of the amount that the hub receives.
    package let rate: UInt64

    package static let rateMax: UInt64 = 200_000
    private static let million: UInt256 = 1_000_000

    package init(flat: UInt256, rate: UInt64) {
        (self.flat, self.rate) = (min(flat, ChannelLimits.amountMax), min(rate, Self.rateMax))
    }

    /// What the hub passes on. Zero if the fee takes everything.
    func forwarded(of received: UInt256) -> UInt256 {
        (received - received * UInt256(rate) / Self.million).reduced(by: flat)
    }

    /// The least that the hub must receive to pass on `amount`, which is not zero.
    package func needed(toForward amount: UInt256) -> UInt256 {
        (amount + flat - 1) * Self.million / (Self.million - UInt256(rate)) + 1
    }
}

extension ForwardingFee: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) { encoder.fields(flat, rate) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let (flat, rate): (UInt256, UInt64) = try decoder.fields()
        self.init(flat: flat, rate: rate)
    }
}

extension UInt256 {
    /// The difference, or zero if it would be negative.
    func reduced(by other: UInt256) -> UInt256 { self > other ? self - other : 0 }
}

/// The three contracts. Their addresses follow from their code and the timeout, so any node can deploy them again.
package struct ChannelContracts: Sendable {
    package let registry, token, network: Address
    /// The settlement timeout, in blocks and in seconds.
    package let timeout: UInt64
    /// In the order of deployment.
    package let creationCodes: [Bytes]
    package let proxy: DeploymentProxy

    package static let timeouts: ClosedRange<UInt64> = 16...1_000_000
    package static let defaultTimeout: UInt64 = 80
    /// Nobody has the key of this address.
    private static let controller = Address(truncating: 1)

    /// - Parameter code: Returns the creation code of a file in `contracts`.
    package init(timeout: UInt64, code: (String) throws -> Bytes) throws {
        let proxy = try DeploymentProxy()
        let (registryCode, tokenCode) = (try code("SecretRegistry"), try code("WrappedKLAY"))
        (registry, token) = (proxy.address(of: registryCode), proxy.address(of: tokenCode))
        let arguments: [ABIValue] = [
            token.abiValue, registry.abiValue, ChainInstant(block: timeout, second: timeout).packed.abiValue,
            Self.controller.abiValue, ChannelLimits.amountMax.abiValue, UInt256.max.abiValue,
        ]
        let networkCode = try code("TokenNetwork") + ABIValue.encode(arguments)
        (network, creationCodes) = (proxy.address(of: networkCode), [registryCode, tokenCode, networkCode])
        (self.timeout, self.proxy) = (timeout, proxy)
    }

    /// The time that a node is given for one transaction, in blocks and in seconds. Expirations fall by it at each hub.
    ///
    /// A lock over the longest route lasts seven margins, and must not outlast the settlement timeout.
    package var margin: UInt64 { timeout / Self.marginsPerTimeout }
    static let marginsPerTimeout: UInt64 = UInt64(ChannelLimits.hubsMax + 4)
}

package struct ChannelSettings: Sendable {
    package let key: AccountKey
    package let role: ChannelRole
    package let chainID: UInt64
    package let contracts: ChannelContracts
    /// Used only by a hub. The default is Raiden's, 0.4%.
    package var fee = ForwardingFee(flat: 0, rate: 4_000)
    package var watchtower: Address?

    package init(key: AccountKey, role: ChannelRole, chainID: UInt64, contracts: ChannelContracts) {
        (self.key, self.role, self.chainID, self.contracts) = (key, role, chainID, contracts)
    }

    package var account: Address { key.address }
    package var format: RaidenFormat { RaidenFormat(network: contracts.network, chainID: chainID) }
}
