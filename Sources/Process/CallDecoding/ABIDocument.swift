package import JSON
import Primitives

/// The entries of a JSON document: a plain ABI, or an artifact of Foundry, Hardhat, Brownie or Ape.
package struct ABIDocument {
    let entries: [ABIEntry]
    let contracts: [CompiledContract]

    /// Nil if the document contains no ABI.
    package init?(_ document: JSONValue, fileName: String? = nil) throws(CallDecodingError) {
        var artifacts: [JSONValue] = [document]
        // Ape keeps all contracts of a project in one manifest.
        if case .object(let contracts)? = document["contractTypes"] {
            artifacts += contracts.sortedFields.map(\.value)
        }
        let abis = artifacts.compactMap { ($0["abi"] ?? $0).array }
        guard !abis.isEmpty else { return nil }
        var entries: [ABIEntry] = []
        for item in abis.joined() {
            if let entry = try Self.entry(item) { entries.append(entry) }
        }
        self.entries = entries
        contracts = artifacts.compactMap { CompiledContract($0, fileName: fileName) }
    }

    /// Nil for what has no selector: constructors, fallback functions and anonymous events.
    private static func entry(_ item: JSONValue) throws(CallDecodingError) -> ABIEntry? {
        guard case .object = item else { throw CallDecodingError("expected an ABI entry, found \(item.summary)") }
        guard let kind = ABIEntry.Kind(rawValue: item["type"]?.string ?? "function"), item["anonymous"] != .bool(true)
        else { return nil }
        guard let name = item["name"]?.string else { throw CallDecodingError("an ABI \(kind.rawValue) has no name") }
        return ABIEntry(
            kind: kind, name: name, inputs: try fields(item["inputs"], of: name),
            outputs: try fields(item["outputs"], of: name))
    }

    private static func fields(_ list: JSONValue?, of entry: String) throws(CallDecodingError) -> [ABIEntry.Field] {
        var result: [ABIEntry.Field] = []
        for item in list?.array ?? [] {
            guard var type = item["type"]?.string else {
                throw CallDecodingError("a parameter of \(entry) has no type")
            }
            if type.hasPrefix("tuple") {
                type = try fields(item["components"], of: entry).typeList + type.dropFirst("tuple".count)
            }
            result.append(
                ABIEntry.Field(name: item["name"]?.string ?? "", type: type, isIndexed: item["indexed"] == .bool(true)))
        }
        return result
    }
}

/// An ABI or a node's trace is malformed.
package struct CallDecodingError: Error, CustomStringConvertible {
    package let description: String

    init(_ reason: String) {
        description = reason.escapingControls()
    }
}
