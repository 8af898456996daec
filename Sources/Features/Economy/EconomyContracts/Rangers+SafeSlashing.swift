import ABI
import Chain
import Crypto
import EVM
import FaultProofs
import Governance
import NativeCalls
import Primitives
import Validation

// What the `safeSlashing` amendment adds to a claim. On other chains none of this runs, so it costs no gas there.
extension Rangers {
    func recoveryFunctions<State: StateReader>() -> [SystemFunction<State>] {
        rules.hasSafeSlashing ? [SystemFunction(RangersABI.recordRecovery, body: recordRecovery)] : []
    }

    /// Takes the record of a recovery whose first block a further recovery has discarded. The faults that the first one
    /// kept can then be claimed. Each record names the era before it by a hash, so nobody can make one up.
    private func recordRecovery<State: StateReader>(
        _ call: inout SystemCall<State>, _ encoded: Bytes
    ) throws(NativeFailure<State.Failure>) {
        try call.charge(SystemGas.hashing(encoded.count))
        guard let record = try? RecoveryRecord(rlp: encoded), record.keepsTransactions,
            try keepsFaults(at: record.height + 1, inEraOf: record, &call)
        else { throw call.reverted("this is not a recovery whose first block a further recovery has discarded") }
        let slot = CouncilVotes.keptHeightSlot(ofEra: record.previous)
        try call.inside(CouncilVotes.self) { (call) throws(NativeFailure<State.Failure>) in
            try call.require(try call.storage(slot).isZero, "this recovery is recorded already")
            try call.setStorage(slot, to: UInt256(record.height + 1))
        }
    }

    /// Whether recoveries have kept the faults at `height` of an era that the council's history does not show them for.
    func keepsFaults<State: StateReader>(
        at height: Height, inEraOf record: RecoveryRecord?, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bool {
        let identity = record?.identity(of: genesis.identity) ?? genesis.identity
        let kept = try call.storage(CouncilVotes.keptHeightSlot(ofEra: identity.genesis), of: SystemAddress.council)
        return height > 0 && kept == UInt256(height)
    }

    /// Reverts unless the chain has reached the height of `fault` and no rollback has undone it (`Eras.hasUndone`).
    /// The contract sees one proof at a time, so it takes every rollback that keeps transactions for a recovery.
    func requireInForce<State: StateReader>(
        _ fault: Conviction, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        // A slashing settles the faults up to its own block, so an earlier one could be repeated.
        try call.require(fault.height <= call.block.number, "this fault can be claimed from block \(fault.height) on")
        guard let next = try call.firstEra(after: fault.era), fault.height >= next.first else { return }
        if next.isRecovery, next.era == fault.era + 1, fault.height == next.first { return }
        try call.require(
            try keepsFaults(at: fault.height, inEraOf: fault.recovery, &call),
            "this fault was undone by the rollback to block \(next.first - 1)")
    }

    /// The guilty validators that have not been slashed since `fault`. The others may have joined the council again.
    func unpunished<State: StateReader>(
        for fault: Conviction, in council: Council, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Address] {
        var nodes: [Address] = []
        for member in fault.guilty.compactMap({ council.member($0) }) {
            let slot = StakingSlots.slot(.lostAt, of: member.address, member.rewardAddress)
            if try call.storage(slot, of: SystemAddress.staking) < UInt256(fault.height) {
                nodes.append(member.address)
            }
        }
        return nodes
    }

    /// Reverts if `proof` is about the block of an announced drill. Its author may have crashed before the reveal.
    func requireNoUnrevealedDrill<State: StateReader>(
        in proof: FaultProof, showing fault: ProvenFault, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        guard case .execution(let evidence) = proof.evidence, !fault.isSealed, let node = fault.guilty.first,
            fault.rule == BlockRule.stateRoot.rawValue, evidence.block.transactions.isEmpty
        else { return }
        let commitment = Drill.commitment(to: fault.height, stateRoot: evidence.block.header.stateRoot, by: node)
        let announced = try call.storage(Self.protectionSlot(of: node, commitment)).asUInt64 ?? 0
        try call.require(
            announced == 0 || announced >= fault.height,
            "this is the drill that \(node) announced in block \(announced)")
    }

    /// Holds the block in which `node` announced a drill. A reveal leaves it, because anybody who has seen the secret
    /// can reveal it with another header.
    static func protectionSlot(of node: Address, _ commitment: Hash32) -> UInt256 {
        UInt256(keccak256([13] + node.bytes + commitment.bytes))
    }
}
