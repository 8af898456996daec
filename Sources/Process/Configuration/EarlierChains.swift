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
        let file: String = "\(chain.map(directory(of:)) ?? network)/\(Self.snapshotsName)"
        guard FileManager.default.fileExists(atPath: file) else { return [] }
        let bytes: Bytes = try SettingsFile.read(file)
        return stride(from: 32, through: bytes.count, by: 32).map { UInt256(bigEndian: bytes[$0 - 32..<$0]) }
    }

    /// Tests take a snapshot very often, so this does not wait for the disk.
    package func changeSnapshots(_ change: ([UInt256]) -> [UInt256]) throws {
        let path: String = "\(network)/\(Self.snapshotsName)"
        let file: Int32 = unsafe open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
        defer { if file >= 0 { close(file) } }
        if file >= 0, flock(file, LOCK_EX) == 0 {
            let bytes: Bytes = change(try snapshots()).suffix(Self.snapshotsMax).flatMap(\.hash.bytes)
            if Syscall.writeAll(bytes, to: file), ftruncate(file, off_t(bytes.count)) == 0 { return }
        }
        throw ConfigurationError.inaccessible(file: path, reason: SettingsFile.reason(path))
    }
}
