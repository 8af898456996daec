import Calls
import Chain
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import Validation

/// The methods in which Kaia treats fees differently from Ethereum.
func klaytnFeeMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    [
        RPCMethod(
            EthMethod.eth_call.inNamespace(family),
            "Executes a call like eth_call, but the sender needs no balance for the gas.",
            callParameters, result: "bytes",
            .asking { arguments, writer throws(RPCError) in
                writer.hex(try await context.at(arguments.blockOrHash(1)).call(arguments, lendsFee: true))
            }),
        RPCMethod(
            KaiaMethod.klay_gasPriceAt.inNamespace(family),
            "Returns the base fee of a block. Defaults to the latest block.",
            [.optional("block", .block)], result: "quantity",
            .reading { arguments, writer throws(RPCError) in
                let reference = try arguments.block(0)
                guard let header = try context.block(reference)?.header else { throw .server("unknown block") }
                writer.quantity(try reference == .pending ? context.nextBaseFee(after: header) : header.baseFee)
            }),
        RPCMethod(
            KaiaMethod.klay_lowerBoundGasPrice.inNamespace(family),
            "Returns the minimum base fee that applies to the next block.",
            result: "quantity",
            .reading { _, writer throws(RPCError) in
                writer.quantity(try context.baseFeeBounds(at: context.chain.headHeight + 1).lowerBound)
            }),
        RPCMethod(
            KaiaMethod.klay_upperBoundGasPrice.inNamespace(family),
            "Returns the maximum base fee that applies to the next block, or 2^64 - 1 if there is none.",
            result: "quantity",
            .reading { _, writer throws(RPCError) in
                writer.quantity(try context.baseFeeBounds(at: context.chain.headHeight + 1).upperBound)
            }),
    ]
}

extension RPCContext {
    /// The base fees that the block at `height` can have. Kaia always has a maximum, of 64 bits, so the largest such
    /// number stands for none.
    func baseFeeBounds(at height: Height) throws(RPCError) -> ClosedRange<UInt256> {
        guard case .own(let spec) = try profile(at: height).rules else { throw .server("this chain has no council") }
        if spec.rules.hasFixedBaseFee {
            let fee = spec.gas.bounding(spec.genesis.baseFeePerGas)
            return fee...fee
        }
        let lower = spec.gas.bounding(0)
        return lower...(spec.gas.baseFeeMax ?? max(lower, UInt256(UInt64.max)))
    }
}
