package import EthereumChain
package import JSON
package import Primitives

extension JSONValue {
    /// The name of the first field that is not null and not among `known`, which are in lowercase.
    package func firstField(outside known: Set<String>) -> String? {
        object?.members.first { !known.contains($0.name.lowercased()) && !$0.value.isNull }.map {
            String($0.name.prefix(Self.echoedTextMax))
        }
    }
}

extension EthereumHeader {
    /// The header's fields, and those that nodes add to a block although no header has them.
    private static let blockKeys: Set<String> = Set(knownFields.map { $0.lowercased() }).union([
        "hash", "size", "totaldifficulty", "transactions", "uncles", "withdrawals", "author", "sealfields",
        "prevrandao",
        // Firetower's own.
        "overrides", "runend", "l1blocknumber",
    ])

    /// A field of a block in JSON that may belong to the header of a later hardfork. Nil if the known fields give the
    /// block's hash, because the others are then no part of the header.
    ///
    /// - Parameter hash: Computes a header's hash as its network does.
    package static func unknownField(
        in block: JSONValue, hash: (EthereumHeader) throws -> Hash32 = { $0.hash }
    ) -> String? {
        guard let field = block.firstField(outside: blockKeys) else { return nil }
        do {
            let named: Hash32 = try JSONReader(block).required("hash")
            return try hash(EthereumHeader(json: block)) == named ? nil : field
        } catch {
            // A later hardfork may also change or remove a field.
            return field
        }
    }
}
