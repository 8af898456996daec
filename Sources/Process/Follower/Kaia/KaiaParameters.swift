package import JSON
import Primitives

/// The governance parameters that an audit needs, as far as one source gives them.
package struct KaiaParameters: Hashable, Sendable {
    package enum Name: String, CaseIterable, Sendable {
        case epoch = "istanbul.epoch"
        case policy = "istanbul.policy"
        case committeeSize = "istanbul.committeesize"
        case mode = "governance.governancemode"
        case governingNode = "governance.governingnode"
        case contract = "governance.govparamcontract"
        case rootKind = "governance.deriveshaimpl"
        case lowerBound = "kip71.lowerboundbasefee"
        case upperBound = "kip71.upperboundbasefee"
        case gasTarget = "kip71.gastarget"
        case gasCap = "kip71.maxblockgasusedforbasefee"
        case denominator = "kip71.basefeedenominator"
    }

    /// As text in lower case.
    private(set) var values: [Name: String] = [:]

    private static let feeDefaults: [Name: UInt64] = [
        .lowerBound: 25_000_000_000, .upperBound: 750_000_000_000, .gasTarget: 30_000_000, .gasCap: 60_000_000,
        .denominator: 20,
    ]

    package init(_ lookUp: (Name) -> JSONValue?) {
        for name in Name.allCases {
            switch lookUp(name) {
            case .string(let text), .number(let text): values[name] = text.lowercased()
            default: break
            }
        }
    }

    /// The parameters that a header announces; nil if they cannot be read.
    init?(announcedIn header: KaiaHeader) {
        let data: Bytes = header[.governanceData]
        guard let json = data.isEmpty ? JSONValue.null : try? JSONParser.parse(Bytes(rlp: data)) else { return nil }
        self.init { json[$0.rawValue] }
    }

    func number(_ name: Name) -> UInt64? { values[name].flatMap { UInt64($0) } }
    func address(_ name: Name) -> Address { values[name].flatMap(Address.init(hexText:)) ?? .zero }

    var epoch: Height { max(1, number(.epoch) ?? 604_800) }
    var committeeSize: Int { Int(clamping: number(.committeeSize) ?? .max) }
    var definesBaseFee: Bool { Self.feeDefaults.keys.allSatisfy { number($0) != nil } }

    func updated(by changes: KaiaParameters?) -> KaiaParameters {
        var result: KaiaParameters = self
        result.values.merge(changes?.values ?? [:]) { $1 }
        return result
    }

    /// KIP-71. Every factor fits in 64 bits, so nothing overflows.
    func baseFee(after parent: KaiaHeader) -> UInt256 {
        func value(_ name: Name) -> UInt256 { UInt256(number(name) ?? Self.feeDefaults[name, default: 0]) }
        func even(_ fee: UInt256) -> UInt256 { fee &- (fee & 1) }
        let (lower, upper) = (even(value(.lowerBound) &+ 1), even(value(.upperBound)))
        guard parent.number > 0, parent.has(.baseFeePerGas) else { return lower }
        let previous: UInt256 = parent.value(.baseFeePerGas)
        let fee: UInt256 = previous >= upper ? upper : max(previous, lower)
        let (used, target) = (min(parent.value(.gasUsed), value(.gasCap)), value(.gasTarget))
        guard used != target else { return even(fee) }
        let denominator: UInt256 = value(.denominator).isZero ? 64 : value(.denominator)
        let distance: UInt256 = max(used, target) &- min(used, target)
        let change: UInt256 = (fee &* distance) / max(target, 1) / denominator
        return even(used > target ? min(fee &+ max(change, 1), upper) : max(fee &- change, lower))
    }

    /// As in a header's `governanceData`.
    var rlp: Bytes { JSONValue.object(JSONObject(members)).json().rlp }

    private var members: [JSONObject.Member] {
        Name.allCases.compactMap { name in values[name].map { JSONObject.Member(name.rawValue, .string($0)) } }
    }

    init(from decoder: inout RLPDecoder) throws {
        let json: JSONValue = try JSONParser.parse(decoder.bytes())
        self.init { json[$0.rawValue] }
    }
}
