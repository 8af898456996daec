import Chain
import ChainClient
import ChainRPC
import Configuration
import Crypto
import FaultProofs
import Incidents
import JSON
package import Launcher
import NodeAPI
import Primitives
import Storage
import SystemContracts
import Validation

/// A fault that was proven on a chain which a load, a reset or a restore has since replaced.
struct ReplacedFault: JSONDocument {
    /// The node that had the proof.
    var node: String = ""
    /// The name of a child chain. Nil for the root.
    var child: String?
    var genesisHash: Hash32 = .zero
    var report: FaultReport = .blank

    /// The report with the name of the node that had the proof.
    var heldReport: FaultReport { report.held(by: node) }

    static let format: JSONFormat<Self> = .object("ReplacedFault", blank: Self()) { fields in
        fields.required("node", \.node, .string, "The node that had the proof.")
        fields.optional("child", \.child, .string, "The name of a child chain.")
        fields.required("genesisHash", \.genesisHash, .hash, "That of the replaced chain.")
        fields.required("fault", \.report, FaultReport.format)
    }
}

/// Keeps the proofs that would go with a replaced chain. A node holds only proofs of its own genesis, so these are files in
/// the root's directory: a report and the evidence for each fault, and the genesis of each chain.
package struct ReplacedFaults {
    private let folder: NetworkFolder

    private static let directoryName: String = NetworkFolder.replacedFaultsName
    /// Beyond this many, a proof is kept only if it is the first injected or uninjected one for its rule, so that no verdict changes.
    private static let faultsMax: Int = 1_024

    /// - Parameter folder: That of the root or of a descendant.
    init(of folder: NetworkFolder) { self.folder = folder }

    private var directory: String { "\(folder.top.path)/\(Self.directoryName)" }

    private static func genesisName(_ hash: Hash32) -> String { "genesis-\(hash.hex).json" }

    private func ofAllChains() throws -> [ReplacedFault] {
        try System.names(in: directory).filter { $0.hasPrefix("0x") && $0.hasSuffix(".json") }
            .map { try ReplacedFault.format.load(file: "\(directory)/\($0)") }
    }

    /// Those of this chain. A later child of the same name has another genesis.
    func all() throws -> [ReplacedFault] {
        let child: String? = folder.place.child
        let kept: [ReplacedFault] = try ofAllChains().filter { $0.child == child }
        guard child != nil, !kept.isEmpty else { return kept }
        let genesis: Hash32 = try folder.record().genesisHash
        return kept.filter { $0.genesisHash == genesis }
    }

    func genesisPath(of fault: ReplacedFault) -> String { "\(directory)/\(Self.genesisName(fault.genesisHash))" }

    /// The input of `verify-fault`. It includes the genesis, unless that is too large for a bundle.
    func evidence(of fault: ReplacedFault) throws -> Bytes {
        let bare: Bytes = try SettingsFile.read("\(directory)/\(fault.report.id.hex).proof")
        var bundle: FaultBundle = try .init(checking: bare)
        bundle.genesis = try GenesisFile(file: genesisPath(of: fault)).genesis
        let whole: Bytes = bundle.rlp
        return (try? FaultBundle(checking: whole)) == nil ? bare : whole
    }

    /// Adds the proofs of all nodes of the network and its descendants to the draft. The nodes must have stopped.
    ///
    /// - Returns: The paths that it has added.
    package static func keep(in replacement: ChainReplacement) throws -> [String] {
        let (root, draft): (NetworkFolder, String) = (replacement.folder, "\(replacement.draft.path)/\(directoryName)")
        var kept: [FaultReport] = try ReplacedFaults(of: root).ofAllChains().map(\.report)
        let chains: [(name: String?, folder: NetworkFolder)] = [(nil, root)] + root.descendants.map { ($0, $1) }
        for (child, folder) in chains {
            for case (var fault, let evidence) in try proofs(in: folder)
            where !kept.contains(where: { $0.id == fault.report.id }) {
                guard
                    kept.count < faultsMax
                        || !kept.contains(where: {
                            ($0.rule, $0.isInjected) == (fault.report.rule, fault.report.isInjected)
                        })
                else {
                    continue
                }
                (fault.child, kept) = (child, kept + [fault.report])
                let genesis: String = genesisName(fault.genesisHash)
                if ![draft, "\(root.path)/\(directoryName)"].contains(where: { System.exists("\($0)/\(genesis)") }) {
                    try System.share(folder.genesisPath, as: "\(draft)/\(genesis)")
                }
                try System.makeDirectory(draft)
                try SettingsFile.write(evidence, to: "\(draft)/\(fault.report.id.hex).proof")
                try SettingsFile.write(fault.json.json(pretty: true), to: "\(draft)/\(fault.report.id.hex).json")
            }
        }
        return System.names(in: draft).map { "\(directoryName)/\($0)" }
    }

    /// What `faults` would list for this chain, without the drills.
    private static func proofs(in folder: NetworkFolder) throws -> [(ReplacedFault, evidence: Bytes)] {
        guard System.exists(folder.recordPath) else { return [] }
        let network: LocalNetwork = try .init(folder)
        var found: [(fault: ReplacedFault, evidence: Bytes)] = []
        var drills: Set<Hash32> = []
        var all: [FaultReport] = []
        for node in network.record.rangers + network.record.council {
            do {
                for (report, evidence) in try network.storedProofs(of: node) {
                    let fault: ReplacedFault = .init(
                        node: node.name, genesisHash: network.record.genesisHash, report: report)
                    all.append(report)
                    if report.isDrill { drills.insert(report.id) }
                    if node.role == .council, found.contains(where: { $0.fault.report.covers(report) }) { continue }
                    found.append((fault, evidence))
                }
            } catch {
                // A damaged database is a reason to restore a snapshot.
                Console.complain(
                    "warning: cannot keep the fault proofs of \(node.name): \(error.readableDescription)\n")
            }
        }
        for index in found.indices { found[index].fault.report = found[index].fault.report.marked(by: all) }
        return found.filter { !drills.contains($0.fault.report.id) }.map { ($0.fault, $0.evidence) }
    }
}

