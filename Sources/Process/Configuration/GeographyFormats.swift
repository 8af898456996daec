import JSON
public import LinkModel
import Primitives

// The manifest keys `regions` and `links`.
extension Geography {
    private static let nameBytesMax: Int = 32
    private static let linksMax: Int = 1_024
    private static let expectedName: String = "a region's name of up to \(nameBytesMax) letters and digits"

    private static func name(in text: some StringProtocol) -> String? {
        let name: String = text.lowercased()
        let isPlain: Bool = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
        return isPlain && (1...nameBytesMax).contains(name.count) && name != everyLink ? name : nil
    }

    static let regionsFormat: JSONFormat<[String]> = .array(
        .word(expectedName, parse: { name(in: $0) }, write: { $0 }), max: NetworkSize.nodesMax)

    static let regionsOptionFormat: JSONFormat<[String]> = .text("names such as virginia,london,tokyo") { text in
        let names: [String?] = text.split { $0 == "," || $0 == " " }.map { name(in: $0) }
        return names.contains(nil) || names.count > NetworkSize.nodesMax ? nil : names.compactMap(\.self)
    } write: {
        $0.joined(separator: ",")
    }

    static let linksFormat: JSONFormat<[String: LinkRule]> = JSONFormat.dictionary(key, latency).map {
        links throws(JSONMismatch) in
        guard links.count <= linksMax else { throw JSONMismatch("expected at most \(linksMax.grouped) links") }
        return links
    } back: {
        $0
    }

    private static let key: JSONFormat<String> = .word(#""all", or two regions such as "virginia-tokyo""#) { text in
        let ends: [String?] = text.split(separator: "-", omittingEmptySubsequences: false).map { name(in: $0) }
        return text.lowercased() == everyLink || ends.count == 2 && !ends.contains(nil) ? text.lowercased() : nil
    } write: {
        $0
    }

    private static let detailedLatency: JSONFormat<LinkRule> = .settings("Latency", blank: LinkRule()) { fields in
        fields.required("delay", \.delay, .duration)
        fields.defaulted("jitter", \.jitter, .duration)
    }

    private static let latency: JSONFormat<LinkRule> = .init("a duration or an object", schema: [:]) {
        json throws(JSONMismatch) in
        let rule: LinkRule =
            try json.object == nil
            ? LinkRule(delay: JSONFormat<Duration>.duration.read(json)) : detailedLatency.read(json)
        guard rule.isPossible else {
            throw JSONMismatch(
                .wrong(
                    expected: "at most \(LinkRule.delayMax.text) with the jitter",
                    found: (rule.delay + rule.jitter).text))
        }
        return rule
    } write: {
        $0.jitter == .zero ? .string($0.delay.text) : detailedLatency.write($0)
    }
}

extension TestnetManifest {
    public var geography: Geography { Geography(regions: self.regions, links: self.links) }
}

extension NodeConfiguration {
    public var geography: Geography { Geography(regions: self.regions, links: self.links) }
}
