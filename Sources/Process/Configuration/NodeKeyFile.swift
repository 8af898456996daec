public import Crypto
internal import JSON
internal import Primitives

/// A secret key on disk, of a node or of an account: one line of 0x and 64 hex digits, readable by its owner only.
public enum NodeKeyFile {
    /// Reads the key; refuses a file whose mode lets anyone read it who should not.
    public static func read(_ path: String) throws(ConfigurationError) -> NodeKey {
        try read(path, "a P-256 private key") { try? NodeKey($0) }
    }

    /// The same for the key of an account.
    public static func readAccount(_ path: String) throws(ConfigurationError) -> AccountKey {
        try read(path, "a secp256k1 private key") { try? AccountKey($0) }
    }

    private static func read<Key>(
        _ path: String, _ kind: String, _ key: (Hash32) -> Key?
    ) throws(ConfigurationError) -> Key {
        let bytes = try SettingsFile.read(path)
        if let mode = SettingsFile.exposure(path) {
            throw .exposedSecret(file: path, mode: String(mode, radix: 8))
        }
        let text = String(decoding: TextEncoding.utf8(bytes), as: UTF8.self)
        let line = text.prefix { !$0.isNewline }
        // The found value is not shown: it may be a secret that is only slightly wrong.
        guard text[line.endIndex...].allSatisfy(\.isWhitespace), let secret = try? Hash32(hex: String(line)),
            let key = key(secret)
        else {
            throw .wrong(
                file: path, keyPath: "key", expected: "one line: 0x and 64 hex digits, \(kind)",
                found: "\(bytes.count.counted("byte")) of other data")
        }
        return key
    }

    public static func write(_ key: NodeKey, to path: String) throws(ConfigurationError) {
        try write(key.secret, to: path)
    }

    public static func write(_ key: AccountKey, to path: String) throws(ConfigurationError) {
        try write(key.secret, to: path)
    }

    private static func write(_ secret: Hash32, to path: String) throws(ConfigurationError) {
        try SettingsFile.write(Bytes((secret.hex + "\n").utf8), to: path, mode: 0o600)
    }
}
