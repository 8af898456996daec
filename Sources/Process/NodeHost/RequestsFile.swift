import Configuration
import Platform
import Primitives

/// Keeps the requests of clients across a restart, so that a recovery can tell them from forged ones.
struct RequestsFile: Sendable {
    private let path: String

    init(in directory: String) { path = directory + "/requests.rlp" }

    func write(_ requests: [Hash32], era: Hash32) throws {
        var encoder: RLPEncoder = .init()
        encoder.append(list: requests)
        try SettingsFile.write(era.bytes + encoder.bytes, to: path)
    }

    /// Nil if none were stored in this era.
    func read(era: Hash32) throws -> [Hash32]? {
        guard let bytes = try contentOfEraFile(at: path, era: era) else { return nil }
        var decoder: RLPDecoder = .init(bytes)
        do { return try decoder.array(of: Hash32.self, max: bytes.count) } catch {
            throw ConfigurationError.senseless(
                file: path, reason: "\(error). Delete the file; a recovery may then omit the latest cheat codes")
        }
    }
}

/// What follows the era's id in a file. Nil if there is no file, or if it is of another era.
func contentOfEraFile(at path: String, era: Hash32) throws -> Bytes? {
    guard FileManager.default.fileExists(atPath: path) else { return nil }
    let bytes: Bytes = .init(try Data(contentsOf: URL(filePath: path)))
    return bytes.starts(with: era.bytes) ? Bytes(bytes.dropFirst(era.bytes.count)) : nil
}
