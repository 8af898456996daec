import ChainClient
import Configuration
import JSON
import Launcher
import LinkModel
import NodeAPI
import Primitives

/// Everything about a running chain that can change, and that a revert of its blocks does not undo.
///
/// A savepoint saves and restores all cases, in this order. No switch has a `default`, so a new case does not compile
/// until it can be read and written. `test_savepoints.py` fails for a control method or a command that it does not know.
enum RuntimeSetting: String, CaseIterable, Sendable {
    /// Which nodes exist. It is restored last, when the council no longer has those that the test has added.
    case members
    /// Which child chains exist. The revert has discarded the registration and the deposits of a newer one.
    case children
    /// Whether each node runs, is paused or is stopped.
    case nodes
    /// Partitions, delays and twins.
    case links
    /// Like `nodes`. A service is ready only once its chains are.
    case services
    /// After `nodes`, because a node loses its skew when it stops.
    case clockSkew
    /// Impersonation and the gas price.
    case cheatCodeFiles
    /// The URL of a fork's origin.
    case origin

    func value(in chain: LocalNetwork) async throws -> JSONValue {
        switch self {
        case .members: return Self.object(chain.record.nodes.map { ($0.name, .string($0.address.hex)) })
        case .children: return .texts(chain.childNames)
        case .nodes, .services:
            return Self.object(try processes(of: chain).map { ($0.name, .string($0.process.state.rawValue)) })
        case .links: return chain.twins.isEmpty ? Links.format.write(try chain.linkFaults()) : .null
        case .clockSkew: return Self.object(try await chain.clockSkews().map { ($0, .integer($1.milliseconds)) })
        case .cheatCodeFiles:
            let files: [OwnFile] = NetworkFolder.impersonated.found(in: chain.folder.impersonationPath)
            return Self.object(try files.map { ($0.name, try Self.content(of: $0.path)) })
        case .origin: return try Self.content(of: chain.originPath)
        }
    }

    /// The value that it must have while the blocks are reverted.
    func valueForRevert(saved: JSONValue, current: JSONValue, in chain: LocalNetwork) throws -> JSONValue {
        switch self {
        case .nodes, .services:
            // What the test has touched takes part, so that no node keeps a fork or a fault.
            return Self.object(
                try processes(of: chain).map { process in
                    let state: JSONValue = .string(process.process.state.rawValue)
                    let isUntouched: Bool = saved[process.name].map { $0 == state } ?? process.isDisabled
                    return (process.name, isUntouched ? state : .string(ProcessState.running.rawValue))
                })
        case .links: return current == saved ? saved : Links.format.write(LinkTable())
        case .clockSkew, .cheatCodeFiles: return saved
        case .members, .children: return current
        // If the revert fails, the chain may be a fork of another origin.
        case .origin: return current
        }
    }

    func set(_ value: JSONValue, in chain: LocalNetwork) async throws {
        switch self {
        case .members: try await chain.keepOnly(members: value)
        case .children: try await chain.keepOnly(children: value.array?.compactMap(\.string) ?? [])
        case .nodes, .services:
            for process in try processes(of: chain) {
                guard let state = value[process.name]?.string.flatMap(ProcessState.init) else { continue }
                try await chain.bring(process, to: state)
            }
        case .links:
            try await Links(chain).replaceFaults(with: Links.format.read(value))
            try await chain.barrier(awaiting: nil)
        case .clockSkew:
            for (name, skew) in try await chain.clockSkews() {
                guard let wanted = value[name]?.int64, wanted != skew.milliseconds else { continue }
                try await FaultLab(chain).skewClock(of: name, by: .milliseconds(wanted))
            }
        case .cheatCodeFiles:
            let directory: String = chain.folder.impersonationPath
            try System.makeDirectory(directory)
            let names: [String] =
                NetworkFolder.impersonated.found(in: directory).map(\.name) + (value.object?.members ?? []).map(\.name)
            for name in names { try Self.setContent(of: "\(directory)/\(name)", to: value[name], mode: 0o644) }
        case .origin: try Self.setContent(of: chain.originPath, to: value, mode: 0o600)
        }
    }

    private func processes(of chain: LocalNetwork) throws -> [NetworkProcess] {
        try self == .services ? chain.services() : chain.record.nodes.map(chain.networkProcess)
    }

    private static func object(_ fields: [(String, JSONValue)]) -> JSONValue {
        .object(JSONObject(fields.sorted { $0.0 < $1.0 }.map { .init($0, $1) }))
    }

    /// Null if there is no such file.
    private static func content(of path: String) throws -> JSONValue {
        System.exists(path) ? .string(String(decoding: try SettingsFile.read(path), as: UTF8.self)) : .null
    }

    private static func setContent(of path: String, to value: JSONValue?, mode: UInt16) throws {
        guard try content(of: path) != value ?? .null else { return }
        guard let text = value?.string else { return try SettingsFile.remove(path) }
        try SettingsFile.write(Bytes(text.utf8), to: path, mode: mode)
    }
}

extension LocalNetwork {
    fileprivate var originPath: String { "\(folder.path)/\(ForkSettings.fileName)" }

    /// Of the running nodes. One that allows no faults has none.
    fileprivate func clockSkews() async throws(TestnetError) -> [(String, Duration)] {
        try await together(reachableNodes) { node throws(TestnetError) in
            let client: RPCClient = client(node)
            defer { client.close() }
            do throws(RPCClientError) { return (node.name, try await client.call(TestnetAPI.clockSkew())) } catch {
                if case .refused(let refusal) = error, refusal.code == RPCRefusal.unknownMethod {
                    return (node.name, .zero)
                }
                throw .operation("cannot read the clock skew of \(node.name)", reason: error.description)
            }
        }
    }

    fileprivate func bring(_ target: NetworkProcess, to wanted: ProcessState) async throws {
        let state: ProcessState = target.process.state
        guard state != wanted else { return }
        if state == .stopped { try await target.start(ThisProgram.path()) }
        switch wanted {
        case .running: if state == .paused { try await resume(target) }
        case .paused: try await target.process.setPaused(true)
        case .stopped: _ = try await stop(target.process)
        }
    }
}
