import Calls
import Chain
import Crypto
import EVM
import EthRPC
import JSON
import NodeAPI
import Platform
import Primitives
import RPCServer
import Validation

/// The keys of accounts, and whether somebody has signed with them.
func klaytnKeyMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    let block = Parameter.optional("block", .blockOrHash)
    return [
        RPCMethod(
            EthMethod.eth_getAccount.inNamespace(family),
            "Returns an account with its account key. accType is 2 for a contract and 1 otherwise.",
            [.required("address", .address), block], result: "object or null",
            context.onState(1) { state, height, arguments, writer throws(RPCError) in
                try state.write(account: arguments.address(0), at: height, to: &writer)
            }),
        RPCMethod(
            KaiaMethod.klay_getAccountKey.inNamespace(family),
            "Returns the account key, which defines who can sign for an account.",
            [.required("address", .address), block],
            result: "object or null",
            context.onState(1) { state, height, arguments, writer throws(RPCError) in
                guard let found = try state.keyedAccount(arguments.address(0), at: height) else { return writer.null() }
                writer.accountKey(found.key)
            }),
        RPCMethod(
            KaiaMethod.klay_encodeAccountKey.inNamespace(family),
            "Encodes an account key for use in an account update transaction.",
            [.required("key", .accountKey)],
            result: "bytes",
            .reading { arguments, writer throws(RPCError) in
                writer.hex(try arguments.read(0, validKeyArgument).encoding)
            }),
        RPCMethod(
            KaiaMethod.klay_decodeAccountKey.inNamespace(family), "Decodes an RLP-encoded account key.",
            [.required("key", .data)],
            result: "object",
            .reading { arguments, writer throws(RPCError) in writer.accountKey(try arguments.read(0, validKeyArgument))
            }),
        RPCMethod(
            KaiaMethod.klay_recoverFromTransaction.inNamespace(family),
            "Returns the sender of a transaction if the signatures match its account key. The fee payer's signature "
                + "is not required.",
            [.required("transaction", .data), block], result: "address",
            context.onState(1) { state, height, arguments, writer throws(RPCError) in
                writer.hex(try state.sender(of: arguments.data(0), at: height))
            }),
        RPCMethod(
            KaiaMethod.klay_recoverFromMessage.inNamespace(family),
            "Returns the signer of a message with the Ethereum or Klaytn prefix, if it is one of the account's "
                + "keys, in any role.",
            [.required("address", .address), .required("message", .data), .required("signature", .data), block],
            result: "address",
            context.onState(3) { state, height, arguments, writer throws(RPCError) in
                guard let signature = AccountSignature(packed: try arguments.data(2), evenV: 27) else {
                    throw .invalidArgument(2, "expected 65 bytes: r, s and v (27 or 28)")
                }
                writer.hex(try state.signer(of: arguments.data(1), signature, for: arguments.address(0), at: height))
            }),
    ]
}

private func validKeyArgument(_ value: JSONValue) throws(JSONMismatch) -> KlaytnKey {
    let key = try accountKeyArgument(value)
    do { if key != .unchanged { try key.check() } } catch { throw JSONMismatch(error.description) }
    return key
}

extension RPCContext {
    /// A method about the state that its argument `index` names.
    fileprivate func onState(
        _ index: Int,
        _ body: @escaping @Sendable (RPCContext, Height, Arguments, inout JSONWriter) throws(RPCError) -> Void
    ) -> RPCMethod.Body {
        .asking { arguments, writer throws(RPCError) in
            let reference = try arguments.blockOrHash(index)
            let state = try await self.at(reference)
            try body(state, state.stateHeight(reference), arguments, &writer)
        }
    }

    /// Nobody signs for a contract.
    fileprivate func keyedAccount(
        _ address: Address, at height: Height
    ) throws(RPCError) -> (account: Account, key: KlaytnKey, isContract: Bool)? {
        guard let account = try account(address, at: height) else { return nil }
        let code = try code(of: account)
        let isContract = !code.isEmpty && !isDelegation(code)
        return (account, isContract ? .fail : try key(of: address, at: height), isContract)
    }

    fileprivate func write(account address: Address, at height: Height, to writer: inout JSONWriter) throws(RPCError) {
        guard let (account, key, isContract) = try keyedAccount(address, at: height) else { return writer.null() }
        let hasStorage: Bool = try reading { () throws(ChainReadError) in try chain.hasStorage(address, at: height) }
        // The storage that a contract has from a fork's origin is not in the store.
        let mayHaveStorage: Bool = hasStorage || origin != nil && account.hasCode
        let root: Hash32 = try mayHaveStorage ? storageRoot(of: address, at: height) : Header.emptyTrieRoot
        writer.beginObject()
        writer.name("accType")
        writer.number(isContract ? 2 : 1)
        writer.name("account")
        writer.object { writer in
            writer.name("nonce")
            writer.number(account.nonce)
            writer.name("balance")
            writer.quantity(account.balance)
            writer.name("humanReadable")
            writer.bool(false)
            writer.name("key")
            writer.accountKey(key)
            writer.name("storageRoot")
            writer.hex(root)
            writer.name("codeHash")
            writer.string(Data(account.codeHash.bytes).base64EncodedString())
            writer.name("codeFormat")
            writer.number(0)
            writer.name("vmVersion")
            writer.number(account.hasCode ? 1 : 0)
        }
        writer.endObject()
    }

    fileprivate func sender(of envelope: Bytes, at height: Height) throws(RPCError) -> Address {
        let (fields, sender): (KlaytnTransaction?, Address)
        do throws(TransactionError) {
            let chainID: UInt64?
            if envelope.first.flatMap(KlaytnType.init(rawValue:)) == nil {
                let transaction = try profile.pooledTransaction(envelope)
                (fields, sender, chainID) = (
                    transaction.klaytn?.fields, try transaction.recoverSender(), transaction.chainID
                )
            } else {
                let read = try KlaytnTransaction(envelope: envelope)
                (fields, sender, chainID) = (read, read.from, read.chainID)
            }
            if let chainID, chainID != profile.chainID { throw .wrongChain(expected: profile.chainID, found: chainID) }
        } catch {
            throw error.inRPCTerms
        }
        let key = try key(of: sender, at: height)
        guard let fields else {
            guard key == .legacy else { throw .server(PartyBreach.keyIsNotLegacy(sender).description) }
            return sender
        }
        let signers = try signers(of: fields).sender
        guard key.accepts(signers, of: sender, as: fields.senderRole) else {
            throw .server(PartyBreach.wrongSigners(.sender, sender, key[fields.senderRole], signers).description)
        }
        return sender
    }

    /// EIP-191, KIP-97
    fileprivate func signer(
        of message: Bytes, _ signature: AccountSignature, for account: Address, at height: Height
    ) throws(RPCError) -> Address {
        let key: KlaytnKey = try key(of: account, at: height)
        let keys: [KlaytnKey] = KlaytnKey.Role.allCases.map { key[$0] }
        for chain in ["Ethereum", "Klaytn"] {
            guard let signer = AccountSigner(signature, digest: personalDigest(of: message, for: chain)) else {
                continue
            }
            if keys.contains(where: { $0 == .legacy ? signer.address == account : $0.publicKeys.contains(signer.key) })
            {
                return signer.address
            }
        }
        throw .server("invalid signature: it matches none of the keys of \(account)")
    }
}
