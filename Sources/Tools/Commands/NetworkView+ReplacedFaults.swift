import Chain
import ChainAccess
import ChainClient
import Configuration
import Crypto
import FaultProofs
import Incidents
import JSON
import Launcher
import NodeAPI
import Primitives
import SystemContracts
import Validation

extension ReplacedFault {
    static let method: MethodDeclaration<Hash32?, [ReplacedFault]> = .init(
        NetworkMethod.council_replacedFaults,
        "Returns the faults of chains that a load, a reset or a restore has replaced. With an id, it returns that fault "
            + "with its evidence.", .optional("id", .hashArgument), result: "array of objects", .array(format))

    /// The answer of a node to `method`.
    static func served(_ id: Hash32?, by network: any NetworkView) throws -> [ReplacedFault] {
        guard let kept = network.local.map({ ReplacedFaults(of: $0.folder) }) else { return [] }
        return try kept.all().filter { id == nil || $0.report.id == id }.map { fault in
            var fault: ReplacedFault = fault
            if id != nil { fault.report.evidence = try kept.evidence(of: fault) }
            return fault
        }
    }
}

extension NetworkView {
    /// The faults of replaced chains that are not among those of the present one.
    ///
    /// - Returns: Also those that a node reports, but cannot prove because their genesis is too large.
    func replacedFaults(besides known: [FaultReport]) async throws -> (
        proven: [FaultReport], unproven: [FaultReport]
    ) {
        let others: [ReplacedFault] = try await replacedFaults(id: nil).filter { fault in
            !known.contains { $0.id == fault.report.id }
        }
        guard local == nil else { return (others.map(\.heldReport), []) }
        var reports: [FaultReport] = []
        for fault in others { if let proven = try await verified(fault) { reports.append(proven.heldReport) } }
        return (reports, others.map(\.report).filter { other in !reports.contains { $0.id == other.id } })
    }

    /// The one fault of a replaced chain whose id begins so, with its evidence. Nil if the present chain has it too.
    func replacedFault(matching prefix: String) async throws -> ReplacedFault? {
        func matches(_ id: Hash32) -> Bool {
            [id.hex[...], id.hex.dropFirst(2)].contains { $0.hasPrefix(prefix.lowercased()) }
        }
        let found: [ReplacedFault] = try await replacedFaults(id: nil).filter { matches($0.report.id) }
        guard found.count == 1, try await !FaultLab(self).faults().contains(where: { matches($0.id) }) else {
            return nil
        }
        guard local == nil else { return try await replacedFaults(id: found[0].report.id).first }
        guard var proven = try await verified(found[0]) else {
            throw TestnetError.operation("cannot verify fault \(prefix)", reason: ReplacedFault.unprovenReason)
        }
        proven.report.evidence = try await replacedFaults(id: proven.report.id).first?.report.evidence
        return proven
    }

    private func replacedFaults(id: Hash32?) async throws -> [ReplacedFault] {
        guard local == nil else { return try ReplacedFault.served(id, by: self) }
        return try await chainClient().request(ReplacedFault.method(id))
    }

    /// Nobody is accused on the word of a node. Whichever genesis it supplies, it cannot forge the culprits' signatures.
    ///
    /// - Returns: Nil if the evidence lacks its genesis.
    private func verified(_ fault: ReplacedFault) async throws -> ReplacedFault? {
        do {
            let evidence: Bytes = try await replacedFaults(id: fault.report.id).first?.report.evidence ?? []
            let bundle: FaultBundle = try .init(checking: evidence)
            guard let genesis = bundle.genesis else { return nil }
            let chain: ChainSpec = try genesis.spec(features: InstalledFeatures.all)
            let proven: ProvenFault = try verify(bundle, genesis: genesis, spec: { _ in chain }, scheme: P256())
            guard genesis.hash == fault.genesisHash else {
                throw ProofRejection.wrongGenesis(expected: fault.genesisHash, found: genesis.hash)
            }
            var fault: ReplacedFault = fault
            fault.report = try fault.report.confirmed(by: proven)
            fault.report.markReplaced()
            return fault
        } catch {
            throw TestnetError.operation(
                "cannot verify fault \(fault.report.id.short) of a replaced chain", reason: error.readableDescription)
        }
    }
}

extension ReplacedFault {
    static let unprovenReason: String = "the genesis of its chain is too large to send; pass --dir instead of a URL"
}
