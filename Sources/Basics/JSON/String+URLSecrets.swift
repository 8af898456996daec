extension String {
    /// For an error that repeats its input. Nil unless this looks like a URL with more than a scheme, a host and a port.
    package var withoutURLSecrets: String? {
        guard let start = firstRange(of: "://")?.upperBound else { return nil }
        let authority: Substring = self[start...].prefix { !"/?#".contains($0) }
        guard self[start...].contains("@") || self[authority.endIndex...].count > 1 else { return nil }
        // A password may have a slash that is not escaped, so the host of such a URL is not known.
        guard !self[authority.endIndex...].contains("@") else { return "\(self[..<start])…" }
        return "\(self[..<start])\(authority.split(separator: "@").last ?? "")/…"
    }
}
