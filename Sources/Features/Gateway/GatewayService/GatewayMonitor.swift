package import ChainClient
package import Configuration
import Coordination
package import JSON
import NodeAPI
package import NodeHost
import Platform
import Primitives
import RPCServer
import ServiceHost

/// The file by which commands and nodes find the gateway of a network.
package struct GatewayFile: Sendable {
    private let network: String

    private static let timeout: Duration = .seconds(2)

    package init(in network: String) { self.network = network }

    package var path: String { network + "/gateway.json" }

    package func write(url: String) throws(ConfigurationError) {
        try SettingsFile.write(JSONValue.object(["url": .string(url)]).json(pretty: true), to: path)
    }

    /// With the gateway's `url`. Nil if none is running: the file outlasts one that was killed, and another network's
    /// gateway may have that port by now.
    ///
    /// - Throws: If a server has the port, and does not respond.
    package func status() async throws(RPCClientError) -> JSONValue? {
        guard let url = (try? JSONValue(file: path))?["url"]?.string, let address = try? RPCAddress(parsing: url) else {
            return nil
        }
        let status: JSONValue
        do throws(RPCClientError) {
            status = try await RPCClient(address.endpoint, timeout: Self.timeout).call(GatewayMethod.status.rawValue)
        } catch {
            switch error {
            case .timedOut, .busy: throw error
            default: return nil
            }
        }
        guard let served = status["network"]?.string, ServiceFolder.realPath(served) == ServiceFolder.realPath(network)
        else { return nil }
        return status.setting(["url": .string(url)])
    }
}

/// Lets the dashboard show the gateway.
package func gatewayExtension(in node: NodeContext) -> NodeExtension {
    guard node.network != nil else { return NodeExtension() }
    let file = GatewayFile(in: node.networkDirectory)
    let method = RPCMethod(
        GatewayMethod.status.rawValue,
        "Returns the faults of this network's gateway and the latest requests that they have disturbed, or null if none is running.",
        result: "object or null",
        .asking { _, writer throws(RPCError) in
            do throws(RPCClientError) { writer.value(try await file.status() ?? .null) } catch {
                throw .server("the gateway is not responding: \(error)")
            }
        })
    var result: NodeExtension = NodeExtension(methods: { _ in [method] })
    result.dependents = { purpose in
        guard purpose != .timeJump, FileManager.default.fileExists(atPath: file.path) else { return [] }
        return [
            Contact("the gateway", .dependent(stage: 1)) { request in
                let url: String?
                do throws(RPCClientError) { url = try await file.status()?["url"]?.string } catch {
                    return PositionReport(.behind(error.description))
                }
                guard let url, let address = try? RPCAddress(parsing: url) else {
                    return PositionReport(.blocked(ProcessAbsence.stopped.rawValue))
                }
                return await RPCClient(address.endpoint, timeout: Contact.timeout).reportOrFailure(
                    on: request, method: CoordinationAPI.position(named: GatewayMethod.position.rawValue))
            }
        ]
    }
    return result
}
