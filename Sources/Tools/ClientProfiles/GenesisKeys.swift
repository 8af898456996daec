import Follower
import JSON
import Primitives

/// Keys of a genesis' `config`, in lower case.
struct GenesisKeys {
    /// At the top of `config`.
    var config: Set<String>
    /// In the section of a consensus protocol, and in a transition.
    var consensus: Set<String>

    /// - Parameters: Each a list of keys separated by white space, in any letter case.
    init(config: String, consensus: String) {
        func keys(_ text: String) -> Set<String> { Set(text.lowercased().split { $0.isWhitespace }.map(String.init)) }
        (self.config, self.consensus) = (keys(config), keys(consensus))
    }

    /// The sections that name a consensus protocol.
    static let protocols = ["clique", "istanbul", "ibft", "ibft2", "qbft"]

    /// Those of all clients. Each client ignores the keys of the others, so none of these is a riddle.
    private static let known = ClientProfile.Client.allCases.reduce(into: GenesisKeys(config: "", consensus: "")) {
        $0.config.formUnion($1.rules.keys.config)
        $0.consensus.formUnion($1.rules.keys.consensus)
    }

    /// Whether `config` has a key that only `client` reads.
    static func hasKey(onlyFor client: ClientProfile.Client, in config: JSONReader) -> Bool {
        let others = ClientProfile.Client.allCases.filter { $0 != client }.map { $0.rules.keys.config }
        return client.rules.keys.config.contains { key in config.has(key) && !others.contains { $0.contains(key) } }
    }

    /// The keys that no supported client has: they may belong to a newer or a modified one.
    private static func unknown(in config: JSONReader) throws(JSONMismatch) -> [(fields: JSONReader, name: String)] {
        var sections = protocols.compactMap(config.section) + (try config.list("transitions") ?? [])
        for name in protocols { sections += try config.section("transitions")?.list(name) ?? [] }
        var places = [(config, known.config)] + sections.map { ($0, known.consensus) }
        if let transitions = config.section("transitions") { places.append((transitions, Set(protocols))) }
        return places.flatMap { fields, known in
            fields.members.filter { !known.contains($0.name.lowercased()) && !isComment($0.name) }.map {
                (fields, $0.name)
            }
        }
    }

    /// The hardforks that such keys at the top of `config` activate by time, as `fooTime` does.
    static func unknownHardforks(in config: JSONReader) throws(JSONMismatch) -> [(name: String, time: UInt64)] {
        try unknown(in: config).compactMap { _, name in
            hardforkTime(name, in: config).map { (String(name.dropLast(timeSuffix.count)), $0) }
        }
    }

    private static let timeSuffix: String = "time"

    private static func hardforkTime(_ name: String, in config: JSONReader) -> UInt64? {
        name.lowercased().hasSuffix(timeSuffix) ? config.value(name)?.word?.asUInt64 : nil
    }

    /// One caveat for each other unknown key. It begins where a key such as `fooBlock`, or its transition, says.
    static func caveats(in config: JSONReader) throws(JSONMismatch) -> [RuleCaveat] {
        try unknown(in: config).filter { hardforkTime($0.name, in: config) == nil }.map { fields, name in
            let (lowercased, value) = (name.lowercased(), fields.value(name)?.word?.asUInt64)
            var scope = RuleCaveat.Scope.everything
            if let value, lowercased.hasSuffix("block") {
                scope = .heights(value...Height.max)
            } else if let value, lowercased.hasSuffix(timeSuffix) {
                scope = .fromTime(value)
            } else if let start = fields.value("block")?.word?.asUInt64, !config.has("shanghaiTime") {
                scope = .heights(start...Height.max)
            }
            return RuleCaveat(
                scope, "the genesis has the key \(fields.path(of: name)), which Firetower does not understand")
        }
    }

    private static func isComment(_ name: String) -> Bool {
        let name = name.lowercased()
        return ["_", "/", "#", "$", "comment"].contains(where: name.hasPrefix)
            || ["name", "description"].contains(name)
    }
}
