package import JSON
import NIOCore
package import NIOHTTP1
package import Primitives

/// A request for the part of the beacon API that rollups use. Nodes and the gateway share its parser and its encodings.
package struct BeaconRequest: Sendable {
    package enum Subject: Sendable {
        case genesis, spec, version
        /// The block is written as a JSON-RPC parameter. An empty list of hashes selects all blobs.
        case blobs(block: String, versionedHashes: [Hash32])
    }

    package let subject: Subject
    /// Whether the path has `slotsPrefix`, under which a number is always a slot of one second.
    package let usesSlots: Bool
    private let prefersSSZ: Bool

    private static let root: String = "/eth/v1/"
    private static let namespaces: [String] = ["beacon/", "config/", "node/"].map { root + $0 }
    private static let heightField: StaticString = "block_number"
    package static let slotsPrefix: String = "/slots"
    package static let sszType: String = "application/octet-stream"
    private static let tags: [String: String] = [
        "head": "latest", "genesis": "earliest", "justified": "safe", "latest": "latest", "earliest": "earliest",
        "safe": "safe", "finalized": "finalized", "pending": "latest",
    ]

    package init(_ head: HTTPRequestHead) throws(BeaconError) {
        let path: String = RequestTarget(head.uri).path
        let start: String.Index = Self.start(in: path) ?? path.endIndex
        let parts: [Substring] = path[start...].dropFirst(Self.root.count).split(separator: "/")
        let advice: String = "Use `GET \(Self.root)beacon/blobs/{block_id}`"
        switch (parts.prefix(2).joined(separator: "/"), parts.count) {
        case ("beacon/genesis", 2): subject = .genesis
        case ("config/spec", 2): subject = .spec
        case ("node/version", 2): subject = .version
        case ("beacon/blobs", 3):
            subject = try .blobs(block: Self.block(String(parts[2])), versionedHashes: Self.hashes(in: head.uri))
        case ("beacon/blob_sidecars", 3): throw BeaconError(410, "This endpoint is deprecated. \(advice) instead.")
        default: throw BeaconError(404, "Unknown endpoint. \(advice) or `GET \(Self.root)beacon/genesis`.")
        }
        usesSlots = path[..<start].hasSuffix(Self.slotsPrefix)
        prefersSSZ = Self.weight(of: Self.sszType, in: head) > Self.weight(of: "application/json", in: head)
    }

    /// Where the beacon API's part of a path begins. Nil for any other path.
    static func start(in path: String) -> String.Index? {
        namespaces.compactMap { path.firstRange(of: $0)?.lowerBound }.first
    }

    private static func block(_ text: String) throws(BeaconError) -> String {
        if let tag = tags[text.lowercased()] { return tag }
        if let hash = try? hashArgument(.string(text)) { return hash.hex }
        guard let height = text.hasPrefix("0x") ? Height(text.dropFirst(2), radix: 16) : Height(text) else {
            throw BeaconError(400, "Invalid block ID: \(text.prefix(RPCError.echoedTextMax))")
        }
        return height.quantity
    }

    /// Clients repeat the parameter, or separate its values with commas.
    private static func hashes(in target: String) throws(BeaconError) -> [Hash32] {
        let name: String = "versioned_hashes="
        let fields: [Substring] = target.drop { $0 != "?" }.dropFirst().split(separator: "&")
        let values: [Substring] = fields.filter { $0.hasPrefix(name) }.flatMap { field in
            field.dropFirst(name.count).lowercased().replacing("%2c", with: ",").replacing("%20", with: ",")
                .split { $0 == "," || $0 == "+" }
        }
        return try values.map { text throws(BeaconError) in
            do throws(JSONMismatch) {
                return try hashArgument(.string("0x" + text.trimmingPrefix("0x")))
            } catch {
                throw BeaconError(400, "Invalid versioned hash: \(text.prefix(RPCError.echoedTextMax))")
            }
        }
    }

    private static func weight(of type: String, in head: HTTPRequestHead) -> Double {
        head.headers.weights(of: "accept").first { $0.value == type }?.weight ?? 0
    }

    /// The path and query that ask another server the same.
    ///
    /// - Parameter replacement: A block to ask for instead. It is a hash, because a number may be read as a slot.
    package func target(block replacement: Hash32?) -> String {
        let root: String = (usesSlots ? Self.slotsPrefix : "") + Self.root
        switch subject {
        case .genesis: return root + "beacon/genesis"
        case .spec: return root + "config/spec"
        case .version: return root + "node/version"
        case .blobs(let own, let hashes):
            // The beacon API has decimal numbers.
            let name: String = replacement?.hex ?? Self.number(own).map { String($0) } ?? own
            let query: String = hashes.isEmpty ? "" : "?versioned_hashes=" + hashes.map(\.hex).joined(separator: ",")
            return "\(root)beacon/blobs/\(name)\(query)"
        }
    }

    /// Nil for a tag or a hash.
    private static func number(_ block: String) -> UInt64? { try? quantityArgument(.string(block)) }

    /// The requested number, if it can mean a slot. Without `slotsPrefix`, only the node knows whether it does.
    package var slot: UInt64? {
        guard case .blobs(let block, _) = subject else { return nil }
        return Self.number(block)
    }

    /// The newest block behind a response. Nil unless the request has a `slot`.
    package func height(of response: JSONValue) -> Height? {
        slot.map { response["\(Self.heightField)"]?.string.flatMap { Height($0) } ?? $0 }
    }

    /// Whether the response is an SSZ list of blobs. They have a fixed size, so that is their concatenation.
    package var wantsSSZ: Bool { if case .blobs = subject { prefersSSZ } else { false } }

    /// - Parameter height: The last block that was read for a slot. The gateway's `lag` needs it.
    package func answer(blobs: [Bytes], height: Height? = nil) -> HTTPAnswer {
        if wantsSSZ {
            var body: ByteBuffer = .init()
            for blob in blobs { body.writeBytes(blob) }
            return HTTPAnswer(status: .ok, contentType: Self.sszType, body: body)
        }
        var writer: JSONWriter = .init()
        writer.object { writer in
            // As in anvil, no block counts as finalized: a cheat code can revert it.
            for flag in ["execution_optimistic", "finalized"] as [StaticString] {
                writer.name(flag)
                writer.bool(false)
            }
            if let height {
                writer.name(Self.heightField)
                writer.string(String(height))
            }
            writer.name("data")
            writer.array(blobs) { writer, blob in writer.hex(blob) }
        }
        return .json(.ok, writer.finish())
    }

    /// There is no beacon chain, so the other fields are zero.
    package func answer(genesisTime: UInt64) -> HTTPAnswer {
        answer(data: [
            "genesis_time": .string(String(genesisTime)), "genesis_validators_root": .string(Hash32.zero.hex),
            "genesis_fork_version": "0x00000000",
        ])
    }

    package func answer(data: JSONValue) -> HTTPAnswer {
        .json(.ok, ByteBuffer(bytes: (["data": data] as JSONValue).json()))
    }
}

/// An error of the beacon API. Its code is the HTTP status.
package struct BeaconError: Error {
    package let code: Int
    private let message: String

    /// Clients take 404 for a slot without a block, so it never stands for a missing blob.
    package static let blockNotFound: BeaconError = .init(404, "Block not found")

    package init(_ code: Int, _ message: String) { (self.code, self.message) = (code, message) }

    package var json: JSONValue { ["code": .integer(code), "message": .string(message)] }
    package var answer: HTTPAnswer { .json(HTTPResponseStatus(statusCode: code), ByteBuffer(bytes: json.json())) }
}
