import Primitives
import ServiceHost

/// An invoice as text: klay:0x…?amount=1000&id=7.
package struct InvoiceCode: CustomStringConvertible {
    let target: Address
    let amount: UInt256
    let id: UInt64

    package static let scheme = "klay:"

    /// New invoices have these, so that a payer recognizes one by its id alone, and pays it under a lock.
    static let invoiceIdentifiers: ClosedRange<UInt64> = (1 << 53 - 1 << 44)...RequestID.range.upperBound

    package var description: String { "\(Self.scheme)\(target.hex)?amount=\(amount)&id=\(id)" }
}

extension InvoiceCode {
    init?(_ text: String) {
        let parts = text.lowercased().filter { !$0.isWhitespace }.split { ":?&=".contains($0) }.map(String.init)
        guard parts.count == 6, [parts[0], parts[2], parts[4]] == ["klay", "amount", "id"],
            let target = try? Address(hex: parts[1]), let amount = try? UInt256(decimal: parts[3]),
            let id = UInt64(parts[5]), RequestID.range.contains(id)
        else { return nil }
        self.init(target: target, amount: amount, id: id)
    }
}
