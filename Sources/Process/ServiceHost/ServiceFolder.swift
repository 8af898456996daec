package import Configuration
package import Crypto
package import JSON
package import NodeHost
import Platform
package import Primitives

/// A kind of process that a feature runs beside a chain's nodes.
package struct ServiceKind: Sendable {
    /// The feature's command, and the prefix of its directories, health codes and JSON-RPC methods.
    package let name: String
    /// What one process is called in a sentence.
    package let noun: String

    package init(_ name: String, noun: String) { (self.name, self.noun) = (name, noun) }

    /// In the order of their names.
    package func folders(in network: String) throws -> [ServiceFolder] {
        try FileManager.default.contentsOfDirectory(atPath: network).filter { $0.hasPrefix("\(name)-") }.sorted()
            .map { ServiceFolder(self, String($0.dropFirst(name.count + 1)), in: network) }
            .filter { $0.has("config.json") }
    }
}

/// The directory of one service, such as .testnet/channel-alice. The services of a network find each other by these.
package struct ServiceFolder: Sendable {
    /// Where a service listens. It takes the same ports at its next start if they are free.
    package struct Endpoints: Hashable, Sendable {
        /// For its peers, if they do not use the API.
        package let link: Endpoint?
        package let api: Endpoint

        package init(link: Endpoint? = nil, api: Endpoint) { (self.link, self.api) = (link, api) }

        package var url: String { "http://\(api)" }
    }

    /// Of one kind in one network.
    package static let countMax = 32
    package static let host = "127.0.0.1"

    package let kind: ServiceKind
    /// The directory of the network.
    package let network: String
    package let name: String
    /// Whether this process is outside the containers, and reaches the service at a published or forwarded port.
    package var isForwarded: Bool = false
    /// Where its records are, if its own directory is read-only.
    package var dataDirectory: String?

    package init(_ kind: ServiceKind, _ name: String, in network: String) {
        (self.kind, self.name, self.network) = (kind, name, network)
    }

    /// From the path of its config.json. Nil if that is not in a directory of this kind.
    package init?(_ kind: ServiceKind, configPath: String) {
        let parts = configPath.split(separator: "/", omittingEmptySubsequences: false).dropLast()
        guard parts.count >= 2, let own = parts.last, own.hasPrefix("\(kind.name)-") else { return nil }
        self.init(kind, String(own.dropFirst(kind.name.count + 1)), in: parts.dropLast().joined(separator: "/"))
    }

    package var directoryName: String { "\(kind.name)-\(name)" }
    package var process: LaunchedProcess { LaunchedProcess(directoryName, in: network) }
    package func path(_ file: String) -> String { "\(network)/\(directoryName)/\(file)" }
    package func dataPath(_ file: String) -> String { dataDirectory.map { "\($0)/\(file)" } ?? path(file) }
    fileprivate func has(_ file: String) -> Bool { FileManager.default.fileExists(atPath: path(file)) }

    /// Whether the feature's `down` has stopped it. It is then neither started with the network nor missed.
    package var isDisabled: Bool { has("disabled") }

    package func setDisabled(_ isDisabled: Bool) throws { try setMarker("disabled", isDisabled) }

    private func setMarker(_ file: String, _ isSet: Bool) throws {
        guard isSet != has(file) else { return }
        if isSet {
            try SettingsFile.write([], to: path(file))
        } else {
            try SettingsFile.remove(path(file))
        }
    }

    /// The configuration comes last, because it makes the directory a service's.
    ///
    /// - Parameter configuration: It must have the fields `role` and `account`.
    package func create(_ configuration: JSONValue, key: AccountKey, records: String, marker: String) throws {
        if !has(marker), let taken = ["key", "log", records].first(where: has) {
            throw ConfigurationError.senseless(file: path(taken), reason: "the file is in the way; choose another name")
        }
        try createDirectory()
        // First, because it makes the other files the network's.
        try SettingsFile.write([], to: path(marker))
        try NodeKeyFile.write(key, to: path("key"))
        try RecordFile.create(at: path(records))
        try SettingsFile.write(configuration.json(pretty: true), to: path("config.json"))
    }

    /// It creates no records, because only the chain can tell a first start from the loss of the directory.
    package func createDataDirectory() throws {
        guard let dataDirectory else { return }
        try FileManager.default.createDirectory(
            atPath: dataDirectory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    }

    package func configuration<Value: Sendable>(_ format: JSONFormat<Value>) throws(ConfigurationError) -> Value {
        try read("config.json", format)
    }

    private func read<Value: Sendable>(_ file: String, _ format: JSONFormat<Value>) throws(ConfigurationError) -> Value
    {
        try format.load(JSONValue(file: path(file)), file: path(file))
    }

    /// The field that the configurations of all services with a key include.
    package static let accountField: JSONFormat<Address> = .object("ServiceAccount", blank: .zero) {
        $0.required("account", \.self, .serviceAccount)
    }
    private static let accountIfPresent: JSONFormat<Address?> = .object("OptionalServiceAccount", blank: nil) {
        $0.inline(ifPresent: \.self, accountField)
    }
    private static let roleField: JSONFormat<String> = .object("ServiceRole", blank: "") {
        $0.required("role", \.self, .string)
    }

    package func account() throws -> Address { try configuration(Self.accountField) }
    func role() throws(ConfigurationError) -> String { try configuration(Self.roleField) }

    /// Those of the services of all kinds that have one.
    package static func accounts(in network: String) throws -> [Address] {
        try FileManager.default.contentsOfDirectory(atPath: network).compactMap { entry in
            let kind: ServiceKind = ServiceKind(String(entry.prefix { $0 != "-" }), noun: "service")
            guard let folder = ServiceFolder(kind, configPath: "\(network)/\(entry)/config.json"),
                folder.has("config.json"), folder.has("key")
            else { return nil }
            return try folder.configuration(accountIfPresent)
        }
    }

    /// Whether the command that created it has yet to finish its work. That outlasts an interruption.
    package var isUnfinished: Bool { has("unfinished") }

    package func setUnfinished(_ isUnfinished: Bool) throws {
        try createDirectory()
        try setMarker("unfinished", isUnfinished)
    }

    private func createDirectory() throws {
        try FileManager.default.createDirectory(
            atPath: path(""), withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    }

    package func key() throws -> AccountKey {
        let (key, account) = (try NodeKeyFile.readAccount(path("key")), try account())
        guard key.address == account else {
            throw ConfigurationError.senseless(
                file: path("key"), reason: "expected the key of \(account), found that of \(key.address)")
        }
        return key
    }

    private var realPath: String { Self.realPath(path("config.json")) }

    package static func realPath(_ path: String) -> String { ServicePorts.owner(configuredBy: path) }

    /// Nil if the service has never run here. A copy of a network must not reach the services of the original, which
    /// have the same accounts.
    private func ports() throws -> ServicePorts? {
        guard has(ServicePorts.fileName) else { return nil }
        let ports: ServicePorts = try read(ServicePorts.fileName, ServicePorts.format)
        return ports.host != nil || ports.owner == realPath ? ports : nil
    }

    /// Nil unless it has a container of its own.
    func containerHost() throws -> String? { try ports()?.host }

    package func endpoints() throws -> Endpoints? {
        guard let ports = try ports() else { return nil }
        let host: String = isForwarded ? Self.host : ports.host ?? Self.host
        func endpoint(_ port: Int) -> Endpoint { Endpoint(host: host, port: port) }
        return Endpoints(link: ports.link.map(endpoint), api: endpoint(ports.api))
    }

    func publish(_ endpoints: Endpoints) throws {
        guard try containerHost() == nil else { return }
        var ports: ServicePorts = .init(api: endpoints.api.port, link: endpoints.link?.port)
        ports.owner = realPath
        try SettingsFile.write(ports.json.json(pretty: true), to: path(ServicePorts.fileName))
    }

    /// Listens on the port that the service had earlier, and on any other if that fails. In a container, the port is
    /// fixed, and clients come from outside.
    package func listening<Value>(on port: Int?, _ listen: (Endpoint) async throws -> Value) async throws -> Value {
        if let port, try containerHost() != nil { return try await listen(Endpoint(host: "0.0.0.0", port: port)) }
        // The next attempt reports any failure that is not due to the port.
        if let port, let value = try? await listen(Endpoint(host: Self.host, port: port)) { return value }
        return try await listen(Endpoint(host: Self.host, port: 0))
    }
}
