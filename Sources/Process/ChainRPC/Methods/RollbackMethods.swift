import Calls
import Chain
import EthRPC
import EthereumChain
import JSON
import Primitives
import RPCServer

/// debug_setHead and testnet_goOn: back to a block of the past, with the whole network.
func eraMethods(_ context: RPCContext, _ eras: any RollbackService) -> [RPCMethod] {
    [
        RPCMethod(
            "debug_setHead", "Rolls the whole network back to the given block.",
            [.required("block", .block)], result: "null",
            .asking { arguments, writer throws(RPCError) in
                guard let head = try context.block(arguments.block(0)) else { throw context.noBlock }
                let order = RollbackRequest(height: head.header.number, block: head.hash, keepsTransactions: false)
                if case .failure(let refusal) = await eras.rollBack(by: order) { throw .server(refusal.message) }
                writer.null()
            }),
        RPCMethod(
            "testnet_goOn",
            "Rolls the whole network back to a block and resumes from there: {block, without?, keepTransactions?}. "
                + "Validators listed in without are removed from the council. keepTransactions returns the "
                + "transactions of the discarded blocks to the pool.",
            [.required("order", .recovery)], result: "object: era, height, hash",
            .asking { arguments, writer throws(RPCError) in
                switch await eras.rollBack(by: try context.order(arguments)) {
                case .failure(let refusal): throw .server(refusal.message)
                case .success(let recovery):
                    writer.object { writer in
                        writer.name("era")
                        writer.quantity(recovery.era)
                        writer.name("height")
                        writer.quantity(recovery.height)
                        writer.name("hash")
                        writer.hex(recovery.block)
                    }
                }
            }),
    ]
}

extension RPCContext {
    fileprivate var noBlock: RPCError { .server("block not found: the latest block is \(chain.headHeight)") }

    fileprivate func order(_ arguments: Arguments) throws(RPCError) -> RollbackRequest {
        let (reference, without, keepsTransactions) = try arguments.read(0, rollbackRequest)
        guard let found = try block(reference) else { throw noBlock }
        return RollbackRequest(
            height: found.header.number, block: found.hash, without: without, keepsTransactions: keepsTransactions)
    }
}

private func rollbackRequest(
    _ value: JSONValue
) throws(ArgumentError) -> (block: BlockReference, without: [Address], keepsTransactions: Bool) {
    let object = try objectArgument(value)
    return (
        try required(value, "block", blockReferenceArgument), try elements(object, "without", addressArgument),
        try member(object, "keepTransactions", booleanArgument) ?? false
    )
}
