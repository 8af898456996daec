import Configuration
package import GatewayAgents
import Primitives

// Rules as users write them.
extension GatewayRule {
    private static let amountMax: UInt64 = 1_000_000

    package init(_ line: some StringProtocol) throws(ProfileError) {
        let parts: [String] = line.split(whereSeparator: \.isWhitespace).map { String($0) }
        guard let fault = GatewayFault(rawValue: parts.first?.lowercased() ?? "") else {
            let known: String = GatewayFault.allCases.map(\.rawValue).joined(separator: ", ")
            throw ProfileError("unknown fault \"\(parts.first?.prefix(40) ?? "")\"; expected one of \(known)")
        }
        self.init(fault, words: Array(parts.dropFirst()))
        let defaults: [String] = fault.defaults.split(separator: " ").map { String($0) }
        for word in defaults { try set(word) }
        let allowed: [String] =
            defaults.map(Self.name(in:)) + commonSettings + (fault.affectsWholeRequest ? ["per"] : [])
        for (index, word) in words.enumerated() {
            let name: String = Self.name(in: word)
            guard word.contains("=") else { throw ProfileError("expected NAME=VALUE, found \"\(word.prefix(40))\"") }
            guard allowed.contains(name) else {
                let known: String = allowed.joined(separator: ", ")
                throw ProfileError("\(fault.rawValue) has no setting \"\(name.prefix(40))\"; expected one of \(known)")
            }
            guard !words[..<index].map(Self.name(in:)).contains(name) else {
                throw ProfileError("\(name) is set twice")
            }
            try set(word)
        }
    }

    private var commonSettings: [String] {
        switch fault.occasion {
        case .request, .notification: ["rate", "methods", "at", "after", "duration"]
        case .block: ["rate", "at", "after", "duration"]
        case .always: ["after", "duration"]
        }
    }

    private static func name(in word: String) -> String { word.prefix { $0 != "=" }.lowercased() }

    private mutating func set(_ word: String) throws(ProfileError) {
        let (name, text) = (Self.name(in: word), word.drop { $0 != "=" }.dropFirst().lowercased())
        func expect<Value>(_ value: Value?, _ expected: String) throws(ProfileError) -> Value {
            guard let value else { throw ProfileError("\(name): expected \(expected), found \"\(text.prefix(40))\"") }
            return value
        }
        func choice<Value: CaseIterable & RawRepresentable<String>>() throws(ProfileError) -> Value {
            try expect(Value(rawValue: text), "one of " + Value.allCases.map(\.rawValue).joined(separator: ", "))
        }
        func time() throws(ProfileError) -> Duration { try expect(Duration(text: text), "a time such as 250ms or 2s") }
        let list: [String] = text.split(separator: ",", omittingEmptySubsequences: false).map { String($0) }
        switch name {
        case "rate":
            let share: Double? = text.hasSuffix("%") ? Double(text.dropLast()).map { $0 / 100 } : Double(text)
            let rate: Double = try expect(share.flatMap { (0...1).contains($0) ? $0 : nil }, "0% to 100%, or 0 to 1")
            threshold = UInt64((rate * Double(1 << Self.drawBits as UInt64)).rounded(.up))
        case "methods":
            let isValid: Bool = list.allSatisfy { name in
                !name.isEmpty
                    && name.dropLast(name.last == "*" ? 1 : 0).allSatisfy {
                        $0.isASCII && ($0.isLetter || $0.isNumber || "_.".contains($0))
                    }
            }
            methods = try expect(isValid ? list : nil, "names such as eth_call,eth_get*")
        case "at":
            let numbers: [UInt64] = list.compactMap { UInt64($0) }.filter { $0 > 0 }
            ordinals = try expect(numbers.count == list.count ? Set(numbers) : nil, "numbers from 1, such as 3,17")
        case "after": after = try time()
        case "duration": duration = try time()
        case "delay": delay = try time()
        case "jitter": jitter = try time()
        case "per": unit = try choice()
        case "like": provider = try choice()
        case "transactions": handling = try choice()
        default:
            let most: UInt64 = name == "depth" ? Self.depthMax : Self.amountMax
            amount = try expect(UInt64(text).flatMap { (1...most).contains($0) ? $0 : nil }, "1 to \(most.grouped)")
        }
    }

    /// The same fault, on only some occasions of one method.
    package func restricted(to method: String, at ordinals: [UInt64]) throws(ProfileError) -> GatewayRule {
        var kept: [String] = words.filter { !["rate", "methods", "at"].contains(Self.name(in: $0)) }
        if fault.occasion != .block { kept.append("methods=\(method)") }
        kept.append("at=" + ordinals.sorted().map(String.init).joined(separator: ","))
        return try GatewayRule(([fault.rawValue] + kept).joined(separator: " "))
    }
}

package struct ProfileError: Error, CustomStringConvertible {
    package let line: Int?
    private let reason: String

    init(_ reason: String, line: Int? = nil) { (self.reason, self.line) = (reason, line) }

    func at(line: Int) -> ProfileError { ProfileError(reason, line: line) }

    package var description: String { (line.map { "line \($0): " } ?? "") + reason }
}
