public import Chain
public import EVM
public import Primitives

/// What Amsterdam charges a transaction before it runs (EIP-2780, EIP-7976, EIP-7981).
extension AmsterdamGas {
    /// Recovering the sender, and reading and writing its account.
    fileprivate static let transaction: Gas = 12_000
    /// Writing the recipient's balance, and the transfer's log.
    fileprivate static let transactionValue: Gas = 6_000
    /// Each byte of data towards the floor. Each byte of an access list always costs this.
    fileprivate static let dataByteFloor: Gas = 64
    fileprivate static let accessListAddress: Gas = 2_900
    fileprivate static let accessListStorageKey: Gas = 2_000
    /// Its bytes, its signature, and reading its account.
    fileprivate static let authorization: Gas = 7_816
}

extension Fork {
    /// The gas of the cheapest transaction.
    public var transactionGasMin: Gas { self < .amsterdam ? GasSchedule.transaction : AmsterdamGas.transaction }
}

extension Transaction {
    /// What the transaction costs before its first opcode, by the rules of `fork`.
    ///
    /// - Parameter sender: From Amsterdam on, a transaction to its own sender costs less. Nil gives that lower price.
    public func intrinsicGas(at fork: Fork, from sender: Address?) -> Gas {
        if fork >= .amsterdam { return amsterdamIntrinsicGas(from: sender) }
        var gas = intrinsicGas
        if fork < .istanbul {
            // EIP-2028: a byte that is not zero cost 68 instead of 16.
            for byte in data where byte != 0 { gas += 68 - 16 }
        }
        // EIP-3860
        if fork < .shanghai { gas -= initCodeGas }
        return gas
    }

    /// What the transaction is charged at least by its data (EIP-7623, from Prague on).
    public func floorGas(at fork: Fork, from sender: Address?) -> Gas {
        guard fork >= .amsterdam else { return fork >= .prague ? floorGas : 0 }
        return amsterdamBaseGas(from: sender) + Gas(data.count) * AmsterdamGas.dataByteFloor + klaytnFloorGas
    }

    private var initCodeGas: Gas { isCreation ? Gas((data.count + 31) / 32) * GasSchedule.initCodeWord : 0 }

    private var accessListKeyCount: Gas { accessList.reduce(0) { $0 + Gas($1.storageKeys.count) } }

    /// The part that the intrinsic gas and the floor share.
    private func amsterdamBaseGas(from sender: Address?) -> Gas {
        let accessListBytes: Gas = 20 * Gas(accessList.count) + 32 * accessListKeyCount
        let gas: Gas = AmsterdamGas.transaction + accessListBytes * AmsterdamGas.dataByteFloor
        guard let to else { return gas + Gas(AmsterdamGas.creation) }
        guard let sender, sender != to else { return gas }
        return gas + Gas(AmsterdamGas.coldAccount) + (value.isZero ? 0 : AmsterdamGas.transactionValue)
    }

    private func amsterdamIntrinsicGas(from sender: Address?) -> Gas {
        var gas: Gas = amsterdamBaseGas(from: sender) + content.dataTokens * GasSchedule.dataToken + initCodeGas
        gas += Gas(accessList.count) * AmsterdamGas.accessListAddress
        gas += accessListKeyCount * AmsterdamGas.accessListStorageKey
        return gas + Gas(authorizations.count) * AmsterdamGas.authorization + klaytnGas
    }
}
