package import ChainClient
package import Configuration
import Coordination
import JSON
package import NodeHost
import Platform
import Primitives
import RPCServer
import ServiceHost

/// The file by which commands and nodes find the gateway of a network.
package struct GatewayFile: Sendable {
    private let network: String

    private static let timeout: Duration = .seconds(2)
    /// The URL is the file's only field.
    private static let format: JSONFormat<String> = .object("GatewayFile", blank: "") { fields in
        fields.required("url", \.self, .string)
    }

    package init(in network: String) { self.network = network }

    package var path: String { network + "/gateway.json" }

    package func write(url: String) throws(ConfigurationError) {
        try SettingsFile.write(Self.format.write(url).json(pretty: true), to: path)
    }

    /// With the gateway's `url`. Nil if none is running: the file outlasts one that was killed, and another network's
    /// gateway may have that port by now.
    ///
    /// - Throws: If a server has the port, and does not respond.
    package func status() async throws(RPCClientError) -> GatewayStatus? {
        guard let url = try? Self.format.load(file: path), let address = try? RPCAddress(parsing: url) else {
            return nil
        }
        var status: GatewayStatus
        do throws(RPCClientError) {
            status = try await RPCClient(address.endpoint, timeout: Self.timeout).call(GatewayAPI.status())
        } catch {
            switch error {
            case .timedOut, .busy: throw error
            default: return nil
            }
        }
        guard let served = status.network, ServiceFolder.realPath(served) == ServiceFolder.realPath(network)
        else { return nil }
        status.url = url
        return status
    }
}

/// Lets the dashboard show the gateway.
package func gatewayExtension(in node: NodeContext) -> NodeExtension {
    guard node.network?.directory != nil else { return NodeExtension() }
    let file = GatewayFile(in: node.networkDirectory)
    let method: RPCMethod = .asking(GatewayAPI.relayedStatus) { _ throws(RPCError) in
        do throws(RPCClientError) { return try await file.status() } catch {
            throw .server("the gateway is not responding: \(error)")
        }
    }
    var result: NodeExtension = NodeExtension(methods: { _ in [method] })
    result.dependents = { purpose in
        guard purpose != .timeJump, FileManager.default.fileExists(atPath: file.path) else { return [] }
        var gateway: Contact = .init("the gateway", .dependent(stage: 1)) { request in
            let url: String?
            do throws(RPCClientError) { url = try await file.status()?.url } catch {
                return PositionReport(.behind(error.description))
            }
            guard let url, let address = try? RPCAddress(parsing: url) else {
                return PositionReport(.blocked(ProcessAbsence.stopped.rawValue))
            }
            return await RPCClient(address.endpoint, timeout: Contact.timeout).reportOrFailure(
                on: request, method: GatewayAPI.position)
        }
        gateway.isRelay = true
        return [gateway]
    }
    return result
}
