package import ChannelAgents
import Configuration
package import Crypto
package import JSON
package import Primitives
package import ServiceHost

/// The contents of a channel node's config.json.
package struct ChannelNodeConfiguration: JSONDocument {
    package var role: ChannelRole
    package var account: Address
    /// The settlement timeout. It is part of the token network's address, so all nodes of a network have the same.
    package var timeout: UInt64
    fileprivate var flatFee: UInt256
    fileprivate var feeRate: UInt64
    package var watchtower: Address?

    package init(role: ChannelRole, account: Address, timeout: UInt64, fee: ForwardingFee) {
        (self.role, self.account, self.timeout, flatFee, feeRate) = (role, account, timeout, fee.flat, fee.rate)
    }

    package static let format: JSONFormat<ChannelNodeConfiguration> = .settings(
        "ChannelNodeConfiguration", blank: .init(role: .user, account: .zero, timeout: 0, fee: .init(flat: 0, rate: 0))
    ) {
        $0.required("role", \.role, .choice)
        $0.inline(\.account, ServiceFolder.accountField)
        $0.required("timeout", \.timeout, .integer(in: ChannelContracts.timeouts))
        $0.required("flatFee", \.flatFee, .amount)
        $0.required("feeRate", \.feeRate, .integer(in: 0...ForwardingFee.rateMax))
        $0.optional("watchtower", \.watchtower, .serviceAccount)
    }
}

extension ServiceFolder {
    static let channelRecords = "channels.sqlite"

    package func create(_ configuration: ChannelNodeConfiguration, key: AccountKey, marker: String) throws {
        try create(configuration.json, key: key, records: Self.channelRecords, marker: marker)
    }

    package func channelConfiguration() throws -> ChannelNodeConfiguration {
        try configuration(ChannelNodeConfiguration.format)
    }

    func channelSettings(chainID: UInt64) throws -> ChannelSettings {
        let configuration = try channelConfiguration()
        var settings = ChannelSettings(
            key: try key(), role: configuration.role, chainID: chainID,
            contracts: try .shipped(timeout: configuration.timeout))
        settings.fee = ForwardingFee(flat: configuration.flatFee, rate: configuration.feeRate)
        settings.watchtower = configuration.watchtower
        return settings
    }
}

extension ChannelContracts {
    /// The contracts that are built into the program.
    package static func shipped(timeout: UInt64) throws -> ChannelContracts {
        try ChannelContracts(timeout: timeout) { try ShippedFile.compiled("contracts", $0, in: "channels") }
    }
}
