import NIOHTTP1

extension HTTPHeaders {
    /// The values that a header such as Accept lists, in lower case, with their `q` parameters (RFC 9110, 12.4.2).
    func weights(of name: String) -> [(value: String, weight: Double)] {
        self[name].flatMap { $0.lowercased().split(separator: ",") }.compactMap { element in
            let parts: [String] = element.split(separator: ";").map { $0.filter { $0 != " " && $0 != "\t" } }
            let weight: Double? = parts.dropFirst().first { $0.hasPrefix("q=") }.map { Double($0.dropFirst(2)) ?? 0 }
            return parts.first.map { ($0, weight ?? 1) }
        }
    }
}
