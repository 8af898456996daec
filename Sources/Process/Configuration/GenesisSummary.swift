package import Chain
import Crypto
import JSON
package import Primitives

/// A file beside a network's large genesis file, which saves parsing and hashing the accounts in every process.
///
/// It has the genesis without its accounts, the state root, and a digest of the genesis file. It counts only if that
/// digest matches and its other fields give its `hash` again. Otherwise the genesis file is parsed, so a stale, damaged
/// or missing summary costs only time. The state root is trusted, so do not use a summary for a file from elsewhere.
package enum GenesisSummary {
    package static let fileName: String = "genesis-summary.json"

    /// The genesis in `file`. Writes nothing.
    package static func genesis(in file: String) throws(ConfigurationError) -> Genesis {
        let text: Bytes = try GenesisFile.text(of: file)
        if let genesis = summarized(text, file: file) { return genesis }
        return try GenesisFile(text: text, file: file).genesis
    }

    /// The genesis in `file`. Writes its summary again if that does not match.
    package static func refresh(for file: String) throws(ConfigurationError) -> Genesis {
        let text: Bytes = try GenesisFile.text(of: file)
        if let genesis = summarized(text, file: file) { return genesis }
        let genesis: Genesis = try GenesisFile(text: text, file: file).genesis
        try summarize(genesis, text, file: file)
        return genesis
    }

    /// Writes a genesis file and its summary.
    package static func write(_ genesis: Genesis, to file: String) throws(ConfigurationError) {
        let text: Bytes = GenesisFile(genesis).text
        try SettingsFile.write(text, to: file)
        try summarize(genesis, text, file: file)
    }

    /// The rules of the genesis with this hash, without reading `file`. Nil if there is no summary of that genesis.
    package static func rules(of hash: Hash32, besides file: String) -> ChainRules? {
        guard let genesis = Fields(besides: file)?.genesis(accountsIn: [], file: file), genesis.hash == hash
        else { return nil }
        return genesis.rules
    }

    private static func summarized(_ text: Bytes, file: String) -> Genesis? {
        guard text.count >= GenesisFile.largeBytes, let fields = Fields(besides: file), fields.digest == sha256(text)
        else { return nil }
        return fields.genesis(accountsIn: text, file: file)
    }

    private static func summarize(_ genesis: Genesis, _ text: Bytes, file: String) throws(ConfigurationError) {
        let path: String = SettingsPath.resolve(fileName, besides: file)
        guard text.count >= GenesisFile.largeBytes else { return try SettingsFile.remove(path) }
        let document: JSONValue = [
            "release": .string(Release.version), "digest": .string(sha256(text).hex), "hash": .string(genesis.hash.hex),
            "stateRoot": .string(genesis.block().header.stateRoot.hex), "genesis": GenesisFile(genesis).outline,
        ]
        try SettingsFile.write(document.json(pretty: true), to: path)
    }

    private struct Fields {
        let digest: Hash32
        private let hash: Hash32
        private let stateRoot: Hash32
        private let outline: JSONValue

        /// Nil if the summary is missing or damaged, or from another release, which may read the genesis differently.
        init?(besides file: String) {
            guard let document = try? JSONValue(file: SettingsPath.resolve(fileName, besides: file)),
                document["release"]?.string == Release.version, let outline = document["genesis"],
                let digest = try? document["digest"].map(hashArgument),
                let hash = try? document["hash"].map(hashArgument),
                let stateRoot = try? document["stateRoot"].map(hashArgument)
            else { return nil }
            (self.digest, self.hash, self.stateRoot, self.outline) = (digest, hash, stateRoot, outline)
        }

        /// Nil if a field is damaged: the hash of block 0 depends on all of them.
        func genesis(accountsIn text: Bytes, file: String) -> Genesis? {
            let found: GenesisFile? = try? .init(outline: outline, stateRoot: stateRoot, accountsIn: text, file: file)
            return found?.genesis.hash == hash ? found?.genesis : nil
        }
    }
}
