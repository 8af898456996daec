public import Crypto
public import Primitives

/// A transaction of one of Klaytn's types on its way from hand to hand: the sender signs, then the fee payer. Once all have,
/// it makes a `Transaction`.
///
/// Fields that its type does not have are in no encoding and no hash.
public struct KlaytnTransaction: Hashable, Sendable {
    public var type: KlaytnType
    /// At most `Transaction.chainIDMax`.
    public var chainID: UInt64
    public var nonce: UInt64
    /// Peb per gas.
    public var gasPrice: UInt256
    public var gasLimit: Gas
    /// The sender. Keys can be changed, so signatures do not tell it.
    public var from: Address
    public var to: Address?
    /// Peb.
    public var value: UInt256
    public var input: Bytes
    /// What an account update installs.
    public var key: KlaytnKey
    /// Of a deployment. Klaytn has never allowed anything but false and 0.
    public var isHumanReadable: Bool = false
    public var codeFormat: UInt64 = 0
    /// The fee payer's hundredths of a shared fee, one of `feeRatios`.
    public var feeRatio: UInt64
    /// The sender does not sign who that is.
    public var feePayer: Address?
    public var signatures: [AccountSignature] = []
    public var feePayerSignatures: [AccountSignature] = []

    public static let feeRatios: ClosedRange<UInt64> = 1...99

    public init(
        _ type: KlaytnType, chainID: UInt64, nonce: UInt64, gasPrice: UInt256, gasLimit: Gas, from: Address,
        to: Address? = nil, value: UInt256 = 0, input: Bytes = [], key: KlaytnKey = .unchanged, feeRatio: UInt64 = 0,
        feePayer: Address? = nil
    ) {
        (self.type, self.chainID, self.nonce, self.gasPrice, self.gasLimit) = (type, chainID, nonce, gasPrice, gasLimit)
        (self.from, self.to, self.value, self.input, self.key) = (from, to, value, input, key)
        (self.feeRatio, self.feePayer) = (feeRatio, feePayer)
    }

    /// The same with further signatures: by keys of the sender, and by keys of `feePayer`.
    public func signed(by senders: [AccountKey] = [], paidBy payers: [AccountKey] = []) -> KlaytnTransaction {
        var signed = self
        signed.signatures += senders.map { $0.sign(signingHash) }
        signed.feePayerSignatures += payers.map { $0.sign(feePayerSigningHash) }
        return signed
    }

    /// Which of the sender's keys signs it.
    public var senderRole: KlaytnKey.Role { type.purpose == .accountUpdate ? .accountUpdate : .transaction }

    /// What the fee payer bears of `fee`, rounded down; the rest is the sender's.
    public func feePayerShare(of fee: UInt256) -> UInt256 {
        switch type.payment {
        case .bySender: return 0
        case .byFeePayer: return fee
        case .shared:
            let ratio = UInt256(min(feeRatio, 100))
            return fee / 100 * ratio + fee % 100 * ratio / 100
        }
    }

    /// What it costs before its first opcode beyond a transaction of Ethereum with the same data.
    public var furtherGas: Gas { signingGas + Gas(key.publicKeys.count) * GasSchedule.installedKey }

    /// The same of the least that it is charged (EIP-7623).
    public var furtherFloorGas: Gas { signingGas + (type.purpose == .smartContractDeploy ? GasSchedule.creation : 0) }

    /// Only a multisig takes several signatures, so their number tells the price without the state.
    private var signingGas: Gas {
        let further = Gas(signatures.dropFirst().count + feePayerSignatures.dropFirst().count)
        let payment: Gas =
            switch type.payment {
            case .bySender: 0
            case .byFeePayer: GasSchedule.feePayer
            case .shared: GasSchedule.sharedFee
            }
        return payment + further * GasSchedule.furtherSignature
    }

    /// Checks what its type demands without any state.
    ///
    /// - Throws: `.field` or `.accountKey`.
    public func checkFields() throws(TransactionError) {
        if type.payment == .shared, !Self.feeRatios.contains(feeRatio) {
            throw .field(.feeRatio, expected: "1 to 99", found: "\(feeRatio)")
        }
        switch type.purpose {
        case .valueTransfer, .valueTransferMemo:
            if let to, SystemAddress.precompiles.contains(to) {
                throw .field(.to, expected: "no address of precompiled contracts", found: to.hex)
            }
        case .smartContractDeploy:
            if let to { throw .field(.to, expected: "none in a deployment", found: to.hex) }
            guard !isHumanReadable else { throw .field(.humanReadable, expected: "false", found: "true") }
            guard codeFormat == 0 else { throw .field(.codeFormat, expected: "0 (EVM)", found: "\(codeFormat)") }
        case .accountUpdate:
            do { try key.check() } catch { throw .accountKey(error) }
        case .smartContractExecution, .cancel, .chainDataAnchoring: break
        }
    }

    /// As Ethereum would say it. What has no recipient and creates nothing goes to its sender.
    public var content: Transaction.Content {
        Transaction.Content(
            kind: .klaytn(type), chainID: chainID, nonce: nonce, maxPriorityFeePerGas: gasPrice, maxFeePerGas: gasPrice,
            gasLimit: gasLimit, to: type.purpose == .smartContractDeploy ? nil : to ?? from, value: value, data: input)
    }
}
