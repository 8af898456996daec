import ABI
import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import EVM
import Primitives
import Validation

/// The state after the last valid sealed block, as the oracle knows it. Unlike a node's view, it never lags.
struct Sight {
    fileprivate let state: SimulatedCalls.State
    fileprivate let calls: SimulatedCalls

    var chainID: UInt64 { state.spec.rules.chainID }
    var height: Height { state.block.number }

    func account(_ address: Address) -> Account {
        readingWholeLedger { () throws(StateGap) in try state.ledger.account(address) } ?? Account()
    }

    /// Nil if no such child is registered.
    func registration(of child: UInt64) -> RegistryCall.Standing? {
        output(of: .registry(RegistryCall.child(child))).flatMap(RegistryCall.standing(in:))
    }

    /// The messages sent to and received from a neighbor, and the peb held for its users.
    func letters(to neighbour: UInt64) -> (sent: UInt64, received: UInt64, held: UInt256) {
        output(of: .mailbox(MailboxCall.lane(to: neighbour))).flatMap(MailboxCall.counts(in:)) ?? (0, 0, 0)
    }

    /// The accounts that endorse the checkpoints of a child.
    func rangers(of child: UInt64) -> [Address] {
        output(of: .registry(RegistryABI.rangers.data(child))).flatMap { try? RegistryABI.rangers.decode($0) } ?? []
    }

    func mailboxWord(_ slot: UInt256) -> UInt256 {
        readingWholeLedger { () throws(StateGap) in try state.ledger.storage(SystemAddress.mailbox, slot) }
    }

    /// Nil if the call reverts.
    private func output(of call: ContractCall) -> Bytes? { try? calls.output(of: call, on: state).get() }
}

extension World {
    func sight() -> Sight {
        let last = oracle.sealedBlocks.last { oracle.ledger(after: $0.block.hash) != nil }?.block ?? origin.block
        let ledger = oracle.ledger(after: last.hash) ?? origin.ledger
        return Sight(
            state: SimulatedCalls.State(spec: origin.spec, block: last, ledger: ledger, isInNextBlock: false),
            calls: calls)
    }
}
