import Calls
import Chain
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer

/// debug_setHead and testnet_goOn: back to a block of the past, with the whole network.
func eraMethods(_ context: RPCContext, _ eras: any RollbackService) -> [RPCMethod] {
    [
        RPCMethod(
            "debug_setHead", "Rolls the whole network back to the given block.",
            [.required("block", .block)], result: "null",
            .asking { arguments, writer throws(RPCError) in
                let block: BlockReference = try arguments.block(0)
                _ = try await eras.rollBack { () throws(RPCError) in try context.request((block, [], false)) }
                writer.null()
            }),
        RPCMethod(
            "testnet_goOn",
            "Rolls the whole network back to a block and resumes from there: {block, without?, keepTransactions?}. "
                + "Validators listed in without are removed from the council. keepTransactions returns the "
                + "transactions of the discarded blocks to the pool.",
            [.required("order", .recovery)], result: "object: era, height, hash, absent",
            .asking { arguments, writer throws(RPCError) in
                let fields = try arguments.read(0, rollbackRequest)
                guard
                    let (record, absent) = try await eras.rollBack({ () throws(RPCError) in try context.request(fields)
                    })
                else { throw context.noBlock }
                writer.object { writer in
                    writer.name("era")
                    writer.quantity(record.era)
                    writer.name("height")
                    writer.quantity(record.height)
                    writer.name("hash")
                    writer.hex(record.block)
                    writer.name("absent")
                    writer.value(absent)
                }
            }),
    ]
}

extension RPCContext {
    fileprivate var noBlock: RPCError { .server("block not found: the latest block is \(chain.headHeight)") }

    fileprivate func request(_ fields: (block: BlockReference, without: [Address], keepsTransactions: Bool))
        throws(RPCError) -> RollbackRequest
    {
        let (reference, without, keepsTransactions) = fields
        guard let found = try block(reference) else { throw noBlock }
        return RollbackRequest(
            height: found.header.number, block: found.hash, without: without, keepsTransactions: keepsTransactions)
    }
}

private func rollbackRequest(
    _ value: JSONValue
) throws(JSONMismatch) -> (block: BlockReference, without: [Address], keepsTransactions: Bool) {
    let object = try objectArgument(value)
    return (
        try required(value, "block", blockReferenceArgument), try elements(object, "without", addressArgument),
        try member(object, "keepTransactions", booleanArgument) ?? false
    )
}
