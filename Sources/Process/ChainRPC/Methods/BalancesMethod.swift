import Calls
import EVM
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

/// The most accounts that a chain may have for debug_getBalances.
private let listedAccountsMax = 100_000

func balancesMethod(_ context: RPCContext) -> RPCMethod {
    RPCMethod(
        DebugAPI.balances.description,
        .reading { arguments, writer throws(RPCError) in
            guard context.origin == nil else { throw .server("the accounts of a fork cannot be listed") }
            let height = try context.stateHeight(arguments.parameters(of: DebugAPI.balances) ?? .latest)
            // The sum must be the supply of that block, which pending cheat codes are not part of yet.
            let chain = context.chain.withoutOverrides.forOneCall()
            let addresses = try reading { () throws(ChainReadError) in
                try chain.addresses(at: height, countMax: listedAccountsMax)
            }
            writer.beginObject()
            for address in addresses.sorted() {
                let account = try reading { () throws(ChainReadError) in try chain.account(address, at: height) }
                guard let balance = account?.balance, !balance.isZero else { continue }
                writer.name(hex: address)
                writer.quantity(balance)
            }
            writer.endObject()
        })
}
