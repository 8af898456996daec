import Foundation

/// Where the recorded chains and the OpenRPC document are.
enum FixtureLayout {
    /// The directory `rpc` of our selection, which has a subdirectory for each chain.
    case selection(URL)
    /// The directory `tests` of a checkout of ethereum/execution-apis.
    case upstream(URL)

    /// `directory` is our fixtures directory, a checkout of execution-apis, or the `tests` directory of one.
    /// Returns nil if it is none of these.
    init?(_ directory: URL) {
        let rpc: URL = directory.appending(path: "rpc")
        let candidates: [URL] = [directory, directory.appending(path: "tests")]
        if FileManager.default.fileExists(atPath: rpc.path) {
            self = .selection(rpc)
        } else if let tests: URL = candidates.first(where: { RecordedChain.hasChain($0) }) {
            self = .upstream(tests.resolvingSymlinksInPath())
        } else {
            return nil
        }
    }

    /// The default location of the OpenRPC document. Upstream generates it, so a fresh checkout lacks it.
    var document: URL {
        switch self {
        case .selection(let rpc): rpc.appending(path: "openrpc.json.gz")
        case .upstream(let tests): tests.deletingLastPathComponent().appending(path: "openrpc.json")
        }
    }

    func chains() throws -> [RecordedChain] {
        switch self {
        case .selection(let rpc): return try RecordedChain.all(in: rpc)
        case .upstream(let tests): return [try RecordedChain(folder: tests, recordings: tests)]
        }
    }
}
