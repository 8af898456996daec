public import Primitives

/// A feature in the rules of a chain: its name, the version of its behaviour, and parameters that only it interprets.
public struct FeatureEntry: Hashable, Sendable {
    /// ASCII letters and digits, starting with a lowercase letter.
    public var name: String
    /// At least 1.
    public var version: UInt64
    /// In a format of the feature's choice. Settings files show those in the format of `FeatureParameters` by name.
    public var parameters: Bytes

    /// The most entries in `ChainRules.features`.
    public static let countMax = 32
    public static let nameBytesMax = 32
    public static let parameterBytesMax = 4_096

    public init(name: String, version: UInt64 = 1, parameters: Bytes = []) {
        self.name = name
        self.version = version
        self.parameters = parameters
    }

    /// Whether `text` can name a feature or one of its parameters.
    public static func isName(_ text: String) -> Bool {
        let lowercase = UInt8(ascii: "a")...UInt8(ascii: "z")
        let uppercase = UInt8(ascii: "A")...UInt8(ascii: "Z")
        let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
        guard let first = text.utf8.first, lowercase.contains(first), text.utf8.count <= nameBytesMax else {
            return false
        }
        return text.utf8.allSatisfy { lowercase.contains($0) || uppercase.contains($0) || digits.contains($0) }
    }

    static func precedes(_ entry: FeatureEntry, _ other: FeatureEntry) -> Bool {
        entry.name.utf8.lexicographicallyPrecedes(other.name.utf8)
    }
}

extension FeatureEntry: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(Bytes(name.utf8))
            list.append(version)
            list.append(parameters)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        self.init(
            name: try list.name(), version: try list.uint64(), parameters: try list.bytes(max: Self.parameterBytesMax))
        try list.finish()
    }
}

/// Named numbers as the parameters of a feature. Amounts and addresses are numbers too.
///
/// The encoding is an RLP list of [name, value] pairs sorted by name, or no bytes if there are none.
public struct FeatureParameters: Hashable, Sendable {
    public struct Parameter: Hashable, Sendable {
        public let name: String
        public let value: UInt256
    }

    /// Sorted by name.
    public private(set) var all: [Parameter] = []

    /// So many pairs of the greatest size fit into `FeatureEntry.parameterBytesMax`.
    public static let countMax = 48

    public init() {}

    /// Nil unless `bytes` is a canonical encoding.
    public init?(bytes: Bytes) {
        guard !bytes.isEmpty else { return }
        var decoder = RLPDecoder(bytes)
        guard let pairs = try? decoder.array(of: Parameter.self, max: Self.countMax) else { return nil }
        for pair in pairs { self[pair.name] = pair.value }
        guard self.bytes == bytes else { return nil }
    }

    /// - Precondition: A name that is set satisfies `FeatureEntry.isName`.
    public subscript(name: String) -> UInt256? {
        get { all.first { $0.name == name }?.value }
        set {
            precondition(FeatureEntry.isName(name), "a parameter's name consists of ASCII letters and digits")
            all.removeAll { $0.name == name }
            if let newValue { all.append(Parameter(name: name, value: newValue)) }
            all.sort { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
        }
    }

    public var bytes: Bytes {
        var encoder = RLPEncoder()
        if !all.isEmpty { encoder.append(list: all) }
        return encoder.bytes
    }
}

extension FeatureParameters.Parameter: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(Bytes(name.utf8))
            list.append(value)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        name = try list.name()
        value = try list.uint256()
        try list.finish()
    }
}

extension RLPDecoder {
    fileprivate mutating func name() throws(RLPError) -> String {
        let start = position
        let name = String(decoding: try bytes(max: FeatureEntry.nameBytesMax), as: UTF8.self)
        guard FeatureEntry.isName(name) else { throw .invalidValue(at: start, "a name that is not letters and digits") }
        return name
    }
}
