/// One of Klaytn's 21 types of transactions: what it does, and who pays for it (klaytn.md).
public struct KlaytnType: RawRepresentable, CaseIterable, Hashable, Sendable {
    public enum Purpose: UInt8, CaseIterable, Sendable {
        case valueTransfer = 0x08
        case valueTransferMemo = 0x10
        case accountUpdate = 0x20
        case smartContractDeploy = 0x28
        case smartContractExecution = 0x30
        case cancel = 0x38
        case chainDataAnchoring = 0x48
    }

    public enum Payment: UInt8, CaseIterable, Sendable {
        case bySender
        case byFeePayer
        /// The fee payer pays `feeRatio` hundredths.
        case shared
    }

    /// What a transaction says behind nonce, gas price and gas limit. The raw value is its name in JSON.
    public enum Field: String, CaseIterable, Sendable {
        case to, value, from, input, key, humanReadable, feeRatio, codeFormat
    }

    public let purpose: Purpose
    public let payment: Payment

    public init(_ purpose: Purpose, _ payment: Payment = .bySender) {
        (self.purpose, self.payment) = (purpose, payment)
    }

    public init?(rawValue: UInt8) {
        guard let purpose = Purpose(rawValue: rawValue & ~7), let payment = Payment(rawValue: rawValue & 7) else {
            return nil
        }
        self.init(purpose, payment)
    }

    /// The first byte of the envelope.
    public var rawValue: UInt8 { purpose.rawValue | payment.rawValue }

    public static let allCases: [KlaytnType] = Purpose.allCases.flatMap { purpose in
        Payment.allCases.map { KlaytnType(purpose, $0) }
    }

    public var hasFeePayer: Bool { payment != .bySender }

    /// Whether the EVM has anything to do with it.
    public var runsCode: Bool { purpose == .smartContractDeploy || purpose == .smartContractExecution }

    /// In the order of the encoding.
    public var fields: [Field] {
        let ratio: [Field] = payment == .shared ? [.feeRatio] : []
        switch purpose {
        case .valueTransfer: return [.to, .value, .from] + ratio
        case .valueTransferMemo, .smartContractExecution: return [.to, .value, .from, .input] + ratio
        case .accountUpdate: return [.from, .key] + ratio
        case .smartContractDeploy: return [.to, .value, .from, .input, .humanReadable] + ratio + [.codeFormat]
        case .cancel: return [.from] + ratio
        case .chainDataAnchoring: return [.from, .input] + ratio
        }
    }
}

extension KlaytnType: CustomStringConvertible {
    /// As Klaytn calls it: "TxTypeFeeDelegatedValueTransferWithRatio".
    public var description: String {
        let name: String =
            switch purpose {
            case .valueTransfer: "ValueTransfer"
            case .valueTransferMemo: "ValueTransferMemo"
            case .accountUpdate: "AccountUpdate"
            case .smartContractDeploy: "SmartContractDeploy"
            case .smartContractExecution: "SmartContractExecution"
            case .cancel: "Cancel"
            case .chainDataAnchoring: "ChainDataAnchoring"
            }
        return "TxType\(hasFeePayer ? "FeeDelegated" : "")\(name)\(payment == .shared ? "WithRatio" : "")"
    }
}
