import Calls
package import Chain
import JSON
import NodeAPI
package import Primitives
package import RPCServer
import ToolProfiles

// Kaia's defaults for a transaction of one of Ethereum's types that the node signs.
extension RPCContext {
    /// The gas limit if a request has none. Unlike Kaia, the node raises it if the transaction needs more.
    package static let kaiaDefaultGas: Gas = 90_000

    /// Adds the missing fees and gas to the transaction in argument 0. It is a legacy one unless it says otherwise.
    ///
    /// - Parameter fillsNonce: False if it will be sent, because the nonce is then chosen in the sender's turn.
    package func withKaiaDefaults(_ arguments: Arguments, fillsNonce: Bool) async throws(RPCError) -> Arguments {
        let request: CallRequest = try transactionArgument(arguments).requestToSend()
        var object: JSONValue = try arguments.required(0)
        func fill(_ name: String, _ value: JSONValue) {
            if object[name]?.isNull != false { object = object.setting([name: value]) }
        }
        let named: Transaction.Kind? = Transaction.Kind(ethereumNamedIn: object)
        if named == .accessList { fill("accessList", .array([])) }
        let (price, usualTip): (UInt256, UInt256) = try (
            gasPrice(as: tool(arguments)), suggestedTip(as: tool(arguments))
        )
        if request.kind(unpriced: named ?? .legacy).hasGasPrice || request.gasPrice != nil {
            fill("gasPrice", .string(price.quantity))
        } else {
            let tip: UInt256 = request.maxPriorityFeePerGas ?? min(usualTip, request.maxFeePerGas ?? .max)
            let base: UInt256 = price - min(price, usualTip)
            fill("maxPriorityFeePerGas", .string(tip.quantity))
            fill("maxFeePerGas", .string((base + min(tip, .max - base)).quantity))
        }
        if request.gas == nil {
            let pending: RPCContext = try await at(.pending)
            let run: CallRun = try pending.run(request.offering(cap: 0, tip: 0), at: pending.chain.headHeight)
            fill("gas", .quantity(try pending.kaiaGas(for: run)))
        }
        if fillsNonce, request.nonce == nil { fill("nonce", .quantity(try await nextNonce(of: request.from))) }
        return arguments.replacing([object])
    }

    private func kaiaGas(for run: CallRun) throws(RPCError) -> Gas {
        do throws(CallError) { return max(Self.kaiaDefaultGas, try gasEstimate(run).find()) } catch {
            switch error {
            // Kaia signs without running it. The pool or the receipt reports the failure.
            case .failed, .gasAboveAllowance, .valueAboveBalance: return Self.kaiaDefaultGas
            default: throw error.inRPCTerms(limits)
            }
        }
    }
}

extension Transaction.Kind {
    /// Kaia puts this byte before the number, and before the encoding, of Ethereum's typed transactions.
    package static let kaiaPrefix: UInt8 = 0x78

    /// The type that `typeInt`, or else `type`, names by Kaia's number or name, or by Ethereum's number.
    fileprivate init?(ethereumNamedIn object: JSONValue) {
        guard let given = [object["typeInt"], object["type"]].compactMap(\.self).first(where: { !$0.isNull }) else {
            return nil
        }
        let number: Int? = try? countArgument(given)
        let kinds: [Transaction.Kind] = [.legacy, .accessList, .dynamicFee, .blob, .setCode]
        guard
            let kind = kinds.first(where: {
                [$0.kaiaNumber, Int($0.rawValue)].contains(number) || $0.kaiaName == given.string
            })
        else { return nil }
        self = kind
    }

    /// `typeInt` of one of Ethereum's types.
    var kaiaNumber: Int { self == .legacy ? 0 : Int(Self.kaiaPrefix) << 8 + Int(rawValue) }

    var kaiaName: String {
        switch self {
        case .legacy: "TxTypeLegacyTransaction"
        case .accessList: "TxTypeEthereumAccessList"
        case .dynamicFee: "TxTypeEthereumDynamicFee"
        case .blob: "TxTypeEthereumBlob"
        case .setCode: "TxTypeEthereumSetCode"
        case .klaytn(let type): type.description
        }
    }
}

extension Bytes {
    /// The encoding of a transaction without `kaiaPrefix`, which is not part of its hash.
    package var withoutKaiaPrefix: Bytes { first == Transaction.Kind.kaiaPrefix ? Bytes(dropFirst()) : self }
}
