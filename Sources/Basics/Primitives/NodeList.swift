extension [String] {
    /// More names of nodes than this are summarized.
    private static let namesMax: Int = 12

    /// "cn1 to cn67, rn1 and rn2", or "cn1, cn3, … and 40 more". Nil if the list is short, or has other words.
    var summaryOfNodes: String? {
        guard count > Self.namesMax else { return nil }
        let numbered: [(role: Substring, number: Int)] = compactMap { name in
            let role: Substring = name.prefix(2)
            return role == "cn" || role == "rn" ? UInt16(name.dropFirst(2)).map { (role, Int($0)) } : nil
        }
        guard numbered.count == count else { return nil }
        var runs: [(role: Substring, numbers: ClosedRange<Int>)] = []
        for (role, number) in numbered.sorted(by: <) {
            if let last = runs.last, last.role == role, number <= last.numbers.upperBound + 1 {
                runs[runs.count - 1].numbers = last.numbers.lowerBound...number
            } else {
                runs.append((role, number...number))
            }
        }
        let parts: [(text: String, count: Int)] = runs.flatMap { role, numbers in
            numbers.count < 3
                ? numbers.map { ("\(role)\($0)", 1) }
                : [("\(role)\(numbers.lowerBound) to \(role)\(numbers.upperBound)", numbers.count)]
        }
        guard parts.count > Self.namesMax else { return parts.map(\.text).enumeration }
        let shown: Int = Self.namesMax / 2
        return (parts[..<shown].map(\.text) + ["\(parts[shown...].reduce(0) { $0 + $1.count }) more"]).enumeration
    }

    /// "cn1, cn2, cn3", or the summary of a long list of nodes.
    public var listing: String { summaryOfNodes ?? joined(separator: ", ") }
}
