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
    /// Reverts unless the chain has reached the height of `fault` and no rollback has undone it (`Eras.hasUndone`).
    /// The contract sees one proof at a time, so it takes every rollback that keeps transactions for a recovery.
    func requireInForce<State: StateReader>(
        _ fault: ProvenFault, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        // A slashing settles the faults up to its own block, so an earlier one could be repeated.
        try call.require(fault.height <= call.block.number, "this fault can be claimed from block \(fault.height) on")
        guard let next = try call.firstEra(after: fault.era), fault.height >= next.first else { return }
        let isRecovered = next.isRecovery && next.era == fault.era + 1 && fault.height == next.first
        try call.require(isRecovered, "this fault was undone by the rollback to block \(next.first - 1)")
    }

    /// The guilty validators that have not been slashed since `fault`. The others may have joined the council again.
    func unpunished<State: StateReader>(
        for fault: ProvenFault, in council: Council, _ call: inout SystemCall<State>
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

    /// Reverts if `proof` may be about a drill that was announced and never revealed: its author may have crashed.
    func requireNoUnrevealedDrill<State: StateReader>(
        in proof: FaultProof, showing fault: ProvenFault, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        guard Drill.canCause(proof, showing: fault), let node = fault.guilty.first else { return }
        let safety = Drill.safety(economy)
        for height in [fault.height, fault.height - min(fault.height, safety)] {
            let announced = try call.storage(unrevealedSlot(of: node, announcedAt: height)).asUInt64 ?? 0
            try call.require(
                announced == 0 || fault.height <= announced || fault.height > announced + safety,
                "this may be the drill that \(node) announced in block \(announced)")
        }
    }

    /// Holds the block in which `node` announced a drill, until the drill is revealed. A validator's announcements are
    /// more than `Drill.safety` blocks apart, so one slot for each span of that length is enough.
    func unrevealedSlot(of node: Address, announcedAt height: Height) -> UInt256 {
        UInt256(keccak256([13] + node.bytes + UInt256(height / Drill.safety(economy)).bigEndianBytes))
    }
}

extension Drill {
    /// Whether a drill can lead to such a proof. A drill is a second proposal in round 0, of an empty block whose only
    /// defect is its state root.
    fileprivate static func canCause(_ proof: FaultProof, showing fault: ProvenFault) -> Bool {
        switch proof.evidence {
        case .pair(let first, let second):
            [first.vote, second.vote].contains { $0.kind == .proposal && $0.round == 0 }
        case .execution(let evidence):
            !fault.isSealed && fault.round == 0 && fault.rule == BlockRule.stateRoot.rawValue
                && evidence.block.transactions.isEmpty
        default: false
        }
    }
}
