package import Chain
import ChainAccess
import Crypto
import EconomyAgents
import EconomyContracts
package import FaultProofs
import Misconduct
import NativeCalls
import Node
import Primitives
import SystemContracts
import Validation

// Rangers that are paid for their finds, and a thief who would like to be, with friends among the proposers.
extension World {
    /// Starts the staking agent of a machine that has just booted. Validators have one only on a chain whose council is
    /// elected, because there alone does slashing remove them.
    mutating func startStakingAgent(at index: Int) {
        guard let economy = origin.spec.rules.economy, isRanger(index) || origin.hasElectedCouncil else { return }
        let nodeKey = isRanger(index) ? nil : SimulatedNetwork.nodeSecret(index)
        var agent = StakingAgent(SimulatedNetwork.rangerAccount(index), of: nodeKey, in: economy)
        agent.sign = { SimulatedScheme().sign($0, by: $1.publicKey) }
        machines[index].stakingAgent = agent
        for (proof, fault) in machines[index].disk.proofs { claim(proof, fault, of: index, isOwn: true) }
    }

    /// A machine has heard of a fault, or found it by itself.
    package mutating func claim(_ proof: FaultProof, _ fault: ProvenFault, of index: Int, isOwn: Bool) {
        guard let council = machines[index].node?.councils.inEra(of: proof.recovery).council(at: proof.height)
        else {
            return
        }
        machines[index].stakingAgent?.note(proof, showing: fault, judgedBy: council, isOwn: isOwn)
        thief?.councils[proof.rlp] = council.rlp
    }

    /// The machine's staking agent looks at the new head, and the thief at what the staking agent sends.
    mutating func runStakingAgent(of index: Int) {
        guard var agent = machines[index].stakingAgent else { return }
        if let circulated = machines[index].byzantine?.circulated { agent.noteDrill(circulated) }
        let store = machines[index].disk.store
        let order: Transaction?
        do throws(StateGap) {
            let archive = DiskArchive(origin: origin, disk: machines[index].disk, accessLists: accessLists)
            order = try agent.act(after: store.tail, reading: store.ledger, archive, on: spec(of: index))
        } catch {
            preconditionFailure("a simulated ledger is whole: \(error)")
        }
        if let order, isUnderpriced(order, at: index) { agent.noteUnderpricedReplacement(order) }
        machines[index].stakingAgent = agent
        if let (height, stateRoot) = agent.drill?.dueBlock, height > store.tail.height,
            machines[index].byzantine?.circulated?.number != height
        {
            oracle.drills.append((machines[index].address, height))
            machines[index].byzantine?.hold(DrillOrder(height: height, stateRoot: stateRoot))
        }
        if let order { offer(order.envelope, at: index) }
        if let order, keepsTrace {
            record(
                "\(name(index)) calls \(order.data.prefix(4).map(\.self).hex) with nonce \(order.nonce), \(order.data.count.counted("byte"))"
            )
        }
        for envelope in thief?.plot(against: order, at: store.tail.height) ?? [] {
            for machine in machines.indices where machines[machine].node != nil { offer(envelope, at: machine) }
        }
    }

    /// Whether the machine's pool would keep another transaction with the same nonce.
    private func isUnderpriced(_ transaction: Transaction, at index: Int) -> Bool {
        do throws(ChainError) { try view(of: index)?.submit(transaction) } catch {
            return error.rejection == .nonceTaken
        }
        return false
    }

    /// What a proposer takes: a liar leaves the claims of others out, and puts the thief's transactions first.
    package func chosen(_ candidates: [SentTransaction], by index: Int) -> [SentTransaction] {
        guard let thief, oracle.liars.contains(machines[index].address) else { return candidates }
        let own = candidates.filter { $0.sender == thief.key.address }
        return own + candidates.filter { $0.sender != thief.key.address && $0.transaction.to != SystemAddress.rangers }
    }
}

/// The sealed blocks of one machine, for its staking agent.
private struct DiskArchive: BlockArchive {
    let origin: SimulatedNetwork.Origin
    let disk: SimulatedMachine.Disk
    let accessLists: [Hash32: BlockAccessList]

    private func block(at height: Height) -> CertifiedBlock? { disk.blocks.block(sealedAt: height) }

    func sealedHeader(at height: Height) -> (CertifiedHeader, BlockExtension)? {
        block(at: height).map {
            (CertifiedHeader(header: $0.block.header, certificate: $0.certificate), $0.block.extension)
        }
    }

    func accessList(ofBlockAt height: Height) -> BlockAccessList? {
        block(at: height).flatMap { accessLists[$0.block.hash] }
    }
    func council(sealing height: Height) -> Council? { origin.council(at: height, on: disk) }
}

/// Somebody who finds nothing and wants to be paid: it copies hashes and proofs, repeats them, and bends them.
struct Thief: Sendable {
    let key: AccountKey
    private let bond: UInt256
    private var nonce: UInt64 = 0
    /// By proof that somebody has found, whom it is about.
    var councils: [Bytes: Bytes] = [:]
    private var known: [(proof: Bytes, council: Bytes)] = []
    /// So many of them it has told the chain of.
    private var committed = 0
    private var lastHeight: Height = 0

    init(key: AccountKey, bond: UInt256) { (self.key, self.bond) = (key, bond) }

    /// It learns of a proof when nodes tell one another, or when somebody claims with it.
    mutating func hear(of proof: Bytes) {
        guard let council = councils[proof], !known.contains(where: { $0.proof == proof }) else { return }
        known.append((proof, council))
    }

    /// What it sends when somebody else sends `order`, and once a block besides.
    mutating func plot(against order: Transaction?, at height: Height) -> [Bytes] {
        var sent: [Bytes] = []
        if nonce == 0 { sent.append(transaction(RangerCall.register, value: bond)) }
        if let order, order.to == SystemAddress.rangers, order.data != RangerCall.register {
            sent.append(transaction(order.data))
            for proof in councils.keys where order.data == RangerCall.claim(proof, council: councils[proof] ?? []) {
                hear(of: proof)
            }
        }
        for (proof, _) in known.dropFirst(committed) {
            sent.append(transaction(RangerCall.commit(RangerCommitment.hash(of: keccak256(proof), by: key.address))))
        }
        committed = known.count
        guard height > lastHeight, let (proof, council) = known.last else { return sent }
        lastHeight = height
        var bent = proof
        bent[Int(height) * 7 % bent.count] ^= 0x55
        return sent + [proof, bent].map { transaction(RangerCall.claim($0, council: council)) }
    }

    private mutating func transaction(_ data: Bytes, value: UInt256 = 0) -> Bytes {
        defer { nonce += 1 }
        return Transaction.signed(
            Transaction.Content(
                chainID: SimulatedNetwork.chainID, nonce: nonce, maxPriorityFeePerGas: 50_000_000_000,
                maxFeePerGas: 200_000_000_000, gasLimit: 2_000_000, to: SystemAddress.rangers, value: value, data: data),
            by: key
        ).envelope
    }
}
