public import FaultCatalog
package import JSON
public import Primitives

/// The height at which a fault is requested.
public enum FaultHeight: Sendable, Hashable {
    case absolute(Height)
    case aboveHead(UInt64)

    package func resolved(head: Height) -> Height {
        switch self {
        case .absolute(let height): height
        case .aboveHead(let distance): head + distance
        }
    }
}

/// A fault to inject at a height and round.
public struct FaultRequest: Sendable, Hashable {
    /// The fault's name in the catalogue, such as "wrong-state-root".
    public var fault: String
    public var level: FaultLevel?
    public var height: FaultHeight = .aboveHead(1)
    public var round: UInt64?
    public var seed: UInt64 = 0
    public var actor: Address?
    public var isOnlyChecking: Bool = false
    /// The other fields of a custom fault, by key path.
    public var edits: [String: String] = [:]
    // These are described in `Injection`.
    public var id: UInt64 = 0
    public var absent: [Address] = []
    public var isFlexible: Bool = false
    public var repeats: Bool = false
    public var account: Address?
    public var censors: [Address] = []
    public var colluders: Colluders<Address>?

    public init(fault: String) { self.fault = fault }
}

extension FaultRequest: JSONDocument {
    private static let custom: String = FaultKind.custom.rawValue

    private static let (colluderCount, colluderList): (JSONFormat<Int>, JSONFormat<[Address]>) = (
        .countArgument, .array(.addressArgument, max: LinkOrder.ordersMax)
    )
    private static let colluders: JSONFormat<Colluders<Address>> = .init(
        "a number or an array of addresses", schema: ["anyOf": [colluderCount.schema, colluderList.schema]]
    ) { json throws(JSONMismatch) in
        try json.array == nil ? .count(colluderCount.read(json)) : .named(colluderList.read(json))
    } write: {
        $0.members.isEmpty ? colluderCount.write($0.count) : colluderList.write($0.members)
    }

    package static let format: JSONFormat<Self> = .object("FaultRequest", blank: Self(fault: custom)) { fields in
        let (faultKey, absentKey, colludersKey): (String, String, String) = ("fault", "absent", "colluders")
        fields.computed(
            faultKey, .textArgument, "A custom fault has the fields of a fault file, and needs no name.",
            get: { $0.fault }, set: { $0.fault = $1 })
        fields.optional("level", \.level, FaultLevel.format, "Defaults to the fault's first level.")
        fields.sparse(
            "height", \.height, FaultHeight.format,
            "A hex or decimal height, or +N blocks after the head. Defaults to +1.")
        fields.optional("round", \.round, .quantityArgument, "Defaults to the fault's first round.")
        fields.sparse("seed", \.seed, .quantityArgument)
        fields.optional("node", \.actor, .addressArgument, "The faulty node. Defaults to the one whose turn it is.")
        fields.sparse("check", \.isOnlyChecking, .flagArgument, "Only reports what would be scheduled.")
        fields.sparse("id", \.id, .quantityArgument)
        fields.sparse(absentKey, \.absent, .array(.addressArgument, max: LinkOrder.ordersMax))
        fields.sparse("flexible", \.isFlexible, .flagArgument, "Whether the fault may move to a later height.")
        fields.sparse("repeat", \.repeats, .flagArgument)
        fields.optional("account", \.account, .addressArgument, "For censorship: the sender that is left out.")
        fields.sparse(
            "censors", \.censors, .array(.addressArgument, max: LinkOrder.ordersMax),
            "For censorship: the validators. Defaults to node, or else to all.")
        fields.optional(
            colludersKey, \.colluders, colluders,
            "A count that includes the proposer, or the validators, which include node. Defaults to as many as needed.")
        fields.inline(.dictionary(.string, .string)) { $0.edits }
        fields.check { [keys = fields.keys] request, reader throws(JSONMismatch) in
            request.edits = try JSONValue.object(reader.fields).valuesByPath().filter {
                !keys.contains($0.key) && !$0.key.hasPrefix(absentKey + ".") && !$0.key.hasPrefix(colludersKey + ".")
            }
            if request.fault != custom { try reader.rejectKeys(otherThan: keys) }
            guard reader.has(faultKey) || !request.edits.isEmpty else {
                throw reader.mismatch(faultKey, expected: "the name of a fault")
            }
            guard request.id != 0 || !(request.isFlexible || request.repeats) else {
                throw JSONMismatch("flexible and repeat need an id other than 0")
            }
        }
    }
}

extension FaultLevel {
    package static let format: JSONFormat<Self> = .text(
        JSONFormat<Self>.choice(among: injectable) { $0.rawValue }.expected, parse: { Self(named: $0) },
        write: { $0.rawValue })
}

extension FaultHeight {
    fileprivate static let format: JSONFormat<Self> = .text("a string with a height or +N") { text in
        guard text.hasPrefix("+") else {
            return (Height(text) ?? (try? quantityArgument(.string(text)))).map(Self.absolute)
        }
        return UInt64(text.dropFirst()).flatMap { $0 <= 1 << 32 ? .aboveHead($0) : nil }
    } write: {
        switch $0 {
        case .absolute(let height): height.quantity
        case .aboveHead(let distance): "+\(distance)"
        }
    }
}
