import Calls
import EVM
import EthRPC
import JSON
import Primitives
import RPCServer

/// The most accounts that a chain may have for debug_getBalances.
private let listedAccountsMax = 100_000

func balancesMethod(_ context: RPCContext) -> RPCMethod {
    RPCMethod(
        "debug_getBalances", "Returns every account that has KLAY after a block, with its balance in peb.",
        [.optional("block", .blockOrHash)], result: "object: quantities by address",
        .reading { arguments, writer throws(RPCError) in
            let height = try context.stateHeight(arguments.blockOrHash(0))
            let addresses = try reading { () throws(ChainReadError) in
                try context.chain.addresses(at: height, countMax: listedAccountsMax)
            }
            writer.beginObject()
            for address in addresses.sorted() {
                guard let balance = try context.account(address, at: height)?.balance, !balance.isZero else { continue }
                writer.name(hex: address)
                writer.quantity(balance)
            }
            writer.endObject()
        })
}
