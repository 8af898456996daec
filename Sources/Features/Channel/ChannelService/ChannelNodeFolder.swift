package import ChannelAgents
import Configuration
package import Crypto
import FoundationEssentials
import JSON
package import Primitives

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

    fileprivate var json: JSONTree {
        var fields: [String: JSONTree] = [
            "role": .string(role.rawValue), "account": .address(account), "timeout": .count(timeout),
            "flatFee": .peb(fee.flat), "feeRate": .count(fee.rate),
        ]
        fields["watchtower"] = watchtower.map(JSONTree.address)
        return .object(fields)
    }
}

/// The directory of one channel node, such as .testnet/channel-alice. The nodes of a network find each other by these.
package struct ChannelNodeFolder: Sendable {
    /// Where a node listens. It takes the same ports at its next start if they are free.
    package struct Endpoints: Hashable, Sendable {
        package let link, api: Endpoint

        package var url: String { "http://\(api)" }
    }

    package static let nodesMax = 32
    private static let prefix = "channel-"

    /// The directory of the network.
    package let network: String
    package let name: String

    package init(_ name: String, in network: String) { (self.name, self.network) = (name, network) }

    /// From the path of its config.json. Nil if that is not in a channel node's directory.
    package init?(configPath: String) {
        let parts = configPath.split(separator: "/", omittingEmptySubsequences: false).dropLast()
        guard parts.count >= 2, let own = parts.last, own.hasPrefix(Self.prefix) else { return nil }
        self.init(String(own.dropFirst(Self.prefix.count)), in: parts.dropLast().joined(separator: "/"))
    }

    /// In the order of their names.
    package static func all(in network: String) throws -> [ChannelNodeFolder] {
        try FileManager.default.contentsOfDirectory(atPath: network).sorted().compactMap {
            ChannelNodeFolder(configPath: "\(network)/\($0)/config.json")
        }.filter { $0.has("config.json") }
    }

    package var directoryName: String { Self.prefix + name }
    package func path(_ file: String) -> String { "\(network)/\(directoryName)/\(file)" }
    var logPath: String { path("channels.sqlite") }
    private func has(_ file: String) -> Bool { FileManager.default.fileExists(atPath: path(file)) }

    /// Whether `channel down` has stopped it. It is then neither started with the network nor missed.
    package var isDisabled: Bool { has("disabled") }

    package func setDisabled(_ isDisabled: Bool) throws {
        guard isDisabled != self.isDisabled else { return }
        if isDisabled {
            try SettingsFile.write([], to: path("disabled"))
        } else {
            try FileManager.default.removeItem(atPath: path("disabled"))
        }
    }

    /// The configuration comes last, because it makes the directory a node's.
    package func create(_ configuration: ChannelNodeConfiguration, key: AccountKey, marker: String) throws {
        try FileManager.default.createDirectory(
            atPath: path(""), withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        try NodeKeyFile.write(key, to: path("key"))
        try ChannelLog.create(at: logPath)
        try SettingsFile.write([], to: path(marker))
        try SettingsFile.write(configuration.json.json(pretty: true), to: path("config.json"))
    }

    package func configuration() throws -> ChannelNodeConfiguration {
        let file = path("config.json")
        return try ChannelNodeConfiguration(name: name, JSONField(JSONTree(file: file), file: file))
    }

    func settings(chainID: UInt64) throws -> ChannelSettings {
        let (configuration, key) = (try configuration(), try NodeKeyFile.readAccount(path("key")))
        guard key.address == configuration.account else {
            throw ConfigurationError.senseless(
                file: path("key"), reason: "expected the key of \(configuration.account), found that of \(key.address)")
        }
        var settings = ChannelSettings(
            key: key, role: configuration.role, chainID: chainID,
            contracts: try .shipped(timeout: configuration.timeout))
        (settings.fee, settings.watchtower) = (configuration.fee, configuration.watchtower)
        return settings
    }

    private var realPath: String { URL(filePath: path("config.json")).resolvingSymlinksInPath().path }

    /// Nil if the node has never run here. A copy of a network must not reach the nodes of the original, which have the
    /// same accounts.
    package func endpoints() throws -> Endpoints? {
        guard has("ports.json") else { return nil }
        let ports = JSONField(try JSONTree(file: path("ports.json")), file: path("ports.json"))
        guard try ports["of"].string() == realPath else { return nil }
        return Endpoints(
            link: Endpoint(host: Self.host, port: try ports["link"].integer(1...65_535)),
            api: Endpoint(host: Self.host, port: try ports["api"].integer(1...65_535)))
    }

    func publish(_ endpoints: Endpoints) throws {
        let ports: JSONTree = [
            "link": .integer(Int64(endpoints.link.port)), "api": .integer(Int64(endpoints.api.port)),
            "of": .string(realPath),
        ]
        try SettingsFile.write(ports.json(pretty: true), to: path("ports.json"))
    }

    static let host = "127.0.0.1"
}

extension ChannelContracts {
    /// The contracts that are built into the program.
    package static func shipped(timeout: UInt64) throws -> ChannelContracts {
        try ChannelContracts(timeout: timeout) { try ShippedFile.compiled("contracts", $0, in: "channels") }
    }
}
