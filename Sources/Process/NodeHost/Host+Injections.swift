import Chain
import Configuration
import EthRPC
import FaultCatalog
import Incidents
import Logging
import Misconduct
import Node
import NodeAPI
import Primitives
import Ranger
import Waiting

// Arms, cancels and records injections.
extension Host {
    /// Arms the injection at its effective height, or says why it cannot take effect.
    func inject(
        _ request: Injection, under rewards: RewardTerms?, onlyChecking: Bool
    ) -> Result<ScheduledFault, FaultRefusal> {
        let injection: Injection = request.identified(in: era)
        let effective: Injection = injection.moved(to: byzantine.effectiveHeight(of: injection))
        if let reason = byzantine.refusal(of: effective, under: rewards) { return .failure(FaultRefusal(reason)) }
        var response: ScheduledFault = .init(effective.record(at: node.address, in: era))
        response.initiator = byzantine.initiator(of: effective)
        response.isTooLate = byzantine.isTooLateToInitiate(effective)
        response.mayMove = effective.slack > 0 && byzantine.drawsCommittees
        guard !onlyChecking else { return .success(response) }
        guard !response.isTooLate else {
            declineAsLate(effective)
            return .success(response)
        }
        if effective.isDurable {
            do throws(ConfigurationError) {
                try injections.store(byzantine.durableInjections + [effective], era: node.eras.identity.genesis)
            } catch {
                return .failure(FaultRefusal("cannot store the injection: \(error)"))
            }
        }
        obey([effective])
        return .success(response)
    }

    /// - Returns: How many injections were withdrawn. A skewed clock counts as one, and so does each released blob.
    func callOff(_ id: UInt64?) -> Int {
        let before: [Injection] = waitingInjections
        let released: Int = id == nil ? byzantine.withheldSidecars.count : 0
        withdrawOrders(id)
        let withdrawn: [Injection] = before.filter { !waitingInjections.contains($0) }
        let wasSkewed: Bool = id == nil && clockSkew != .zero
        if wasSkewed { setClockSkew(.zero) }
        // A repeating injection can be waiting for two turns.
        return Set(withdrawn.map(\.id)).count + (wasSkewed ? 1 : 0) + released
    }

    private var waitingInjections: [Injection] {
        byzantine.injections.filter { $0.record.status == .waiting }.map(\.injection)
    }

    private var era: UInt64 { byzantine.era }

    /// Oldest first.
    var injectionRecords: [InjectionRecord] {
        (injections.past + byzantine.injectionRecords).map { record in
            var record: InjectionRecord = record
            record.isDiscarded = record.era != node.eras.recovery(at: record.height)?.era ?? 0
            return record
        }
    }

    /// The first block of its chain that this node has accepted as a colluder, and that is proven invalid.
    var firstInvalidHeight: Height? {
        injectionRecords.filter { record in
            record.level == .sealed && record.status == .applied && !record.isDiscarded
                && record.blocks.contains {
                    // Colluders can fail, and then another block is sealed at that height.
                    byzantine.hasProof(against: $0, at: record.height)
                        && node.ranger.seals[record.height]?.hash ?? $0 == $0
                }
        }.map(\.height).min()
    }

    /// Takes up the records and the durable injections of the previous process.
    func resume(_ stored: [Injection]) {
        let resumed: [Injection] = stored.map { $0.migrated(in: era) }
        do { try injections.load(for: node.address, resuming: resumed) } catch {
            log.error("the records of earlier injections are lost: \(error)")
        }
        obey(resumed)
    }

    func storeInjections() {
        (injections.revision, injections.version) = (byzantine.injectionRevision, injections.version + 1)
        do throws(ConfigurationError) {
            try injections.store(byzantine.durableInjections, era: node.eras.identity.genesis)
            try injections.store(byzantine.injectionRecords)
        } catch {
            log.error("after a restart, an injection may be forgotten or take effect again: \(error)")
        }
        consensusEvents.notify()
    }

    func setClockSkew(_ skew: Duration) {
        log.warning("the clock is skewed by \(skew.milliseconds) ms")
        clockSkew = skew
        readClock()
    }

    var wallClockMilliseconds: UInt64 {
        UInt64(clamping: Int64(clamping: WallClock.milliseconds) + clockSkew.milliseconds)
    }

    func readClock() {
        handle(.clockSet(wallClockMilliseconds, skew: clockSkew.milliseconds))
    }
}
