import Commands
import Configuration
import DropInService
import Launcher
import Primitives
import StateFiles

/// Lets a node's `ChainTimeline` replace the files of the network that the launcher has started.
struct LaunchedChainFiles: ChainFiles {
    let folder: NetworkFolder
    /// The node that asks.
    let name: String

    func requireIndependence() throws { try GenesisReplacement.requireIndependence(of: folder) }

    @concurrent func replace(with next: NextChain, restartingOwnNode restart: Restart) async throws -> [String] {
        try await LocalNetwork(folder).requireNoOpenFork(to: "replace the chain")
        let replacement: GenesisReplacement = try .init(
            of: folder, for: name, keeping: { try ReplacedFaults.keep(in: $0) })
        defer { replacement.end() }
        let (warnings, earlier): ([String], Int?)
        switch next {
        case .genesis(let fork, let state, let baseFee):
            let dump: AnvilDump? = try state.map { try AnvilDump($0) }
            (warnings, earlier) = (try await replacement.prepare(forking: fork, loading: dump, baseFee: baseFee), nil)
        case .earlier(let number): (warnings, earlier) = ([], number)
        }
        try await restart { try await replacement.commit(returningTo: earlier) }
        try await LocalNetwork(folder).barrier()
        return warnings
    }
}
