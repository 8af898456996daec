import Primitives

extension Overlay {
    /// Leaves the log that tells of `value` moving, in the form that ERC-20 tokens use for theirs, under the address
    /// that stands for the coin itself (ERC-7528).
    mutating func logTransfer(from payer: Address, to recipient: Address, _ value: UInt256) {
        let topics = TransferLog.topics(from: payer, to: recipient)
        unsafe value.bigEndianBytes.withUnsafeBytes { data in
            unsafe logs.appendTransfer(TransferLog.address, topicCount: 3, topics, data: data)
        }
    }

    /// Moves `value` between two loaded accounts. If a balance changes, the receipt gets a log of it (EIP-7708).
    @inline(never)
    mutating func transferWithLog(_ value: UInt256, from payer: Int, to recipient: Int) {
        debit(payer, value)
        credit(recipient, value)
        guard payer != recipient, !value.isZero else { return }
        let topics = TransferLog.topics(from: accounts[payer].address, to: accounts[recipient].address)
        unsafe value.bigEndianBytes.withUnsafeBytes { data in
            unsafe logs.append(TransferLog.systemAddress, topicCount: 3, topics, data: data)
        }
    }
}

extension TracedCall {
    /// The log of its value in the receipt. Nil if there is none.
    var transferLog: LogRecord? { logsTransfer ? LogRecord(transferOf: value, from: caller, to: target) : nil }
}

extension LogRecord {
    /// EIP-7708
    init(transferOf value: UInt256, from payer: Address, to recipient: Address) {
        let topics = TransferLog.topics(from: payer, to: recipient)
        self.init(
            address: TransferLog.systemAddress, topics: [topics.0, topics.1, topics.2], data: value.bigEndianBytes)
    }

    /// Whether the chain itself has logged a transfer of its coin, which is no event of a contract (EIP-7708).
    public var isCoinTransfer: Bool { address == TransferLog.systemAddress }
}

private enum TransferLog {
    /// keccak of Transfer(address,address,uint256) (ERC-20).
    static let topic = Hash32(
        0xddf2_52ad_1be2_c89b, 0x69c2_b068_fc37_8daa, 0x952b_a7f1_63c4_a116, 0x28f5_5a4d_f523_b3ef)
    /// ERC-7528
    static let address = Address(word0: 0xeeee_eeee_eeee_eeee, word1: 0xeeee_eeee_eeee_eeee, word2: 0xeeee_eeee)
    /// EIP-7708
    static let systemAddress: Address = Address(word0: .max, word1: .max, word2: 0xffff_fffe)

    static func topics(from payer: Address, to recipient: Address) -> (Hash32, Hash32, Hash32, Hash32) {
        (topic, UInt256(payer).hash, UInt256(recipient).hash, Hash32.zero)
    }
}
