import ChainAccess
import ChainClient
import Configuration
import JSON
package import Launcher
import NodeAPI
package import Storage

extension LocalNetwork {
    /// Opens a node's database for reading blocks or state. A running node first writes the state that it holds in memory.
    package func currentDatabase(of node: NodeRecord) async throws -> StoreReader {
        if presence(of: node) == .running {
            do throws(ChainError) {
                _ = try await chainClient(of: node).request(CoordinationAPI.flushState())
            } catch {
                if error == .cancelled { throw error }
                // The file may still have what the command needs.
                Console.complain("warning: the database of \(node.name) may lack the latest blocks: \(error)\n")
            }
        }
        let settings: NodeConfiguration = try .init(file: folder.configPath(of: node.name))
        return try StoreReader(path: settings.dataDirectory + "/chain.sqlite")
    }
}