extension LocalNetwork {
    /// The faults in the database of a node that has closed it, as undone ones.
    fileprivate func storedProofs(of node: NodeRecord) throws -> [(FaultReport, evidence: Bytes)] {
        let path: String = "\(try NodeConfiguration(file: folder.configPath(of: node.name)).dataDirectory)/chain.sqlite"
        guard System.exists(path) else { return [] }
        let reader: StoreReader = try .init(path: path)
        let rows: [StoredFault] = try reader.read { view throws(StorageError) in try view.newestFaults(countMax: .max) }
        guard !rows.isEmpty else { return [] }
        let genesis: Genesis = try genesis()
        let chain: ChainSpec = try genesis.spec(features: InstalledFeatures.all)
        return try rows.compactMap { row in
            let (proof, history): (Bytes?, CouncilHistory?) = try reader.read { view throws(StorageError) in
                try (view.faultProof(row.id), view.faultHistory(row.id))
            }
            guard let proof else { return nil }
            var bundle: FaultBundle = .init(proof: try .init(checking: proof), genesis: nil, history: history ?? .empty)
            bundle.authority = try reader.read { [record = bundle.proof.recovery] view throws(StorageError) in
                if let kept = try view.faultAuthority(row.id) { return kept }
                guard record != nil else { return .empty }
                // No node of this release may have opened the database.
                let eras: Eras = try view.eras(of: genesis.identity)
                return RecoveryAuthority(
                    for: record, in: eras, councils: try view.councils(since: genesis, eras), genesis: genesis,
                    scheme: P256())
            }
            var report: FaultReport = .init(row, kind: bundle.proof.kind, proofSize: proof.count)
            // Earlier releases stored no history of the council, without which the row is all that is known.
            if let fault = try? verify(bundle, genesis: genesis, spec: { _ in chain }, scheme: P256()) {
                let record: FaultRecord = .init(
                    bundle.proof, showing: fault, firstSeenMilliseconds: row.firstSeenMilliseconds)
                report = FaultReport(record)
                report.marks[.drill] = record.isDrill(under: genesis.rules) { address, slot in
                    try reader.read { view throws(StorageError) in try view.storage(address, slot, at: view.stateHeight)
                    }
                }
            }
            report.isInjected = try reader.read { view throws(StorageError) in try view.isFaultInjected(row.id) }
            report.markReplaced()
            return (report, bundle.rlp)
        }
    }
}

extension FaultReport {
    fileprivate init(_ row: StoredFault, kind: FaultProof.Kind, proofSize: Int) {
        self = .blank
        (id, self.kind, rule, height, round, block) = (row.id, kind, row.rule, row.height, row.round, row.block)
        (guilty, expected, found) = (row.guilty, row.expected, row.found)
        (firstSeenMilliseconds, self.proofSize) = (row.firstSeenMilliseconds, UInt64(proofSize))
    }
}
