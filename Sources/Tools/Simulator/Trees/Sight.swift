package import ABI
package import Chain
import ChainAccess
import ChildChainContracts
package import EVM
package import Primitives
import Validation

/// The state after the last valid sealed block, as the oracle knows it. Unlike a node's view, it never lags.
package struct Sight: Sendable {
    fileprivate let state: SimulatedCalls.State
    fileprivate let calls: SimulatedCalls
    fileprivate let oracle: Oracle
    package let genesisSupply: UInt256

    package var rules: ChainRules { state.spec.rules }
    package var chainID: UInt64 { rules.chainID }
    package var block: Block { state.block }
    package var height: Height { block.lastHeight }
    /// The sum of all balances.
    package var supply: UInt256 { state.ledger.supply }

    /// Whether the block was sealed in any era, and it and all blocks before it are valid.
    package func isValid(_ block: Hash32) -> Bool { oracle.ledger(after: block) != nil }

    package func contains(_ block: Hash32, at height: Height) -> Bool {
        height == 0 || oracle.sealedBlocks.hash(at: height) == block
    }

    package func account(_ address: Address) -> Account {
        readingWholeLedger { () throws(StateGap) in try state.ledger.account(address) } ?? Account()
    }

    /// Nil if the call reverts.
    package func read<Arguments, Results>(
        _ method: ABIMethod<Arguments, Results>, _ arguments: Arguments, of contract: Address
    ) -> Results? {
        let output = try? calls.output(of: ContractCall(to: contract, data: method.data(arguments)), on: state).get()
        return output.flatMap { try? method.decode($0) }
    }

    package func isRegistered(_ child: UInt64) -> Bool {
        read(RegistryABI.child, child, of: SystemAddress.chainRegistry) != nil
    }

    package func isFrozen(_ child: UInt64) -> Bool {
        read(RegistryABI.child, child, of: SystemAddress.chainRegistry)?.5 == true
    }

    /// The messages sent to and received from a neighbor, and the peb held for its users.
    package func letters(to neighbor: UInt64) -> (sent: UInt64, received: UInt64, held: UInt256) {
        read(MailboxABI.lane, neighbor, of: SystemAddress.mailbox) ?? (0, 0, 0)
    }

    package func mailboxWord(_ slot: UInt256) -> UInt256 { word(slot, of: SystemAddress.mailbox) }

    package func word(_ slot: UInt256, of contract: Address) -> UInt256 {
        readingWholeLedger { () throws(StateGap) in try state.ledger.storage(contract, slot) }
    }
}

extension MemoryLedger {
    package var supply: UInt256 { allAccounts.reduce(0) { $0 + $1.account.balance } }
}

extension World {
    package func sight() -> Sight {
        let last = oracle.sealedBlocks.last { oracle.ledger(after: $0.block.hash) != nil }?.block ?? origin.block
        return sight(after: last, oracle.ledger(after: last.hash) ?? origin.ledger)
    }

    /// Nil if the block is invalid.
    package func sight(after block: Block) -> Sight? {
        oracle.ledger(after: block.hash).map { sight(after: block, $0) }
    }

    private func sight(after last: Block, _ ledger: MemoryLedger) -> Sight {
        Sight(
            state: SimulatedCalls.State(spec: origin.spec, block: last, ledger: ledger, isInNextBlock: false),
            calls: calls, oracle: oracle, genesisSupply: origin.supply)
    }
}
