package import ChainAccess
import ChainClient
import Configuration
import Coordination
package import JSON
import NodeAPI
import Primitives

/// Asks one service through its HTTP API.
package struct ServiceClient: Sendable {
    package let folder: ServiceFolder
    private let timeout: Duration

    /// - Parameter timeout: The default is longer than a node lets a payment's request wait.
    package init(_ folder: ServiceFolder, timeout: Duration = .seconds(40)) {
        (self.folder, self.timeout) = (folder, timeout)
    }

    /// A POST if there is a body, and otherwise a GET.
    ///
    /// - Throws: `.unavailable` if the node does not respond, and `.failed` if it refuses.
    @discardableResult
    package func request(_ path: String, _ body: JSONValue? = nil) async throws(ChainError) -> JSONValue {
        let answer: JSONValue
        do {
            guard let endpoint = try folder.endpoints()?.api else {
                throw ChainError.unavailable(reason: "it has never run")
            }
            answer = try await RPCClient(endpoint, timeout: timeout).request(path: path, body: body).body
        } catch {
            throw .unavailable(reason: "the \(folder.kind.noun) \(folder.name): \(error)")
        }
        guard let message = answer["error"]?["message"]?.string else { return answer }
        throw .failed("\(folder.name) refuses", reason: message)
    }

    func report(on wanted: PositionRequest) async -> PositionReport {
        do throws(ChainError) {
            return try CoordinationAPI.position(wanted).result(from: await request("/v1/position", wanted.json))
        } catch {
            if case .failed = error { return PositionReport(PositionReport.outdated) }
            return PositionReport(failure: error)
        }
    }

    /// - Throws: Also if another node has taken the port.
    package func status() async throws(ChainError) -> JSONValue {
        let status = try await request("/v1/status")
        guard status["name"]?.string == folder.name else {
            throw .unavailable(reason: "another program has the port of the \(folder.kind.noun) \(folder.name)")
        }
        return status
    }
}

/// What is known about one service from outside.
package struct ServiceReport: Sendable {
    package let name: String
    package let role: String
    package let url: String?
    /// Nil if the node does not respond.
    package let status: JSONValue?

    private static let timeout = Duration.seconds(2)

    package init(of folder: ServiceFolder, isRunning: Bool = true) async throws {
        (name, role, url) = (folder.name, try folder.document()["role"].string(), try folder.endpoints()?.url)
        // That it does not respond is the result.
        status = isRunning ? try? await ServiceClient(folder, timeout: Self.timeout).status() : nil
    }

    /// In the order of their names.
    static func all(of folders: [ServiceFolder]) async throws -> [ServiceReport] {
        try await withThrowingTaskGroup { group in
            for folder in folders { group.addTask { try await ServiceReport(of: folder) } }
            return try await group.reduce(into: []) { $0.append($1) }.sorted { $0.name < $1.name }
        }
    }

    package var json: JSONValue {
        [
            "name": .string(name), "role": .string(role), "url": url.map(JSONValue.string) ?? .null,
            "status": status ?? .null,
        ]
    }
}
