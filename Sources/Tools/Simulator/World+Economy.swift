import Chain
import Crypto
import EconomyAgents
import EconomyContracts
import FaultProofs
import NativeCalls
import Node
public import Primitives
import SystemContracts
import Validation

// Rangers that are paid for their finds, and a thief who would like to be, with friends among the proposers.
extension World {
    /// Has a ranger that was just started take care of its account, from what is on its disk.
    mutating func startStakingAgent(at index: Int) {
        guard let economy = origin.spec.rules.economy, isRanger(index) else { return }
        machines[index].stakingAgent = StakingAgent(SimulatedNetwork.rangerAccount(index), in: economy)
        for (proof, fault) in machines[index].disk.proofs { claim(proof, fault, of: index, isOwn: true) }
    }

    /// By whom rangers' finds are claimed, and who would like to be paid for them; nobody where there is no economy.
    public var rangerAddresses: [Address] { machines.compactMap { $0.stakingAgent?.address } }
    public var thiefAddress: Address { SimulatedNetwork.thief.address }

    /// A machine has heard of a fault, or found it by itself.
    mutating func claim(_ proof: FaultProof, _ fault: ProvenFault, of index: Int, isOwn: Bool) {
        guard let council = machines[index].node?.councils.inEra(of: proof.continuation).council(at: proof.height)
        else {
            return
        }
        machines[index].stakingAgent?.note(proof, showing: fault, judgedBy: council, isOwn: isOwn)
        thief?.councils[proof.rlp] = council.rlp
    }

    /// The machine's staking agent looks at the new head, and the thief at what the staking agent sends.
    mutating func runStakingAgent(of index: Int) {
        guard var agent = machines[index].stakingAgent else { return }
        let store = machines[index].disk.store
        let order: Transaction?
        do throws(StateGap) {
            order = try agent.act(after: store.tail, reading: store.ledger, NoArchive(), on: spec(of: index))
        } catch {
            preconditionFailure("a simulated ledger is whole: \(error)")
        }
        machines[index].stakingAgent = agent
        if let order { offer(order.envelope, at: index) }
        for envelope in thief?.plot(against: order, at: store.tail.height) ?? [] {
            for machine in machines.indices where machines[machine].node != nil { offer(envelope, at: machine) }
        }
    }

    /// What a proposer takes: a liar leaves the claims of others out, and puts the thief's transactions first.
    func chosen(_ candidates: [SentTransaction], by index: Int) -> [SentTransaction] {
        guard let thief, oracle.liars.contains(machines[index].address) else { return candidates }
        let own = candidates.filter { $0.sender == thief.key.address }
        return own + candidates.filter { $0.sender != thief.key.address && $0.transaction.to != SystemAddress.rangers }
    }
}

/// Blocks that are gone: simulated rangers are asked nothing about them.
private struct NoArchive: BlockArchive {
    func sealedHeader(at height: Height) -> (CertifiedHeader, BlockExtension)? { nil }
    func accessList(ofBlockAt height: Height) -> BlockAccessList? { nil }
    func council(sealing height: Height) -> Council? { nil }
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
