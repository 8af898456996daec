package import ChannelAgents
import Configuration
package import Crypto
import JSON
package import Primitives
package import ServiceHost

/// The contents of a channel node's config.json.
package struct ChannelNodeConfiguration: Sendable {
    package let name: String
    package let role: ChannelRole
    package let account: Address
    /// The settlement timeout. It is part of the token network's address, so all nodes of a network have the same.
    package let timeout: UInt64
    package var fee: ForwardingFee
    package var watchtower: Address?

    package init(name: String, role: ChannelRole, account: Address, timeout: UInt64, fee: ForwardingFee) {
        (self.name, self.role, self.account, self.timeout, self.fee) = (name, role, account, timeout, fee)
    }

    fileprivate init(name: String, _ field: JSONField) throws(ConfigurationError) {
        try field.object(["role", "account", "timeout", "flatFee", "feeRate", "watchtower"])
        guard let role = ChannelRole(rawValue: try field["role"].string()) else {
            throw field["role"].fault("\"user\", \"hub\" or \"watchtower\"")
        }
        let fee = ForwardingFee(
            flat: try field["flatFee"].amount(), rate: try field["feeRate"].unsigned(0...ForwardingFee.rateMax))
        self.init(
            name: name, role: role, account: try field["account"].address(),
            timeout: try field["timeout"].unsigned(ChannelContracts.timeouts), fee: fee)
        watchtower = try field["watchtower"].present?.address()
    }

    fileprivate var json: JSONValue {
        var fields: [String: JSONValue] = [
            "role": .string(role.rawValue), "account": .address(account), "timeout": .integer(timeout),
            "flatFee": .peb(fee.flat), "feeRate": .integer(fee.rate),
        ]
        fields["watchtower"] = watchtower.map(JSONValue.address)
        return .object(fields)
    }
}

extension ServiceFolder {
    static let channelRecords = "channels.sqlite"

    package func create(_ configuration: ChannelNodeConfiguration, key: AccountKey, marker: String) throws {
        try create(configuration.json, key: key, records: Self.channelRecords, marker: marker)
    }

    package func channelConfiguration() throws -> ChannelNodeConfiguration {
        try ChannelNodeConfiguration(name: name, document())
    }

    func channelSettings(chainID: UInt64) throws -> ChannelSettings {
        let configuration = try channelConfiguration()
        var settings = ChannelSettings(
            key: try key(), role: configuration.role, chainID: chainID,
            contracts: try .shipped(timeout: configuration.timeout))
        (settings.fee, settings.watchtower) = (configuration.fee, configuration.watchtower)
        return settings
    }
}

extension ChannelContracts {
    /// The contracts that are built into the program.
    package static func shipped(timeout: UInt64) throws -> ChannelContracts {
        try ChannelContracts(timeout: timeout) { try ShippedFile.compiled("contracts", $0, in: "channels") }
    }
}
