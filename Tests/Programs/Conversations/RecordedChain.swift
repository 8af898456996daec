import Foundation

/// A folder with a chain and the conversations that somebody had with a node that served it.
struct RecordedChain {
    let folder: URL
    let conversations: [Conversation]

    /// Recorded before `blockTimestamp` stood in logs and mined transactions, which was in 2025.
    let isOlderForm: Bool

    var name: String { folder.lastPathComponent }
    var genesis: URL { folder.appending(path: "genesis.json") }
    var blocks: URL { folder.appending(path: "chain.rlp") }

    /// - Parameter recordings: The directory that has a subdirectory of `.io` files for each method.
    init(folder: URL, recordings: URL) throws {
        self.folder = folder
        conversations = try Conversation.all(in: recordings)
        isOlderForm = !conversations.contains { $0.hasBlockTimestamp }
    }

    /// The chains below the folder `rpc` of the fixtures, in the order of their names.
    static func all(in folder: URL) throws -> [RecordedChain] {
        try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
            .map { folder.appending(path: $0) }
            .filter { hasChain($0) }
            .map { try RecordedChain(folder: $0, recordings: $0.appending(path: "io")) }
    }

    static func hasChain(_ folder: URL) -> Bool {
        FileManager.default.fileExists(atPath: folder.appending(path: "chain.rlp").path)
    }
}
