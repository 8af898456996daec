internal import Configuration

// Chains below this one have folders in `children`, each a network's own.
extension NetworkFolder {
    package static let childrenName = "children"

    /// Where the chain of that name is, or would be: "shop" of this network, "shop/till" below that one.
    public func child(_ names: String) throws(TestnetError) -> NetworkFolder {
        var place: String = path
        for name in names.split(separator: "/", omittingEmptySubsequences: false).map(String.init) {
            guard PlainName.isOne(name) else {
                throw .operation("\"\(name)\" is not a valid chain name", reason: "expected \(PlainName.words)")
            }
            place += "/\(Self.childrenName)/\(name)"
        }
        return NetworkFolder(place)
    }

    /// The folder of the chain at the top, and the name by which this one is known there; nil for that chain itself.
    package var place: (top: String, child: String?) {
        let parts = path.split(separator: "/\(Self.childrenName)/", omittingEmptySubsequences: false).map(String.init)
        let names = parts.dropFirst()
        // Somebody may have a folder of that name for other things.
        guard !names.isEmpty, names.allSatisfy(PlainName.isOne), System.exists(NetworkFolder(parts[0]).recordPath)
        else { return (path, nil) }
        return (parts[0], names.joined(separator: "/"))
    }

    /// The folder that has this one among its children. Nil for the folder of the root chain.
    package var enclosing: NetworkFolder? {
        guard place.child != nil, let last = path.ranges(of: "/\(Self.childrenName)/").last else { return nil }
        return NetworkFolder(String(path[..<last.lowerBound]))
    }

    /// The networks in `children`, by their names.
    public var children: [(name: String, folder: NetworkFolder)] {
        let place = "\(path)/\(Self.childrenName)"
        return System.names(in: place).filter(PlainName.isOne).sorted()
            .map { (name: $0, folder: NetworkFolder("\(place)/\($0)")) }
            .filter { (try? $0.folder.holdsNetwork()) == true }
    }

    /// All networks below this one, each before its own children, by names such as "shop/till".
    public var descendants: [(name: String, folder: NetworkFolder)] {
        children.flatMap { child in [child] + child.folder.descendants.map { ("\(child.name)/\($0.name)", $0.folder) } }
    }
}

extension NetworkFolder {
    private static let lockTimeout = Duration.seconds(120)

    /// Makes a chain of this family while no other launcher does: two could take the same chain id.
    ///
    /// - Parameter make: Is given the chain ids of those that are there.
    public func placing<Value>(
        _ make: ([UInt64]) async throws -> Value
    ) async throws -> Value {
        let top = NetworkFolder(place.top)
        let place = NetworkFolder("\(top.path)/\(Self.childrenName)")
        return try await place.whileLocked {
            try await make(top.descendants.compactMap { try? $0.folder.record().chainID })
        }
    }

    /// Runs `body` while no other command on this network runs one under the same name.
    package func exclusively<Value>(_ name: String, _ body: () async throws -> Value) async throws -> Value {
        try await NetworkFolder("\(path)/.locks/\(name)").whileLocked(body)
    }

    /// Runs `body` while the router cannot replace the validators of any shard.
    package func whileShardsAreLocked<Value>(_ body: () throws -> Value) async throws -> Value {
        let shards: [NetworkFolder] = try children.map(\.folder).filter { try LocalNetwork($0).isShard() }
        return try await Self.whileLocked(all: shards[...], body)
    }

    private static func whileLocked<Value>(
        all folders: ArraySlice<NetworkFolder>, _ body: () throws -> Value
    ) async throws -> Value {
        guard let first = folders.first else { return try body() }
        return try await first.whileLocked { try await whileLocked(all: folders.dropFirst(), body) }
    }

    private func whileLocked<Value>(_ body: () async throws -> Value) async throws -> Value {
        try make()
        let lock = try await FolderLock.waiting(for: self, within: Self.lockTimeout)
        defer { _ = lock }
        return try await body()
    }
}

/// What users call something that has a folder of its own.
public enum PlainName {
    private static let lengthMax = 64

    public static func isOne(_ text: String) -> Bool {
        !text.isEmpty && !text.hasPrefix(".") && text.utf8.count <= lengthMax
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    }

    /// What `isOne` takes, for messages.
    public static let words =
        "up to \(lengthMax) characters (a-z, A-Z, 0-9, dots, hyphens and underscores), not starting with a dot"
}
