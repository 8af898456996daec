import Primitives

/// A fault file as the values of its key paths, such as "state.0.balance": "+5" (custom-faults.md).
public typealias FaultSettings = [String: String]

public struct FaultFileError: Error, Hashable, Sendable, CustomStringConvertible {
    public let path: String
    public let reason: String

    public init(_ path: String, _ reason: String) { (self.path, self.reason) = (path, reason) }

    public var description: String { path.isEmpty ? reason : "\(path): \(reason)" }
}

/// Takes values out of `FaultSettings` in any letter case, so that what remains is unknown.
struct FaultReader {
    static let settingsMax: Int = 32_768
    private static let echoMax: Int = 80
    /// Of any value but data.
    private static let textBytesMax: Int = 4_096
    /// The keys in the path of the deepest list, such as messages.0.when.to.
    private static let listDepthMax: Int = 4

    var budget: FaultBudget = .init()
    /// By the path of an object or a list: the paths of all values below it. All are in lower case.
    private var contents: [Substring: [String]] = [:]
    /// By path in lower case.
    private var unread: [String: (path: String, text: String)] = [:]
    private var asked: [String] = []
    /// By path, the validators whose names stand for their reward accounts.
    private(set) var namedAccounts: [String: String] = [:]

    init(_ settings: FaultSettings) throws(FaultFileError) {
        guard settings.count <= Self.settingsMax else {
            throw FaultFileError("", "a fault has at most \(Self.settingsMax.grouped) values")
        }
        for (path, text) in settings.sorted(by: { $0.key < $1.key }) {
            let key: String = path.lowercased()
            guard unread.updateValue((path, text), forKey: key) == nil else {
                throw FaultFileError(path, "it is set twice")
            }
            for dot in key.utf8.indices.lazy.filter({ key.utf8[$0] == UInt8(ascii: ".") }).prefix(Self.listDepthMax) {
                contents[key[..<dot], default: []].append(key)
            }
        }
    }

    /// - Parameter isData: Whether the caller spends the budget on it.
    mutating func text(_ path: String, isData: Bool = false) throws(FaultFileError) -> String? {
        asked.append(path)
        guard let text = unread.removeValue(forKey: path.lowercased())?.text else { return nil }
        guard isData || text.utf8.count <= Self.textBytesMax else {
            throw FaultFileError(path, "expected at most \(Self.textBytesMax.grouped) bytes")
        }
        return text
    }

    mutating func value<Value>(
        _ path: String, _ expected: @autoclosure () -> String, isData: Bool = false, _ parse: (String) -> Value?
    ) throws(FaultFileError) -> Value? {
        guard let text = try text(path, isData: isData) else { return nil }
        guard let value = parse(text) else {
            throw FaultFileError(
                path, "expected \(expected()), found \(String(text.prefix(Self.echoMax)).debugDescription)")
        }
        return value
    }

    mutating func choice<Value>(_ path: String, among choices: [(String, Value)]) throws(FaultFileError) -> Value? {
        try value(path, "one of " + choices.map(\.0).joined(separator: ", ")) { text in
            choices.first { $0.0.lowercased() == text.lowercased() }?.1
        }
    }

    mutating func flag(_ path: String) throws(FaultFileError) -> Bool? {
        try choice(path, among: [("true", true), ("false", false)])
    }

    mutating func count(_ path: String, max: Int) throws(FaultFileError) -> Int? {
        try value(path, "a number from 0 to \(max)") {
            UInt256(decimalOrHex: $0[...]).flatMap { $0 <= UInt256(UInt64(max)) ? Int($0.truncatedToUInt64) : nil }
        }
    }

    mutating func address(_ path: String) throws(FaultFileError) -> Address? {
        takeNodeName(path)
            ? .zero : try value(path, "an address or the name of a validator") { try? Address(hex: $0.lowercased()) }
    }

    /// Takes a value such as "cn2". The caller uses a placeholder until `FaultDefinition.resolved` replaces the name.
    mutating func takeNodeName(_ path: String) -> Bool {
        guard let entry = unread[path.lowercased()], entry.text.utf8.count <= Self.textBytesMax,
            case let name = entry.text.lowercased(),
            ["cn", "rn"].contains(name.prefix(2)), UInt(name.dropFirst(2)) != nil
        else { return false }
        (namedAccounts[entry.path], unread[path.lowercased()]) = (name, nil)
        asked.append(path)
        return true
    }

    /// The paths of an array's items, in their order.
    mutating func items(_ path: String) throws(FaultFileError) -> [String] {
        asked.append(path)
        let indices: Set<UInt> = Set(
            contents[path.lowercased()[...], default: []].compactMap { key in
                UInt(Substring(key.utf8.dropFirst(path.utf8.count + 1).prefix { $0 != UInt8(ascii: ".") }))
            })
        try budget.spend(indices.count, of: .items, at: path)
        return indices.sorted().map { "\(path).\($0)" }
    }

    /// An array of names, or one text with commas between them.
    mutating func names(_ path: String) throws(FaultFileError) -> [String] {
        var names: [String] = []
        for item in try [path] + items(path) {
            let words: [Substring] = try text(item)?.lowercased().split { $0 == "," || $0 == " " } ?? []
            try budget.spend(max(0, words.count - 1), of: .items, at: path)
            names += words.map(String.init)
        }
        return names
    }

    /// - Parameter path: The object of which all known keys have been read. Nil for the whole file.
    mutating func rejectUnknown(in path: String? = nil) throws(FaultFileError) {
        let keys: [String] = path.map { contents[$0.lowercased()[...], default: []] } ?? Array(unread.keys)
        guard let unknown = keys.compactMap({ unread[$0]?.path }).min() else { return }
        let parent: String = unknown.lastIndex(of: ".").map { unknown[...$0].lowercased() } ?? ""
        let known: Set<Substring> = Set(
            asked.filter { $0.lowercased().hasPrefix(parent) }.map { $0.dropFirst(parent.count).prefix { $0 != "." } })
        let suffix: String = "." + unknown.lowercased()
        if let meant = asked.filter({ $0.lowercased().hasSuffix(suffix) }).min() {
            throw FaultFileError(unknown, "unknown key: did you mean \(meant)?")
        }
        throw FaultFileError(
            unknown,
            "unknown key" + (known.isEmpty ? "" : ": expected one of " + known.sorted().joined(separator: ", ")))
    }
}

extension UInt256 {
    init?(decimalOrHex text: Substring) {
        let isHex: Bool = text.hasPrefix("0x") || text.hasPrefix("0X")
        let (digits, radix): (Substring, UInt64) = isHex ? (text.dropFirst(2), 16) : (text, 10)
        guard !digits.isEmpty else { return nil }
        self = 0
        for character in digits {
            guard character.isASCII, let digit = character.hexDigitValue, digit < radix,
                case (let product, false) = multipliedReportingOverflow(by: UInt256(radix)),
                case (let sum, false) = product.addingReportingOverflow(UInt256(UInt64(digit)))
            else { return nil }
            self = sum
        }
    }

}
