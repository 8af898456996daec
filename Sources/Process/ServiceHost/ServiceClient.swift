package import ChainAccess
import ChainClient
import Configuration
import Coordination
package import JSON
import Primitives

/// Asks one service through its HTTP API.
package struct ServiceClient: Sendable {
    package let folder: ServiceFolder
    private let timeout: Duration

    /// - Parameter timeout: The default is longer than a node lets a payment's request wait.
    package init(_ folder: ServiceFolder, timeout: Duration = .seconds(40)) {
        (self.folder, self.timeout) = (folder, timeout)
    }

    @discardableResult
    package func request<Value>(_ call: RouteCall<Value>) async throws(ChainError) -> Value {
        try call.value(of: await request(call.path, call.body))
    }

    /// A POST if there is a body, and otherwise a GET.
    ///
    /// - Throws: `.unavailable` if the node does not respond or another has its port, and `.failed` if it refuses.
    @discardableResult
    package func request(_ path: String, _ body: JSONValue? = nil) async throws(ChainError) -> JSONValue {
        let answer: JSONValue
        let named: String? = body?["id"].flatMap { try? RequestID.format.read($0) }.map { "\($0)" }
        let submission: String = named ?? "\(folder.name)\(path)"
        do {
            guard let endpoint = try folder.endpoints()?.api else {
                throw ChainError.unavailable(reason: "it has never run")
            }
            if body != nil {
                let advice: String? = named.map(RequestID.advice(for:))
                Submissions.record(submission, advice: advice ?? "See `firetower \(folder.kind.name) status`.")
            }
            let token: Secret<String>? = body == nil ? nil : RPCToken.stored(inNetwork: folder.network)
            answer = try await RPCClient(endpoint, token: token, timeout: timeout).request(path: path, body: body).body
        } catch {
            throw .unavailable(reason: "the \(folder.kind.noun) \(folder.name): \(error)")
        }
        if let refusal = try? ServiceRefusal(json: answer) {
            if body != nil { Submissions.retract(submission) }
            throw .failed("\(folder.name) refuses", reason: refusal.message)
        }
        if path == ServiceAPI.anyStatus.description.path, (try? ServiceIdentity(json: answer))?.name != folder.name {
            throw .unavailable(reason: "another program has the port of the \(folder.kind.noun) \(folder.name)")
        }
        return answer
    }

    func report(on wanted: PositionRequest) async -> PositionReport {
        do throws(ChainError) { return try await request(ServiceAPI.position(wanted)) } catch {
            return PositionReport(failure: error)
        }
    }

    /// Returns the status as the service has sent it, for passing it on.
    package func status() async throws(ChainError) -> JSONValue { try await request(ServiceAPI.anyStatus()) }
}

extension RouteCall {
    package func value(of response: JSONValue) throws(ChainError) -> Value {
        do { return try result.read(response) } catch { throw .malformed("\(path): \(error)") }
    }
}

/// What is known about one service from outside.
package struct ServiceReport: JSONDocument {
    package let name: String
    package let role: String
    package let url: String?
    /// Both are nil if the node does not respond. The status is kept as it was sent, so that no field is lost.
    package let status: JSONValue?
    package let health: ServiceHealth?

    private static let timeout = Duration.seconds(2)

    package init(of folder: ServiceFolder, isRunning: Bool = true) async throws {
        (name, role, url) = (folder.name, try folder.role(), try folder.endpoints()?.url)
        // That it does not respond is the result.
        status = isRunning ? try? await ServiceClient(folder, timeout: Self.timeout).status() : nil
        health = try status.map(ServiceHealth.init(json:))
    }

    /// In the order of their names.
    static func all(of folders: [ServiceFolder]) async throws -> [ServiceReport] {
        try await withThrowingTaskGroup { group in
            for folder in folders { group.addTask { try await ServiceReport(of: folder) } }
            return try await group.reduce(into: []) { $0.append($1) }.sorted { $0.name < $1.name }
        }
    }

    package static let format: JSONFormat<ServiceReport> = .output("ServiceReport") {
        $0.derived("name", .string) { $0.name }
        $0.derived("role", .string) { $0.role }
        $0.derived("url", .nullable(.string)) { $0.url }
        $0.derived("status", .nullable(.any), "The node's response to GET /v1/status.") { $0.status }
    }
}
