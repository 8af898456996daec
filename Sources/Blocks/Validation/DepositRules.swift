package import Chain
import EVM
package import Primitives

// How the copy of an OP Stack deposit differs from other transactions ("Deposits" in its specification). Its
// price is 0, and it has no limit on its gas or its initcode but the block's. It keeps the origin's nonce, which is
// checked so that the copy runs only once.

extension TransactionPolicy {
    /// What the sender is minted before the transaction runs. Nil unless it is a deposit on this chain.
    package func mint(of transaction: Transaction) -> UInt256? { takesDeposits ? transaction.depositMint : nil }
}

extension TransactionContext {
    /// The same without the checks and the gas cap (EIP-7825) from which a deposit is exempt.
    var forDeposit: TransactionContext {
        var context: TransactionContext = self
        context.policy.executionGasMax = nil
        context.exemptions.insert(.balance)
        return context
    }
}

extension Transaction {
    /// What runs for the copy of a deposit, whose access list must not cost gas or warm anything.
    var withoutAccessList: Transaction {
        var bare: Content = content
        bare.accessList = []
        return Transaction(bare, signature: signature)
    }

    /// Whether a deposit can pay its value and its intrinsic gas. Otherwise it fails, and uses its nonce and all its gas.
    ///
    /// - Parameter balance: That of `sender`, with the minted amount.
    func isValidDeposit(from sender: Address, balance: UInt256, at fork: Fork) -> Bool {
        value <= balance && gasLimit >= max(intrinsicGas(at: fork, from: sender), floorGas(at: fork, from: sender))
    }
}
