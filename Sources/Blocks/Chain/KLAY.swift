public import Primitives

extension UInt256 {
    /// An amount of peb in KLAY, exactly: "10000 KLAY", "3.264084 KLAY".
    ///
    /// Revert reasons of native contracts contain this text, so it is part of the chain rules. Text for people uses
    /// `formattedKLAY`.
    public var inKLAY: String {
        let (whole, rest) = quotientAndRemainder(dividingBy: 1_000_000_000_000_000_000)
        guard !rest.isZero else { return "\(whole) KLAY" }
        var digits = rest.description
        digits = String(repeating: "0", count: 18 - digits.count) + digits
        while digits.hasSuffix("0") { digits.removeLast() }
        return "\(whole).\(digits) KLAY"
    }

    /// Reads what `inKLAY` gives; nil where it is anything else, or more than 2^256 - 1 peb.
    public init?(inKLAY text: String) {
        let words = text.split(separator: " ", omittingEmptySubsequences: false)
        guard words.count == 2, words[1] == "KLAY" else { return nil }
        let parts = words[0].split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        let decimals = parts.count == 2 ? parts[1] : "0"
        guard !parts[0].isEmpty, (1...18).contains(decimals.utf8.count) else { return nil }
        let zeros = String(repeating: "0", count: 18 - decimals.utf8.count)
        guard let peb = try? UInt256(decimal: "\(parts[0])\(decimals)\(zeros)") else { return nil }
        self = peb
    }

    /// An amount of peb for people, rounded down to four decimals: "10,000 KLAY", "3.264 KLAY". An amount that would
    /// round to zero is given in peb.
    public var formattedKLAY: String {
        let precision: UInt256 = 100_000_000_000_000
        guard isZero || self >= precision else { return "\(grouped) peb" }
        let exact = (self / precision * precision).inKLAY
        return (self / 1_000_000_000_000_000_000).grouped + exact.drop { $0.isNumber }
    }

    /// Two amounts that a sentence compares. Both are given in peb if rounding would hide their difference.
    public func formattedKLAY(versus other: UInt256) -> (own: String, other: String) {
        guard self != other, formattedKLAY == other.formattedKLAY else { return (formattedKLAY, other.formattedKLAY) }
        return ("\(grouped) peb", "\(other.grouped) peb")
    }

    private static let units: [(name: String, peb: UInt256)] = [
        ("klay", 1_000_000_000_000_000_000), ("ether", 1_000_000_000_000_000_000), ("eth", 1_000_000_000_000_000_000),
        ("ston", 1_000_000_000), ("gpeb", 1_000_000_000), ("gwei", 1_000_000_000), ("peb", 1), ("wei", 1),
    ]

    /// Reads an amount as people type it: "500" (KLAY), "10,000 KLAY", "0.25ether", "5 peb". A comma must separate
    /// thousands, so that a decimal comma is refused rather than misread.
    public init?(typedKLAY text: String) {
        let klay: UInt256 = Self.units[0].peb
        let unit: (name: String, peb: UInt256) = Self.units.first { text.lowercased().hasSuffix($0.name) } ?? ("", klay)
        var number: Substring = text.dropLast(unit.name.count)
        while number.last == " " { number.removeLast() }
        let whole = number.prefix { $0 != "." }
        let digits = whole.filter { $0 != "," }
        guard digits == whole || (try? UInt256(decimal: String(digits)))?.grouped == String(whole) else { return nil }
        guard let scaled = UInt256(inKLAY: "\(digits)\(number.dropFirst(whole.count)) KLAY"),
            case let (peb, fraction) = scaled.quotientAndRemainder(dividingBy: klay / unit.peb), fraction.isZero
        else { return nil }
        self = peb
    }

    /// The same for files, in which a bare number may be in peb or in KLAY, depending on its key.
    public init?(withUnit text: String) {
        guard text.last?.isLetter == true else { return nil }
        self.init(typedKLAY: text)
    }
}
