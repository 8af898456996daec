import FaultCatalog
import Incidents
import Launcher
import Primitives
import Ranger

/// Who can notice a fault.
struct FaultLookout {
    private let fault: FaultKind
    private let name: String
    private let level: FaultLevel
    private let network: any NetworkView
    private let diagnosis: Diagnosis
    /// By name, the running rangers that can detect it.
    private let rangers: [String]
    /// Who will not notice the fault; nil where every ranger can.
    let caution: String?

    /// - Throws: Where there are rangers and none of them looks at such faults any more.
    init(for fault: FaultKind, named name: String, at level: FaultLevel?, in network: any NetworkView)
        async throws(TestnetError)
    {
        self.name = name
        let level: FaultLevel = fault.level(requestedAs: level ?? fault.levels[0])
        (self.fault, self.level, self.network) = (fault, level, network)
        diagnosis = await network.diagnosis()
        let running: [Survey.Node] = diagnosis.current.filter(\.isRanger)
        let watching: [String] = running.filter { $0.status?.stopped == nil }.map(\.name)
        guard !running.isEmpty else {
            rangers = []
            let absence: String = "no ranger \(network.absence(of: network.record.rangers))"
            caution =
                fault == .censorship
                ? "\(absence), so nobody will report it"
                : "\(absence), so only validators can detect the fault; \(network.command("logs")) shows "
                    + "what they reject"
            return
        }
        // Whoever has stopped executes no block any more, but still sees who votes twice.

        let isInBlock = level.needsQuorum || level == .proposal
        let stop: StopReport? = watching.count < running.count ? diagnosis.stop?.report : nil
        guard let first = stop, isInBlock || first.cause == .fork || fault == .censorship else {
            rangers = running.map(\.name)
            caution = stop.map {
                "the honest nodes have halted, because \($0.reason); only a validator that still votes can misbehave"
            }
            return
        }
        let names = running.map(\.name).filter { !watching.contains($0) }.listing
        guard !watching.isEmpty else {
            throw TestnetError.operation(
                "no node would detect \(name)",
                reason:
                    "\(names) stopped validating new blocks because \(first.reason). To roll back to the last good "
                    + "block, run \(network.command("recover --keep-validators"))")
        }
        rangers = watching
        caution = "\(names) stopped validating new blocks and will not detect the fault, because \(first.reason)"
    }

    /// The rangers that can detect the fault, followed by the validators.
    ///
    /// - Throws: If no running node can detect it.
    var observers: [[String]] {
        get throws(TestnetError) {
            let validators: [String] = network.reachable(network.record.council).map(\.name)
            switch fault.row.observers {
            case .everyNode: return [rangers + validators]
            case .validatorsIfProposed where level == .proposal: return [validators]
            case .rangersFirst, .validatorsIfProposed: return rangers.isEmpty ? [validators] : [rangers, validators]
            case .rangersOnly:
                guard rangers.isEmpty else { return [rangers] }
                throw .operation(
                    "no node would detect \(name)",
                    reason:
                        "only rangers can detect it, and none \(network.absence(of: network.record.rangers)); "
                        + network.remedy(for: network.record.rangers))
            }
        }
    }

    /// A fault needs new blocks.
    func checkThatChainGoesOn() throws(TestnetError) {
        guard diagnosis.isLive else {
            throw .operation("cannot inject \(name)", reason: network.pastable(diagnosis.text))
        }
    }
}
