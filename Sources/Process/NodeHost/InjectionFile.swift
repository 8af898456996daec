import Configuration
import Misconduct
import Platform
import Primitives

/// The injections that must survive a restart: an RLP list of the era's hash, followed by each injection.
struct InjectionFile: Sendable {
    private let path: String

    init(in directory: String) { path = directory + "/injections.rlp" }

    func write(_ injections: [Injection], era: Hash32) throws(ConfigurationError) {
        try SettingsFile.write(Content(era: era, injections: injections).rlp, to: path)
    }

    /// Those of `era` that can still occur.
    func pending(in era: Hash32, above head: Height) throws -> [Injection] {
        guard FileManager.default.fileExists(atPath: path) else { return [] }
        guard let content = try? Content(rlp: SettingsFile.read(path)) else {
            throw ConfigurationError.inaccessible(file: path, reason: "it is damaged or unreadable. Delete it to start")
        }
        guard content.era == era else { return [] }
        return content.injections.filter { $0.height > head || $0.slack > 0 }
    }
}

private struct Content: RLPEncodable {
    let era: Hash32
    var injections: [Injection] = []

    func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(era)
            for injection in injections { list.append(injection) }
        }
    }
}

extension Content: RLPDecodable {
    init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        era = try Hash32(from: &list)
        while !list.isAtEnd { injections.append(try Injection(from: &list)) }
    }
}
