extension [String] {
    /// For a sentence: "a", "a and b", "a, b and c"; "nobody" where it is empty. A long list of nodes is summarized.
    public var enumeration: String {
        guard count > 1, let last else { return first ?? "nobody" }
        return summaryOfNodes ?? dropLast().joined(separator: ", ") + " and " + last
    }
}
