import Platform
package import Primitives

/// The chains that `anvil_loadState` has replaced. They are kept while they have snapshots, so that `evm_revert` can
/// return to one. Each has a numbered directory with the files that it had in the network's.
package struct EarlierChains: Sendable {
    private let network: String

    package static let chainsMax: Int = 16
    package static let snapshotsName: String = "snapshot-ids"
    /// Of one chain. Older ones stay valid until a state is loaded.
    private static let snapshotsMax: Int = 1_024

    package init(network: String) { self.network = network }

    package var directory: String { "\(network)/earlier-chains" }

    package func directory(of chain: Int) -> String { "\(directory)/\(chain)" }

    /// In ascending order.
    package func numbers() throws -> [Int] {
        guard FileManager.default.fileExists(atPath: directory) else { return [] }
        return try FileManager.default.contentsOfDirectory(atPath: directory).compactMap { Int($0) }.sorted()
    }

    /// - Parameter chain: Nil for the running chain.
    package func snapshots(of chain: Int? = nil) throws -> [UInt256] {
        try WordFile(path: "\(chain.map(directory(of:)) ?? network)/\(Self.snapshotsName)").read()
    }

    package func changeSnapshots(_ change: ([UInt256]) -> [UInt256]) throws {
        try WordFile(path: "\(network)/\(Self.snapshotsName)").change { $0 = change($0).suffix(Self.snapshotsMax) }
    }
}
