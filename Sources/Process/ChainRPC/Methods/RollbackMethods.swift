import Chain
import EthRPC
import EthereumChain
import NodeAPI
import Primitives
import RPCServer

/// debug_setHead and testnet_goOn: back to a block of the past, with the whole network.
func eraMethods(_ context: RPCContext, _ eras: any RollbackService) -> [RPCMethod] {
    [
        .asking(RollbackAPI.setHead) { block throws(RPCError) in
            _ = try await context.rollBack(RollbackOrder(to: block), by: eras)
        },
        .asking(RollbackAPI.rollBack) { order throws(RPCError) in
            guard let receipt = try await context.rollBack(order, by: eras) else { throw context.noBlock }
            return receipt
        },
    ]
}

extension RPCContext {
    fileprivate var noBlock: RPCError { .server("block not found: the latest block is \(chain.headHeight)") }

    fileprivate func rollBack(_ order: RollbackOrder, by eras: any RollbackService) async throws(RPCError)
        -> RollbackReceipt?
    {
        try await eras.rollBack { () throws(RPCError) in
            guard let found = try self.block(order.block) else { throw self.noBlock }
            var request: RollbackRequest = .init(
                height: found.header.number, block: found.hash, without: order.without,
                keepsTransactions: order.keepsTransactions || order.keepsBranch)
            request.keepsBranch = order.keepsBranch
            return request
        }
    }
}
