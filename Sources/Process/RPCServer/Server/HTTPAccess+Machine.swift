import Platform

extension HTTPAccess {
    private static let nameBytesMax: Int = 255

    /// A server that listens on every address is also reached by the host name of its machine or container.
    static func machineNames(listeningOn host: String) -> [String] {
        var name: [CChar] = .init(repeating: 0, count: nameBytesMax)
        guard ["0.0.0.0", "::"].contains(host), unsafe gethostname(&name, nameBytesMax) == 0 else { return [] }
        return [String(decoding: name.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)]
    }
}
