import Chain
import ChainClient
import Coordination
import Incidents
import Logging
import Node
import Primitives
import Storage
import Waiting

// From the start of twins until their fork is ended or ruled out, a node remembers them on disk, and does not prune.
extension Host {
    private static let twinsCheckInterval: Duration = .seconds(1)

    private var era: UInt64 { node.eras.latest?.era ?? 0 }
    var hasTwins: Bool { !doubledKeys.current.isEmpty }

    /// - Parameter keys: Those that run on both sides from now on.
    func noteTwins(of keys: [Address]) {
        let hadTwins: Bool = hasTwins
        doubledKeys.update(keys, in: era)
        if hadTwins || hasTwins { holdHistory(forTwinsIn: era) }
        // Twins hold up an automatic recovery.
        if hadTwins, !hasTwins { recoverIfHalted() }
    }

    /// Runs until it is cancelled. Each node decides for itself, so no killed command can leave the history held.
    func releaseHistoryAfterTwins(in network: any LaunchedNetwork) async {
        doubledKeys.network = network
        defer { doubledKeys.network = nil }
        while !Task.isCancelled {
            await reviewTwins()
            // No event says that the last node of the network is back.
            await pause(Self.twinsCheckInterval)
        }
    }

    func reviewTwins() async {
        switch crew.reader.history.reviewTwins(areRunning: hasTwins, in: era, hasHalted: node.standstill != nil) {
        case .keep: break
        case .renew: holdHistory(forTwinsIn: era)
        case .release: holdHistory(forTwinsIn: nil)
        case .releaseUnlessForked: if await excludesFork(), !hasTwins { holdHistory(forTwinsIn: nil) }
        }
    }

    /// The nodes that are down, and have not been compared since twins ran.
    ///
    /// - Parameter lost: The validators that the user has given up.
    func uncomparedNodes(except lost: [Address]) -> [String] {
        guard node.standstill == nil, crew.reader.history.twinsEra == era, let network = doubledKeys.network else {
            return []
        }
        return network.roster
            .filter { !lost.contains($0.address) && [.stopped, .paused].contains(network.absence(of: $0.process)) }
            .map(\.name)
    }

    private func excludesFork() async -> Bool {
        guard cutLinks.isEmpty, let network = doubledKeys.network else { return false }
        do {
            var surveyor: Surveyor = try await network.surveyor()
            surveyor.timeout = Self.twinsCheckInterval
            return surveyor.skipsNodes ? false : Diagnosis(await surveyor.ask(.blocks).survey).excludesFork
        } catch {
            log.warning("cannot compare the nodes' branches: \(error.readableDescription)")
            return false
        }
    }

    private func holdHistory(forTwinsIn era: UInt64?) {
        guard !hasStopped else { return }
        ledger.update({ try $0.holdHistory(forTwinsIn: era) }, orElse: { self.post(.storageFailed($0)) })
    }
}
