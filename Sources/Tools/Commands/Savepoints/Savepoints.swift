import ChainClient
import Configuration
import JSON
import Launcher
import NodeAPI
import Primitives
import RPCServer

/// A savepoint is a snapshot of a tree of chains together with each `RuntimeSetting` of each chain.
///
/// A node creates it, which is quicker than starting a command. A command restores it, because any node may be down by then.
struct Savepoints: Sendable {
    /// A restore deletes its file. Beyond this many, the oldest ones that were never restored are deleted.
    private static let filesMax: Int = 1_024
    /// Longer than a node takes to give up on a rollback.
    private static let callTimeout: Duration = .seconds(60)

    let root: LocalNetwork

    private var directory: String { "\(root.folder.path)/\(NetworkFolder.savepointsName)" }

    static func method(of own: OwnNetwork) -> RPCMethod {
        .asking(RollbackAPI.savepoint) { _ throws(RPCError) in
            guard own.isLaunched, let root = own.members.launched else {
                throw .server("only a network that `up` or `anvil` has started has savepoints; use evm_snapshot")
            }
            do { return try await Savepoints(root: root).create() } catch { throw .server(error.readableDescription) }
        }
    }

    /// - Returns: Its id.
    func create() async throws -> String {
        let snapshot: UInt256 = try await call(RollbackAPI.treeSnapshot())
        var fields: [JSONObject.Member] = [.init("snapshot", .string(snapshot.quantity))]
        for (setting, chain, key) in try allSettings() { fields.append(.init(key, try await setting.value(in: chain))) }
        try System.makeDirectory(directory)
        for name in System.names(in: directory).filter(Self.isID).sorted().dropLast(Self.filesMax - 1) {
            try SettingsFile.remove("\(directory)/\(name)")
        }
        let id: String = "\(System.wallMilliseconds())\(Int.random(in: 100_000...999_999))"
        // The URL of an origin may hold a key.
        try SettingsFile.write(
            JSONValue.object(JSONObject(fields)).json(pretty: true), to: "\(directory)/\(id)", mode: 0o600)
        return id
    }

    /// It can be repeated after a failure. Afterwards the savepoint no longer exists.
    func restore(_ id: String) async throws {
        let path: String = "\(directory)/\(id)"
        guard Self.isID(id), System.exists(path), case let savepoint = try JSONValue(file: path),
            let snapshot = try savepoint["snapshot"].map(JSONFormat<UInt256>.quantity.read)
        else {
            throw TestnetError.operation("cannot restore savepoint \(id)", reason: "the network has no such savepoint")
        }
        var postponed: [(setting: RuntimeSetting, chain: LocalNetwork, value: JSONValue)] = []
        for (setting, chain, key) in try allSettings() {
            // A chain that is newer than the savepoint has nothing to return to.
            guard let saved = savepoint[key] else { continue }
            let current: JSONValue = try await setting.value(in: chain)
            let wanted: JSONValue = try setting.valueForRevert(saved: saved, current: current, in: chain)
            if wanted != current { try await setting.set(wanted, in: chain) }
            if wanted != saved { postponed.append((setting, chain, saved)) }
        }
        guard try await call(RollbackAPI.treeRevert(snapshot, nil)) else {
            throw TestnetError.operation(
                "cannot restore savepoint \(id)", reason: "the chain was reset or rolled back to an earlier block")
        }
        for (setting, chain, value) in postponed.reversed() { try await setting.set(value, in: chain) }
        try SettingsFile.remove(path)
    }

    /// Each setting for all chains before the next setting.
    private func allSettings() throws -> [(setting: RuntimeSetting, chain: LocalNetwork, key: String)] {
        let chains: [(String, LocalNetwork)] =
            try [("", root)] + root.descendantNames.map { ("\($0)/", try root.descendant($0)) }
        return RuntimeSetting.allCases.flatMap { setting in chains.map { (setting, $1, $0 + setting.rawValue) } }
    }

    /// Asks a node on the side of a partition that has the most validators.
    private func call<Value>(_ request: RPCRequest<Value>) async throws -> Value {
        guard let node = Links(root).groups.first?.first else { throw root.unavailable() }
        let client: RPCClient = root.client(node, timeout: Self.callTimeout)
        defer { client.close() }
        return try await client.call(request)
    }

    private static func isID(_ name: String) -> Bool { !name.isEmpty && name.allSatisfy { $0.isASCII && $0.isNumber } }
}
