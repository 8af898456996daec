package import JSON
public import Primitives

/// Something that does not agree, in words and with both values.
public struct Discrepancy: Hashable, Sendable {
    public enum Kind: String, CaseIterable, Hashable, Sendable {
        /// The seals of a block break the network's rules.
        case seals
        /// The header or the body of a block breaks a rule.
        case rules
        /// Executing a block leads to something else than its header says.
        case result
        /// What a node answers about a block is not what the block led to.
        case answer
        /// Two nodes, or one at two times, tell different blocks of one height.
        case history
    }

    public var kind: Kind
    public var height: Height
    public var block: Hash32
    /// The name of the rule that is broken.
    public var rule: String
    /// One sentence that needs no knowledge of consensus.
    public var sentence: String
    public var expected: String
    public var found: String
    /// What is wrong first, as far as the node's answers tell.
    public var transaction: Hash32?
    public var account: Address?
    public var slot: UInt256?
    /// The validators who sealed it; empty where the node alone is to blame.
    public var guilty: [Address] = []
    /// What shows it to others, where there is such a thing: a `BlockBundle`.
    public var bundle: Bytes?
    /// The node that told it.
    public var node: String
    /// `follow` adds these three when it stores the finding.
    package var bundlePath, clientProfile: String?
    package var rulesDigest: Hash32?

    package init(
        _ kind: Kind, at height: Height, _ block: Hash32, rule: String, _ sentence: String, expected: String,
        found: String, node: String
    ) {
        (self.kind, self.height, self.block, self.rule) = (kind, height, block, rule)
        (self.sentence, self.expected, self.found, self.node) = (sentence, expected, found, node)
    }
}

extension Discrepancy: JSONDocument {
    private static let blank: Self = .init(.seals, at: 0, .zero, rule: "", "", expected: "", found: "", node: "")

    package static let format: JSONFormat<Self> = .object("Discrepancy", blank: blank) { fields in
        fields.required("kind", \.kind, .choice)
        fields.required("height", \.height, .integer)
        fields.required("block", \.block, .hash)
        fields.required("rule", \.rule, .string)
        fields.required("sentence", \.sentence, .string)
        fields.required("expected", \.expected, .string)
        fields.required("found", \.found, .string)
        fields.nullable("transaction", \.transaction, .hash)
        fields.nullable("account", \.account, .address)
        fields.nullable("slot", \.slot, JSONFormat.hash.map({ UInt256(bigEndian: $0.bytes) }, back: { $0.hash }))
        fields.required("guilty", \.guilty, .array(.address))
        fields.required("node", \.node, .string)
        fields.nullable("bundle", \.bundlePath, .string, "The path of a file for `verify-fault`.")
        fields.nullable("client", \.clientProfile, .string, "The client profile under which the block was checked.")
        fields.optional("rulesDigest", \.rulesDigest, .hash, "Identifies the genesis file and that profile.")
    }
}
