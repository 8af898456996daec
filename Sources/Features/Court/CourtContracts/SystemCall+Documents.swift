import Chain
import Crypto
import EVM
import NativeCalls
import Primitives

/// Bytes that never change, kept as the code of accounts that nobody owns: one node of the state for 24 KB, where slots
/// would take 768. Witnesses and access lists know code already.
private enum Document {
    /// No account has more code than EIP-170 allows. Its first byte is INVALID, so that none of it runs.
    static let sheetBytes: Int = ChainRules.codeBytesUsual - 1
    /// More than a transaction can pay for.
    static let sheetsMax: Int = 32
    /// Less than for code that runs, so that the largest program fits one transaction.
    static let gasPerByte: Gas = 32
    static let bytesReadPerGas: Int = 4

    static func address(ofSheet index: Int, of name: Hash32, keptBy keeper: Address) -> Address {
        Address(lastBytesOf: keccak256(SystemAddress.nativeCode + keeper.bytes + name.bytes + [UInt8(index)]))
    }
}

extension SystemCall {
    /// The last sheet is never full: that is how a reader knows it.
    mutating func keep(_ bytes: Bytes, as name: Hash32) throws(Failure) {
        let sheets = bytes.count / Document.sheetBytes + 1
        try require(sheets <= Document.sheetsMax, "\(bytes.count) bytes are too many to keep")
        try charge(Gas(sheets) * SystemGas.newAccount + Gas(bytes.count) * Document.gasPerByte)
        for index in 0..<sheets {
            let sheet = Document.address(ofSheet: index, of: name, keptBy: address)
            let part = bytes.dropFirst(index * Document.sheetBytes).prefix(Document.sheetBytes)
            try amend { (journal: inout Journal<State>) throws(State.Failure) in
                var account = try journal.account(sheet) ?? Account()
                account.nonce = 1
                try journal.setAccount(sheet, to: account)
                try journal.setCode(sheet, to: SystemAddress.nativeCode + part)
            }
        }
    }

    /// Empty where nothing was kept.
    mutating func document(_ name: Hash32) throws(Failure) -> Bytes {
        var bytes = Bytes()
        for index in 0..<Document.sheetsMax where bytes.count == index * Document.sheetBytes {
            let sheet = try code(of: Document.address(ofSheet: index, of: name, keptBy: address))
            try charge(Gas(sheet.count / Document.bytesReadPerGas))
            bytes += sheet.dropFirst()
        }
        return bytes
    }
}
