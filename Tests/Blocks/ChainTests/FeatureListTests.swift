import Crypto
import Primitives
import Testing

@testable import Chain

struct `Rules with a list of features` {
    private static let counter = FeatureEntry(name: "counter", version: 2, parameters: [1, 2, 3])
    private static let beacon = FeatureEntry(name: "beacon")

    /// Sample rules of each version from 2 to 10, each with all that the ones before it have.
    private static var legacy: [ChainRules] {
        let steps: [(inout ChainRules) -> Void] = [
            { _ in }, { $0.hasFixedBaseFee = true }, { $0.hasCouncilVotes = true },
            { ($0.isForDevelopment, $0.codeBytesMax) = (true, 30_000) }, { $0.hasParameterVotes = true },
            { $0.economy = EconomyRules() }, { $0.canHaveChildren = true }, { $0.hasKlaytnTransactions = true },
            { $0.hasCourt = true },
        ]
        var rules = Sample.rules()
        return steps.map { step in
            step(&rules)
            return rules
        }
    }

    /// Sample rules of version 11 with exactly these entries, whether or not they are canonical.
    private func encoding(_ entries: [FeatureEntry]) throws -> Bytes {
        var decoder = RLPDecoder(Sample.rules().rlp)
        var base = try decoder.list()
        try base.skip()
        var encoder = RLPEncoder()
        try encoder.list { (list: inout RLPEncoder) throws(RLPError) in
            list.append(UInt64(11))
            while !base.isAtEnd { list.appendRaw(try base.rawItem()) }
            list.append(UInt64(ChainRules.codeBytesUsual))
            list.append(list: entries)
        }
        return encoder.bytes
    }

    @Test func `leave the hashes of versions 2 to 10 as they were released`() throws {
        let released = [
            "0x02cf2f1e2713f9ff68ca8aa36907db1accf7f65a2d4d7d1f0ab3aba03ca1c9d6",
            "0x1953665d9c8defb5637f49b3d96a8189e36049116b396cf6489b04ffd06086ba",
            "0x4144c4b70f549ca71dce235d83dd6037489f202dd228129ffaea861436eb3971",
            "0x7a7ce2c94c5dd2c18f3b91b00ee05a3ac9cb8e56fde4ae808589ec8e925c3560",
            "0x0b5a04e168d2cd5d32cd711537e6ab290b4309835cbde796689868ecf7f73e2c",
            "0x1365b3a79ac9bfe3d513057cab366fc633756bc2d1f6a8c623ebf6f6aecbf26c",
            "0xb9c972cbe6c30642b106c48f67060f59d7ba581081167f3c225c08a2a48edee9",
            "0x402e05767c734ee5d453c09bf2199d8973f856dc036f3a6ebb32ba8b7596fc21",
            "0x17e91307a5cceaafec0acf14f13d95588340d4739336300d4135d10def4bdc7b",
        ]
        #expect(Self.legacy.map(\.version) == Array(2...10))
        #expect(Self.legacy.map(\.hash.hex) == released)
        for rules in Self.legacy { #expect(try ChainRules(rlp: rules.rlp) == rules) }
    }

    @Test func `have version 11 and survive a round trip with any built-in features`() throws {
        var child = Sample.rules()
        child.parent = ParentTerms(chainID: 7, identity: .zero, council: .zero, committeeSizeMax: 22)
        for var rules in Self.legacy + [child] {
            rules.features = [Self.counter, Self.beacon]
            #expect(rules.version == 11 && rules.features == [Self.beacon, Self.counter])
            #expect(try ChainRules(rlp: rules.rlp) == rules)
        }
    }

    @Test func `list the built-in features among the others, sorted by name`() throws {
        var rules = Sample.rules()
        (rules.hasCourt, rules.canHaveChildren, rules.features) = (true, true, [Self.counter, Self.beacon])
        let entries = [Self.beacon, FeatureEntry(name: "children"), Self.counter, FeatureEntry(name: "court")]
        #expect(try rules.rlp == encoding(entries))
    }

    @Test func `have no second encoding`() throws {
        let court = FeatureEntry(name: "court")
        let lists: [[FeatureEntry]] = [
            [], [court], [Self.counter, Self.beacon], [Self.beacon, Self.beacon], [Self.beacon, court, court],
            [Self.beacon, FeatureEntry(name: "court", version: 2)], [FeatureEntry(name: "beacon", version: 0)],
            [Self.beacon, FeatureEntry(name: "court", parameters: [1])], [Self.beacon, FeatureEntry(name: "economy")],
            [FeatureEntry(name: "")], [FeatureEntry(name: "two words")],
            [FeatureEntry(name: "beacon", parameters: Bytes(repeating: 1, count: FeatureEntry.parameterBytesMax + 1))],
            (0...FeatureEntry.countMax).map { FeatureEntry(name: "f\(100 + $0)") },
        ]
        for entries in lists {
            let bytes = try encoding(entries)
            #expect(throws: RLPError.self, "\(entries.map(\.name))") { try ChainRules(rlp: bytes) }
        }
    }

    @Test func `cannot list a built-in feature by name in a genesis`() throws {
        var rules = Sample.rules()
        rules.features = [FeatureEntry(name: "court")]
        let council = try Sample.council(1)
        #expect(throws: GenesisError.feature(.builtIn("court"))) {
            try Genesis(rules: rules, council: council, timestampMilliseconds: 0, accounts: [])
        }
    }

    @Test func `keep named parameters in one order`() {
        var (first, second) = (FeatureParameters(), FeatureParameters())
        (first["window"], first["bond"]) = (60, 5)
        (second["bond"], second["window"]) = (5, 60)
        #expect(first.bytes == second.bytes && FeatureParameters(bytes: first.bytes)?["window"] == 60)
        #expect(FeatureParameters().bytes.isEmpty && FeatureParameters(bytes: []) == FeatureParameters())
        var reversed = RLPEncoder()
        reversed.append(list: first.all.reversed())
        for bytes in [reversed.bytes, [0xc0], first.bytes + [0], [1]] {
            #expect(FeatureParameters(bytes: bytes) == nil)
        }
    }
}
