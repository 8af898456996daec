extension Transaction {
    /// The first byte of the envelope (EIP-2718); a legacy transaction has none.
    public enum Kind: RawRepresentable, Hashable, Sendable {
        case legacy
        /// EIP-2930
        case accessList
        /// EIP-1559
        case dynamicFee
        /// EIP-4844, without its sidecar
        case blob
        /// EIP-7702
        case setCode
        case klaytn(KlaytnType)

        /// Ethereum's own, each at the place of its number.
        public static let ethereum: [Kind] = [.legacy, .accessList, .dynamicFee, .blob, .setCode]

        public init?(rawValue: UInt8) {
            if let type = KlaytnType(rawValue: rawValue) {
                self = .klaytn(type)
            } else {
                guard rawValue < Self.ethereum.count else { return nil }
                self = Self.ethereum[Int(rawValue)]
            }
        }

        public var rawValue: UInt8 {
            switch self {
            case .legacy: 0
            case .accessList: 1
            case .dynamicFee: 2
            case .blob: 3
            case .setCode: 4
            case .klaytn(let type): type.rawValue
            }
        }

        /// The name in messages for people. It is not a `description`, because revert reasons contain the case names.
        public var displayName: String {
            switch self {
            case .legacy: "legacy"
            case .accessList: "access-list"
            case .dynamicFee: "dynamic-fee"
            case .blob: "blob"
            case .setCode: "set-code"
            case .klaytn(let type): type.description
            }
        }

        public var isKlaytn: Bool { if case .klaytn = self { true } else { false } }

        /// As clients of Ethereum are told it, which refuse types that they do not know.
        public var forEthereum: Kind { isKlaytn ? .legacy : self }

        /// Whether the kind has one gas price in place of a fee cap and a tip.
        public var hasGasPrice: Bool { self == .legacy || self == .accessList || isKlaytn }

        /// Whether the kind may have no recipient.
        public var mayCreate: Bool { self != .blob && self != .setCode }
    }
}
