public import Primitives

extension Override.Change {
    /// What a block's JSON shows. The value is a quantity or data in hexadecimal, or nil if the setting is removed.
    public var fields: (kind: String, address: Address?, slot: UInt256?, value: String?) {
        switch self {
        case .balance(let address, let peb): ("balance", address, nil, peb.quantity)
        case .addedBalance(let address, let peb): ("addedBalance", address, nil, peb.quantity)
        case .nonce(let address, let nonce): ("nonce", address, nil, nonce.quantity)
        case .code(let address, let code): ("code", address, nil, code.hex)
        case .storage(let address, let slot, let value): ("storage", address, slot, value.quantity)
        case .miningMode(let mode): ("miningMode", nil, nil, mode.number.quantity)
        case .timeIncrease(let seconds): ("timeIncrease", nil, nil, seconds.quantity)
        case .clockOffset(let milliseconds):
            ("clockOffset", nil, nil, (milliseconds < 0 ? "-" : "") + milliseconds.magnitude.quantity)
        case .timestamp(let seconds): ("timestamp", nil, nil, seconds.quantity)
        case .timestampInterval(let seconds): ("timestampInterval", nil, nil, seconds?.quantity)
        case .baseFee(let fee): ("baseFee", nil, nil, fee.quantity)
        case .gasLimit(let gas): ("gasLimit", nil, nil, gas.quantity)
        case .coinbase(let address): ("coinbase", nil, nil, address.hex)
        case .prevRandao(let value): ("prevRandao", nil, nil, value.hex)
        case .beaconRoot(let root): ("beaconRoot", nil, nil, root.hex)
        case .mine(_, let run): ("mine", nil, nil, (run + 1).quantity)
        }
    }

    /// Such as "balance of 0x…".
    public var text: String { fields.kind + (fields.address.map { " of \($0.hex)" } ?? "") }
}
