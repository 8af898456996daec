import Chain
import Crypto
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

private let password: Parameter = .optional("password", .text)

/// Kaia's personal_ methods for the development accounts. These are never locked, so passwords are ignored.
///
/// - Parameter rows: The klay_ methods.
func personalMethods(_ context: RPCContext, reusing rows: [RPCMethod]) -> [RPCMethod] {
    let signing: [String] = [
        "signTransaction", "sendTransaction", "signTransactionAsFeePayer", "sendTransactionAsFeePayer",
    ]
    var methods: [RPCMethod] = signing.compactMap {
        rows.row("klay_\($0)")?.alias("personal_\($0)", further: [password])
    }
    if let send = rows.row("klay_sendTransaction") {
        methods += [
            send.alias("personal_signAndSendTransaction", further: [password]),
            sending(.personal_sendValueTransfer, "ValueTransfer", typeInt: 0x08, with: send),
            sending(.personal_sendAccountUpdate, "AccountUpdate", typeInt: 0x20, with: send),
        ]
    }
    return methods + [
        RPCMethod(
            AccountMethod.personal_unlockAccount,
            "Returns true if this node can sign for the account, and fails otherwise.",
            [.required("address", .address), password, .optional("seconds", .count)], result: "true",
            .reading { arguments, writer throws(RPCError) in
                let account: Address = try arguments.address(0)
                guard context.signs(for: account) else {
                    throw .server("unknown account: \(account) is neither a development account nor impersonated")
                }
                writer.bool(true)
            }),
        RPCMethod(
            AccountMethod.personal_ecRecover, "Returns the address whose key has signed a message (EIP-191).",
            [.required("message", .data), .required("signature", .data)], result: "address",
            .reading { arguments, writer throws(RPCError) in
                let digest: Hash32 = personalDigest(of: try arguments.data(0), for: "Ethereum")
                guard let signature = AccountSignature(packed: try arguments.data(1), evenV: 27),
                    let signer = AccountSigner(signature, digest: digest)
                else { throw .invalidArgument(1, "expected a valid signature of 65 bytes: r, s and v (27 or 28)") }
                writer.hex(signer.address)
            }),
    ]
}

private func sending(_ method: AccountMethod, _ kind: String, typeInt: Int, with send: RPCMethod) -> RPCMethod {
    RPCMethod(
        method, "Like klay_sendTransaction, for a transaction of type \(kind).",
        send.parameters + [password], result: send.result,
        .asking { arguments, writer throws(RPCError) in
            try await send.run([arguments.required(0).setting(["typeInt": .integer(typeInt)])], as: arguments, &writer)
        })
}
