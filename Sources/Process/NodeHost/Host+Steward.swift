import Chain
import Crypto
import EVM
import FaultProofs
import Logging
import Misconduct
import NIOCore
import Node
import Primitives
import Stewardship
import Storage
import Validation

// The account by which this node has a part in the economy of its chain.
extension Host {
    /// - Parameter known: Faults that this node knew before it was started, oldest first. Nobody may have claimed them yet,
    ///   so it does not wait for others.
    func employ(_ steward: Steward, known: [(proof: FaultProof, fault: ProvenFault)]) {
        self.steward = steward
        for (proof, fault) in known.suffix(Steward.findsMax) { claim(proof, showing: fault, isOwn: true) }
    }

    /// Lets the steward look at the newest block, unless it is still at an older one.
    func consultSteward() {
        guard var steward, !isStewardBusy, node.standstill == nil, syncReport == nil else { return }
        isStewardBusy = true
        for find in newFinds {
            steward.note(find.proof, showing: find.fault, judgedBy: find.council, isOwn: find.isOwn)
        }
        newFinds = []
        if let drillSecret { steward.planDrill(by: drillSecret) }
        drillSecret = nil
        if let header = byzantine.circulated { steward.noteDrill(header) }
        let (chain, councils, consulted) = (board.chain, node.councils, steward)
        let era = node.eras.identity
        ledger.afterAppends {
            self.crew.read { reader in
                var (next, entry): (Steward, OfferedTransaction?) = (consulted, nil)
                do throws(StorageError) {
                    let (steward, order) = try reader.read { (view) throws(StorageError) in
                        try consulted.acting(on: chain, view, councils)
                    }
                    (next, entry) = (steward, order.flatMap { reader.entries(for: [$0.envelope])[0] })
                } catch {
                    self.log.warning("cannot prepare the automatic transactions of this node's account: \(error)")
                }
                let answer = (next, entry)
                self.loop.execute { self.assumeIsolated { $0.heed(answer.0, answer.1, in: era) } }
            }
        }
    }

    private func heed(_ steward: Steward, _ entry: OfferedTransaction?, in era: ChainIdentity) {
        isStewardBusy = false
        self.steward = steward
        // The chain has gone back meanwhile: what it had in mind is about blocks that are gone.
        guard node.eras.identity == era else { return self.steward?.goBack() ?? () }
        if let plan = steward.drill, plan.isAnnounced, let height = plan.height, height > node.tail.height {
            hold(DrillOrder(height: height, stateRoot: plan.stateRoot))
        }
        guard let entry else { return }
        for case .failure(let refusal) in take([entry]) {
            log.warning("a transaction from this node's account was rejected: \(refusal)")
        }
    }

    /// Has this member hold a drill soon.
    ///
    /// - Returns: Why it cannot; nil where it will.
    func planDrill() -> String? {
        guard let steward, !steward.isRanger else {
            return
                "this node has no account for drills: only validators on a chain with an economy can run one"
        }
        guard node.councils.council(at: node.tail.height + 1).member(publicKey.address) != nil else {
            return "this node is not in the council"
        }
        guard steward.drill == nil, drillSecret == nil else { return "this node is already running a drill" }
        drillSecret = NodeKey().secret
        return nil
    }

    /// Keeps a fault for the steward.
    func claim(_ proof: FaultProof, showing fault: ProvenFault, isOwn: Bool) {
        guard steward?.isRanger == true else { return }
        if newFinds.count >= Steward.findsMax { newFinds.removeFirst() }
        let council = node.councils.inEra(of: proof.continuation).council(at: proof.height)
        newFinds.append(NotedFind(proof: proof, fault: fault, council: council, isOwn: isOwn))
    }
}

/// A fault on its way to the steward.
struct NotedFind: Sendable {
    let proof: FaultProof
    let fault: ProvenFault
    let council: Council
    let isOwn: Bool
}

extension Steward {
    /// What it does after the last block that `view` has.
    fileprivate func acting(
        on chain: ChainSpec, _ view: StoreView, _ councils: ProvenCouncils
    ) throws(StorageError) -> (steward: Steward, order: Transaction?) {
        var steward = self
        guard let head = try view.head(at: view.stateHeight) else { return (steward, nil) }
        let ledger = PastState(view, after: head.height)
        let archive = StoredArchive(view: view, chain: chain, councils: councils)
        let order = try steward.act(after: head, reading: ledger, archive, on: chain)
        return (steward, order)
    }
}

/// The sealed blocks of this node, for its steward.
private struct StoredArchive: BlockArchive {
    let view: StoreView
    let chain: ChainSpec
    let councils: ProvenCouncils

    func sealedHeader(at height: Height) -> (CertifiedHeader, BlockExtension)? {
        guard let head = try? view.head(at: height), let certificate = head.certificate else { return nil }
        return (CertifiedHeader(header: head.header, certificate: certificate), head.extension)
    }

    func accessList(ofBlockAt height: Height) -> BlockAccessList? {
        guard height > 0, let block = try? view.block(at: height), let senders = try? view.senders(at: height),
            let parent = try? view.extension(at: height - 1)
        else { return nil }
        let ledger = PastState(view, after: height - 1)
        return try? effects(of: block, from: senders, reading: ledger, on: chain.inForce(after: parent)).accessList
    }

    func council(sealing height: Height) -> Council? { councils.council(at: height) }
}
