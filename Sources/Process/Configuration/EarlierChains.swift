import Platform
package import Primitives

/// The chains that `anvil_loadState` has replaced. They are kept while they have snapshots, so that `evm_revert` can
/// return to one. Each has a numbered directory with the files that it had in the network's.
package struct EarlierChains: Sendable {
    private let network: String

    package static let chainsMax: Int = 16
    package static let directoryName: String = "earlier-chains"
    package static let snapshotsName: String = "snapshot-ids"
    /// The file with anvil's consecutive snapshot ids. It is beside the impersonated accounts, but outlasts them.
    package static let snapshotNumbersName: String = "snapshot-numbers"
    /// A chain lists at least this many, and at most twice as many. Older ones stay valid until a state is loaded.
    private static let snapshotsKept: Int = 1_024

    package init(network: String) { self.network = network }

    package var directory: String { "\(network)/\(Self.directoryName)" }

    package func directory(of chain: Int) -> String { "\(directory)/\(chain)" }

    /// In ascending order.
    package func numbers() throws -> [Int] {
        guard FileManager.default.fileExists(atPath: directory) else { return [] }
        return try FileManager.default.contentsOfDirectory(atPath: directory).compactMap { Int($0) }
            // The directory of a deleted chain stays if the user has put a file into it.
            .filter { FileManager.default.fileExists(atPath: "\(directory(of: $0))/genesis.json") }.sorted()
    }

    /// The latest earlier chain with this snapshot. Nil if there is none, or if the running chain has it.
    package func chain(withSnapshot id: UInt256) throws -> Int? {
        func isListed(in directory: String) throws -> Bool {
            try WordFile.withLock(on: "\(directory)/\(Self.snapshotsName)") { try $0.lastIndex(of: id) != nil }
        }
        let chains: [Int] = try numbers()
        guard !chains.isEmpty, try !isListed(in: network) else { return nil }
        return try chains.last { try isListed(in: directory(of: $0)) }
    }

    // MARK: The snapshots of the running chain

    private var snapshotsPath: String { "\(network)/\(Self.snapshotsName)" }

    package func hasSnapshots() throws -> Bool {
        try FileManager.default.fileExists(atPath: snapshotsPath)
            && WordFile.withLock(on: snapshotsPath) { $0.count > 0 }
    }

    package func addSnapshot(_ id: UInt256) throws {
        try WordFile.withLock(on: snapshotsPath) { try Self.append(id, to: &$0) }
    }

    /// Makes this snapshot the last of the list.
    package func reverted(to id: UInt256) throws {
        try WordFile.withLock(on: snapshotsPath) { ids in
            guard let index = try ids.lastIndex(of: id) else { return try Self.append(id, to: &ids) }
            try ids.keepFirst(index + 1)
        }
    }

    package func removeSnapshots() throws {
        if try hasSnapshots() { try WordFile.withLock(on: snapshotsPath) { try $0.keepFirst(0) } }
    }

    private static func append(_ id: UInt256, to ids: inout WordFile) throws {
        if ids.count >= 2 * snapshotsKept { try ids.keepLast(snapshotsKept) }
        try ids.set(id, at: ids.count)
    }
}
