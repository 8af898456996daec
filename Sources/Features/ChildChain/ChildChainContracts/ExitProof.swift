import ABI
import Crypto
public import Primitives
import Validation

/// The `proof` argument of the mailbox's exit functions: the ABI encoding of these fields, in this order.
public struct ExitProof: Sendable {
    /// The last good header of the frozen chain, and the last final one of each descendant.
    public var headers: [Bytes]
    /// Trie nodes of their states, and the code of accounts that have an EIP-7702 delegation.
    public var witness: [Bytes]
    /// The account that created the contract in question, and the nonce with which it did. Zero if not needed.
    public var creator = Address.zero
    public var nonce: UInt64 = 0
    /// The number and the RLP of the message in question. Zero and empty if not needed.
    public var messageNumber: UInt64 = 0
    public var message: Bytes = []

    private static let layout = ABIMethod<Void, ([Bytes], [Bytes], Address, UInt64, UInt64, Bytes)>.view(
        "proof", returns: "headers", "witness", "creator", "nonce", "messageNumber", "message")

    public init(headers: [Bytes], witness: [Bytes]) { (self.headers, self.witness) = (headers, witness) }

    init?(decoding encoded: Bytes) {
        guard let fields = try? Self.layout.decode(encoded) else { return nil }
        (headers, witness, creator, nonce, messageNumber, message) = fields
    }

    public var encoded: Bytes { Self.layout.returnData((headers, witness, creator, nonce, messageNumber, message)) }

    /// Where a mailbox stores the beneficiary that `account` has named.
    public static func beneficiarySlot(of account: Address) -> UInt256 {
        Validation.beneficiarySlot(of: account)
    }
}
