package import ArgumentParser
import ChainClient
package import JSON
package import Launcher
import Platform

/// Selects a running network by its directory, or by the URL of any of its nodes.
package struct NetworkOptions: ParsableArguments {
    package static let variable: String = "FIRETOWER_RPC_URL"

    @OptionGroup package var place: FolderOptions

    @Option(
        name: .customLong("rpc-url"),
        help: ArgumentHelp(
            "The JSON-RPC URL of any node of the network, in place of --dir (default: $\(Self.variable)).",
            valueName: "url"))
    private var givenURL: String?

    package init() {}

    /// Nil if the network is selected by its directory. An option takes precedence over the variable.
    package var url: String? { givenURL ?? place.urlFromEnvironment }

    /// Whether any of these options is on the command line.
    var isGiven: Bool { givenURL != nil || place.givenDirectory != nil || place.child != nil }

    package func validate() throws {
        guard givenURL == nil || place.givenDirectory == nil else {
            throw ValidationError("--rpc-url cannot be combined with --dir")
        }
        _ = try entry()
    }

    func entry() throws -> RPCAddress? {
        do throws(RPCAddressError) { return try url.map(RPCAddress.init(parsing:)) } catch {
            throw ValidationError("\(givenURL == nil ? Self.variable : "--rpc-url"): \(error)")
        }
    }

    package func open() async throws -> any NetworkView {
        if let capture = CommandCapture.current.get() { return try await capture.network.refreshedView() }
        guard let entry = try entry() else { return try await place.network().observed() }
        let network: RemoteNetwork = givenURL == nil ? try await .init(through: entry) : try await Self.open(entry)
        return try place.child.map(network.chain) ?? network
    }

    /// The network of the node that --rpc-url names.
    static func open(_ entry: RPCAddress) async throws -> RemoteNetwork {
        // Advice must not repeat a password or a path, which may be a key.
        let shown: String = entry == (try RPCAddress(parsing: "\(entry)")) ? "\(entry)" : "URL"
        return try await RemoteNetwork(through: entry, options: ["--rpc-url", shown])
    }
}

extension FolderOptions {
    /// Nil if --dir is given.
    package var urlFromEnvironment: String? {
        givenDirectory == nil ? environmentValue(NetworkOptions.variable).flatMap { $0.isEmpty ? nil : $0 } : nil
    }
}

/// The options of a feature's commands that need only its chains.
package struct ChainCommandOptions: ParsableArguments {
    @Flag(help: "Print JSON.")
    package var json: Bool = false
    @OptionGroup package var network: NetworkOptions

    package init() {}

    package func print(_ document: JSONValue, or text: @autoclosure () -> String) {
        if json { sayJSON(document) } else { say(text()) }
    }
}
