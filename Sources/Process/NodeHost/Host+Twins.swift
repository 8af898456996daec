import Chain
import ChainClient
import Incidents
import Logging
import Node
import Primitives
import Storage
import Waiting

// A node that prunes keeps its history from the start of twins until their fork is ended or ruled out.
extension Host {
    private static let twinsCheckInterval: Duration = .seconds(1)

    private var era: UInt64 { node.eras.latest?.era ?? 0 }
    var hasTwins: Bool { !doubledKeys.current.isEmpty }

    /// - Parameter keys: Those that run on both sides from now on.
    func noteTwins(of keys: [Address]) {
        let hadTwins: Bool = hasTwins
        doubledKeys.update(keys, in: era)
        if hadTwins || hasTwins, crew.reader.history.limit != nil { holdHistory(forTwinsIn: era) }
        // Twins hold up an automatic recovery.
        if hadTwins, !hasTwins { recoverIfHalted() }
    }

    /// Runs until it is cancelled. Each node decides for itself, so no killed command can leave the history held.
    func releaseHistoryAfterTwins(in network: any LaunchedNetwork) async {
        while crew.reader.history.limit != nil, !Task.isCancelled {
            // No event says that the last node of the network is back.
            await pause(Self.twinsCheckInterval)
            guard !Task.isCancelled else { return }
            switch crew.reader.history.reviewTwins(areRunning: hasTwins, in: era, hasHalted: node.standstill != nil) {
            case .keep: break
            case .renew: holdHistory(forTwinsIn: era)
            case .release: if !hasStopped { holdHistory(forTwinsIn: nil) }
            case .releaseUnlessForked:
                if await excludesFork(in: network), !hasTwins, !hasStopped { holdHistory(forTwinsIn: nil) }
            }
        }
    }

    private func excludesFork(in network: any LaunchedNetwork) async -> Bool {
        do { return Diagnosis(try await network.surveyor().ask(.blocks).survey).excludesFork } catch {
            log.warning("cannot compare the nodes' branches, so history is not pruned: \(error.readableDescription)")
            return false
        }
    }

    private func holdHistory(forTwinsIn era: UInt64?) {
        ledger.update({ try $0.holdHistory(forTwinsIn: era) }, orElse: { self.post(.storageFailed($0)) })
    }
}
