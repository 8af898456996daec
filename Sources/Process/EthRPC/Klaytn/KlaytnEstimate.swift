package import Calls
package import Chain
import Crypto
import EVM
import JSON
package import Primitives
package import RPCServer
import Validation

// The gas of a transaction of Klaytn that nobody has signed yet.
extension RPCContext {
    /// Nil where it names none of Klaytn's types. The object may say less than its type demands, and more: libraries ask before they know all.
    package func klaytnEstimate(_ arguments: Arguments) throws(RPCError) -> Gas? {
        guard profile.hasKlaytnTransactions else { return nil }
        let request = try arguments.read(0, CallRequest.init)
        let transaction = try arguments.read(0) { (value) throws(JSONMismatch) -> KlaytnTransaction? in
            let object: JSONReader = try .init(value)
            guard let type = try KlaytnType(namedIn: object.fields) else { return nil }
            // Libraries also send a key in a form of their own.
            let isReadable = object.fields["key"]?.object?.names("keyType") ?? true
            let key =
                try type.fields.contains(.key) && isReadable ? object.optional("key", with: accountKeyArgument) : nil
            return KlaytnTransaction(
                type, chainID: profile.chainID, nonce: 0, gasPrice: 0, gasLimit: 0, from: request.from,
                to: request.content.to,
                value: request.content.value, input: request.content.data, key: key ?? .unchanged,
                feePayer: type.hasFeePayer ? request.feePayer : nil)
        }
        guard let transaction else { return nil }
        let isKeyOpen = transaction.type.purpose == .accountUpdate && transaction.key == .unchanged
        let keysMax = Gas(isKeyOpen ? KlaytnKey.keysMax * KlaytnKey.Role.allCases.count : 0)
        let gas = try estimate(transaction, at: stateHeight(arguments.blockOrHash(1))) { (call) throws(RPCError) in
            try run(call, arguments)
        }
        return gas + keysMax * GasSchedule.installedKey
    }

    /// Enough also where all keys of a multisig sign.
    ///
    /// - Parameter prepare: Puts a call on the state of block `height`.
    package func estimate(
        _ transaction: KlaytnTransaction, at height: Height, _ prepare: (CallRequest) throws(RPCError) -> CallRun
    ) throws(RPCError) -> Gas {
        if let to = transaction.to, transaction.type.fields.contains(.to) {
            let hasCode = try account(to, at: height)?.hasCode == true
            let breach: PartyBreach = hasCode ? .recipientHasCode(to) : .recipientHasNoCode(to)
            guard hasCode == transaction.type.runsCode else { throw .server(breach.description) }
        }
        let own = try key(of: transaction.from, at: height)
        if transaction.key != .unchanged {
            do {
                try transaction.key.check()
                _ = try own.updated(to: transaction.key)
            } catch {
                throw .server(PartyBreach.update(error).description)
            }
        }
        var keys: [KlaytnKey] = [own[transaction.senderRole]]
        if let payer = transaction.feePayer { keys.append(try key(of: payer, at: height)[.feePayer]) }
        let signing = keys.reduce(0) { $0 + Gas($1.publicKeys.dropFirst().count) * GasSchedule.furtherSignature }
        let content = transaction.content
        // Without a price: the sender may have nothing.
        var call = CallRequest(from: transaction.from, to: content.to, value: content.value, data: content.data)
        call.feePayer = transaction.feePayer
        let fixed: (intrinsic: Gas, floor: Gas) = try fixedGas(of: call, at: height)
        let plain = try transaction.type.runsCode ? estimate(prepare(call)) : fixed.intrinsic
        return signing + max(plain + transaction.furtherGas, fixed.floor + transaction.furtherFloorGas)
    }

    /// What `call` costs if it runs no code.
    private func fixedGas(of call: CallRequest, at height: Height) throws(RPCError) -> (intrinsic: Gas, floor: Gas) {
        var content: Transaction.Content = call.content
        content.chainID = profile.chainID
        guard case .own(let spec) = profile.rules, case let fork = spec.rules.fork, fork >= .amsterdam else {
            return (content.intrinsicGas, content.floorGas)
        }
        let plain: Transaction = Transaction(content, signature: AccountSignature(r: 0, s: 0, yParity: false))
        var gas: Gas = plain.intrinsicGas(at: fork, from: call.from)
        if !content.value.isZero, let to = content.to, try account(to, at: height)?.isEmpty ?? true {
            gas += AmsterdamGas.newAccount
        }
        return (gas, plain.floorGas(at: fork, from: call.from))
    }

    package func key(of account: Address, at height: Height) throws(RPCError) -> KlaytnKey {
        try StoredKey(of: account) { (slot) throws(RPCError) in
            try reading { () throws(ChainReadError) in try chain.storage(SystemAddress.accountKeys, slot, at: height) }
        }.key
    }
}
