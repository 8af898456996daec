package import ChainAccess
package import ChainClient
package import Incidents
package import JSON
package import Primitives

// The format of `testnet_injectionRecords` and of a node's file. It extends that of `testnet_injections`.
extension InjectionRecord {
    package init(_ json: JSONValue, of node: Address) throws(ChainError) {
        let status: Status
        switch try json.field("status").string() {
        case "waiting": status = .waiting
        case "bystander": status = .bystander
        case "applied": status = .applied
        default:
            status = .missed(
                try json.field("reason").string(), json["cause"]?.string.flatMap(MissCause.init) ?? .impossible)
        }
        try self.init(
            node: node, fault: json.field("fault").string(), height: json.field("height").uint64(), status: status)
        (id, round, era) = try (json.countOrZero("id"), json.countOrZero("round"), json["era"]?.nonNull?.uint64())
        (level, actor) = (json["level"]?.string ?? "", try json["node"]?.nonNull?.accountAddress())
        if json["culprits"]?.nonNull != nil { culprits = try json.addresses("culprits") }
        for block in json["blocks"]?.array ?? [] { blocks.append(try block.hash32()) }
        if case .object(let counts) = json["matches"] { matches = counts.dictionary.compactMapValues(\.unsigned) }
        expectedRule = json["expectedRule"]?.string
        for (name, flag) in Self.flags { self[keyPath: flag] = json[name] == true }
    }

    private static var flags: KeyValuePairs<String, WritableKeyPath<Self, Bool>> {
        [
            "harmless": \.isHarmless, "proposed": \.hasProposed, "forgesHeights": \.forgesHeights, "repeat": \.repeats,
            "discarded": \.isDiscarded,
        ]
    }

    package var json: JSONValue {
        var fields: [String: JSONValue] = [
            "id": .quantity(id), "fault": .string(fault), "level": .string(level), "height": .quantity(height),
            "round": .quantity(round), "blocks": .texts(blocks.map(\.hex)),
            "matches": .object(matches.mapValues(JSONValue.quantity)),
        ]
        fields["era"] = era.map(JSONValue.quantity) ?? .null
        fields["node"] = actor.map { .string($0.hex) } ?? .null
        fields["culprits"] = culprits.map { .texts($0.map(\.hex)) } ?? .null
        fields["expectedRule"] = expectedRule.map { .string($0) } ?? .null
        for (name, flag) in Self.flags { fields[name] = .bool(self[keyPath: flag]) }
        switch status {
        case .waiting: fields["status"] = "waiting"
        case .bystander: fields["status"] = "bystander"
        case .applied: fields["status"] = "applied"
        case .missed(let reason, let cause):
            (fields["status"], fields["reason"], fields["cause"]) = ("missed", .string(reason), .string(cause.rawValue))
        }
        return .object(fields)
    }
}

extension RPCClient {
    /// - Parameter node: The node that this client talks to.
    package func injectionRecords(of node: Address, from height: Height = 0) async throws(ChainError)
        -> [InjectionRecord]
    {
        let response: JSONValue
        do throws(ChainError) { response = try await result(of: .injectionRecords(from: height)) } catch {
            guard error.rejection == .unknownMethod else { throw error }
            response = try await result(of: .injections)
        }
        return try response.elements().map { item throws(ChainError) in try InjectionRecord(item, of: node) }
    }
}

extension JSONValue {
    func addresses(_ name: String) throws(ChainError) -> [Address] {
        try list(name) { item throws(ChainError) in try item.accountAddress() }
    }
}
