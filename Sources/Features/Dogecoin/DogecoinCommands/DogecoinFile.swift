import Compression
import Configuration
import JSON
import Launcher
import Primitives

extension Bytes {
    /// Hex digits with or without 0x.
    init(dogecoinHex text: String) throws(HexError) {
        try self.init(hex: "0x" + text.dropFirst(text.prefix(2).lowercased() == "0x" ? 2 : 0))
    }
}

extension Hash32 {
    init(dogecoinHex text: String) throws(HexError) { try self.init(checking: Bytes(dogecoinHex: text)) }
}

/// What a file says about the transactions of one block.
struct DogecoinBlock: Sendable {
    let hash: Hash32
    let tree: DogecoinMerkleTree
    /// Empty if the file has only their ids.
    let transactions: [DogecoinTransaction]
}

/// Headers, blocks, proofs or transactions, as lines of hex, as JSON, or in binary (dogecoin.md, "Use your own files").
struct DogecoinFile {
    /// Hex strings and JSON objects, with their places for error messages.
    private let entries: [(place: String, value: JSONValue)]

    init(path: String) throws {
        let content: Bytes
        do throws(ConfigurationError) { content = try SettingsFile.read(path == "-" ? "/dev/stdin" : path) } catch {
            throw TestnetError.configuration(error)
        }
        try self.init(content, named: path == "-" ? "standard input" : path)
    }

    init(_ content: Bytes, named name: String) throws(TestnetError) {
        do {
            let plain: Bytes = isGzip(content) ? try gunzipped(content, limit: SettingsFile.bytesMax) : content
            entries = try Self.entries(in: plain, named: name)
        } catch {
            throw .operation("cannot read \(name)", reason: "\(error)")
        }
        guard !entries.isEmpty else { throw .operation("cannot read \(name)", reason: "it is empty") }
    }

    private static func entries(in content: Bytes, named name: String) throws -> [(String, JSONValue)] {
        let (text, blanks) = (TextEncoding.utf8(content), Bytes(" \t\r\n".utf8))
        // Binary data starts with a small version number.
        if text.prefix(4).contains(where: { $0 < UInt8(ascii: "\t") }) { return [(name, .string(content.hex))] }
        if let first = text.first(where: { !blanks.contains($0) }), "[{\"".utf8.contains(first) {
            let values: [JSONValue] = try JSONParser.parseSequenceLeniently(text).flatMap { $0.array ?? [$0] }
            return values.enumerated().map { ("entry \($0 + 1) of \(name)", $1["result"] ?? $1) }
        }
        return text.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).enumerated().compactMap {
            let digits: Bytes = $1.prefix { $0 != UInt8(ascii: "#") }.filter { !blanks.contains($0) }
            return digits.isEmpty
                ? nil : ("line \($0 + 1) of \(name)", .string(String(decoding: digits, as: UTF8.self)))
        }
    }

    private func each<Item>(as kind: String, _ read: (JSONValue) throws -> Item) throws(TestnetError) -> [Item] {
        try entries.map { (entry) throws(TestnetError) in
            do { return try read(entry.value) } catch {
                throw .operation("\(entry.place) is not \(kind)", reason: "\(error)")
            }
        }
    }

    /// - Returns: Each header, and its field `valid` if the file is a JSON list that has one.
    func headers() throws(TestnetError) -> [(header: DogecoinHeader, isValid: Bool?)] {
        try each(as: "a Dogecoin header or block") { value in
            if let text = value.string { return (try Self.parse(text).header, nil) }
            guard let header = value["header"]?.string else {
                throw DogecoinFormatError(
                    "expected hex, as from `dogecoin-cli getblockheader HASH false`, or an object with the field \"header\""
                )
            }
            let auxpow: Bytes = try Bytes(dogecoinHex: value["auxpow"]?.string ?? "")
            return (try DogecoinHeader(Bytes(dogecoinHex: header) + auxpow), value["valid"]?.bool)
        }
    }

    func blocks() throws(TestnetError) -> [DogecoinBlock] {
        try each(as: "a Dogecoin block or Merkle proof") { value in
            if let text = value.string {
                guard let block = try Self.parse(text).block else {
                    throw DogecoinFormatError("it is only a header. `dogecoin-cli getblock HASH 0` prints the block")
                }
                return block
            }
            guard let hash = value["hash"]?.string, let items = value["tx"]?.array else {
                throw DogecoinFormatError("expected hex, or an object with the fields \"hash\" and \"tx\"")
            }
            let leaves: [Hash32] = try items.map { try Hash32(dogecoinHex: Self.text($0, or: "txid")).byteReversed }
            return try DogecoinBlock(
                hash: Hash32(dogecoinHex: hash), tree: DogecoinMerkleTree(leaves: leaves),
                transactions: items.compactMap { $0["hex"] }.map(Self.transaction))
        }
    }

    func transactions() throws(TestnetError) -> [DogecoinTransaction] {
        try each(as: "a Dogecoin transaction", Self.transaction)
    }

    private static func transaction(_ value: JSONValue) throws -> DogecoinTransaction {
        try DogecoinTransaction(Bytes(dogecoinHex: text(value, or: "hex")))
    }

    private static func text(_ value: JSONValue, or field: String) throws(DogecoinFormatError) -> String {
        guard let text = (value[field] ?? value).string else {
            throw .init("expected hex, or an object with the field \"\(field)\", found \(value.summary)")
        }
        return text
    }

    /// A header that is followed by nothing, by its transactions, or by a partial Merkle tree.
    private static func parse(_ text: String) throws -> (header: DogecoinHeader, block: DogecoinBlock?) {
        var reader = DogecoinReader(try Bytes(dogecoinHex: text))
        let header = try DogecoinHeader(from: &reader)
        if reader.rest.isEmpty { return (header, nil) }
        // Nothing marks a proof, but a block's transactions do not parse as one.
        var proof: DogecoinReader = reader
        let block: DogecoinBlock
        if let tree = try? DogecoinMerkleTree(from: &proof), proof.rest.isEmpty {
            block = DogecoinBlock(hash: header.hash, tree: tree, transactions: [])
        } else {
            let all: [DogecoinTransaction] = try (0..<reader.count()).map { _ in try .init(from: &reader) }
            try reader.requireEnd()
            block = DogecoinBlock(hash: header.hash, tree: try .init(leaves: all.map(\.leaf)), transactions: all)
        }
        guard block.tree.root == header.merkleRoot else {
            throw DogecoinFormatError("its transactions do not match the Merkle root in its header")
        }
        return (header, block)
    }
}
