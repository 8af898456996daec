package import ChainAccess
package import Coordination
package import JSON
import Primitives

// The messages of coordination.md as JSON.
extension Position {
    package init(_ json: JSONValue) throws(ChainError) {
        try self.init(
            chainID: json.field("chainId").uint64(), era: json.field("era").uint64(),
            eraID: json.field("eraId").hash32(),
            height: json.field("height").uint64(),
            overrides: json.list("overrides") { id throws(ChainError) in try id.uint64() })
        overridesHeight = try json["overridesHeight"]?.uint64() ?? height
    }

    package var json: JSONValue {
        [
            "chainId": .quantity(chainID), "era": .quantity(era), "eraId": .string(eraID.hex),
            "height": .quantity(height),
            "overrides": .array(overrides.map(JSONValue.quantity)), "overridesHeight": .quantity(overridesHeight),
        ]
    }
}

extension PositionRequest {
    package static let method: String = "council_position"

    package init(_ json: JSONValue) throws(ChainError) {
        guard case .object = json else { throw .malformed("expected an object, found \(json.summary)") }
        self.init(try json.list("targets") { target throws(ChainError) in try Position(target) })
        links = try json.list("links") { link throws(ChainError) in try link.string() }
        (awaitsReplay, isForAgents) = (json["replay"] == true, json["agents"] == true)
        (pause, resume) = try (json["pause"]?.uint64(), json["resume"]?.uint64())
    }

    package var json: JSONValue {
        var fields: [String: JSONValue] = [
            "targets": .array(targets.map(\.json)), "links": .array(links.map(JSONValue.string)),
            "replay": .bool(awaitsReplay), "agents": .bool(isForAgents),
        ]
        (fields["pause"], fields["resume"]) = (pause.map(JSONValue.quantity), resume.map(JSONValue.quantity))
        return .object(fields)
    }
}

extension PositionReport {
    package init(_ json: JSONValue) throws(ChainError) {
        switch try json.field("progress").string() {
        case "reached": self.init(.reached)
        case "blocked": self.init(.blocked(try json.field("reason").string()))
        default: self.init(.behind(try json.field("reason").string()))
        }
        if let found = json["position"] { position = try Position(found) }
        if let found = json["node"] { node = try NodeFacts(found) }
        (blocksAllowed, isSending) = (try json["blocksAllowed"]?.uint64(), json["isSending"] == true)
    }

    package var json: JSONValue {
        var fields: [String: JSONValue] =
            switch progress {
            case .reached: ["progress": "reached"]
            case .behind(let reason): ["progress": "behind", "reason": .string(reason)]
            case .blocked(let reason): ["progress": "blocked", "reason": .string(reason)]
            }
        (fields["position"], fields["node"]) = (position?.json, node?.json)
        fields["blocksAllowed"] = blocksAllowed.map(JSONValue.quantity)
        if isSending { fields["isSending"] = true }
        return .object(fields)
    }

    /// The report that stands for a failed request.
    package init(failure: ChainError) {
        self.init(failure.rejection == .unknownMethod ? Self.outdated : .behind(failure.description))
    }

    package static let outdated: Progress = .blocked("it runs an older version")
}

extension NodeFacts {
    fileprivate init(_ json: JSONValue) throws(ChainError) {
        func addresses(_ name: String) throws(ChainError) -> [Address] {
            try json.list(name) { item throws(ChainError) in try item.accountAddress() }
        }
        try self.init(
            json.field("address").accountAddress(), headHash: json.field("hash").hash32(),
            council: VotingSet(members: addresses("council"), quorum: Int(clamping: json.field("quorum").uint64())))
        (peers, cut) = try (addresses("peers"), addresses("cut"))
        (hasProvenFault, hasCommittedNext) = (json["hasProvenFault"] == true, json["hasCommittedNext"] == true)
        hasPendingTransactions = json["hasPendingTransactions"] == true
        if let oldest = json["oldestState"] { oldestState = try oldest.uint64() }
    }

    fileprivate var json: JSONValue {
        func list(_ addresses: [Address]) -> JSONValue { .array(addresses.map { .string($0.hex) }) }
        return [
            "address": .string(address.hex), "hash": .string(headHash.hex), "council": list(council.members),
            "quorum": .quantity(UInt64(council.quorum)), "peers": list(peers), "cut": list(cut),
            "hasProvenFault": .bool(hasProvenFault), "hasCommittedNext": .bool(hasCommittedNext),
            "hasPendingTransactions": .bool(hasPendingTransactions), "oldestState": .quantity(oldestState),
        ]
    }
}

extension [Absence] {
    package init(absentIn json: JSONValue) throws(ChainError) {
        self = try json.list("absent") { item throws(ChainError) in
            try Absence(item.field("name").string(), reason: item.field("reason").string())
        }
    }

    package var json: JSONValue { .array(map { ["name": .string($0.name), "reason": .string($0.reason)] }) }
}

extension RPCClient {
    package func report(on request: PositionRequest, method: String = PositionRequest.method) async throws(ChainError)
        -> PositionReport
    {
        try PositionReport(await result(of: RawRequest(method, request.json)))
    }

    package func reportOrFailure(on request: PositionRequest, method: String = PositionRequest.method) async
        -> PositionReport
    {
        do { return try await report(on: request, method: method) } catch { return PositionReport(failure: error) }
    }
}
