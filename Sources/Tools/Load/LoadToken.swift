package import ABI
internal import Chain
package import ChainAccess
package import ChainClient
internal import Configuration
internal import Crypto
package import Launcher
package import Primitives

/// The ERC-20 token that a load of kind `erc20` moves: deployed for it, all of it first with a development account.
package struct LoadToken: Sendable {
    package let address: Address

    /// What is moved in one transfer.
    static let amount: UInt256 = 1
    /// More than a transfer takes, also to an account that had none.
    package static let transferGas: Gas = 70_000
    package static let transferAllowance: GasAllowance = GasAllowance(transferGas, newSlots: 1)
    package static let supply: UInt256 = 1_000_000_000

    // MARK: Calls (Contract ABI Specification)

    package static let transferMethod = ABIMethod<(Address, UInt256), Bool>.nonpayable(
        "transfer", "to", "amount", returns: "success")
    private static let balanceOf = ABIMethod<Address, UInt256>.view("balanceOf", "owner", returns: "amount")

    package static func transfer(to receiver: Address) -> Bytes { transferMethod.data((receiver, amount)) }

    /// An account that receives on behalf of `sender` and never sends, so its balance is what has arrived.
    package static func receiver(for sender: Address) -> Address { Address(lastBytesOf: keccak256(sender)) }

    /// The initcode, and (name, symbol, supply) behind it.
    package static func initCode() throws(TestnetError) -> Bytes {
        guard let code = try? Bytes(hex: "0x" + code) else {
            throw .operation("cannot deploy the token", reason: "its bytecode is not valid hex")
        }
        func text(_ text: String) -> Bytes {
            UInt256(UInt64(text.utf8.count)).hash.bytes + Bytes(text.utf8)
                + Bytes(repeating: 0, count: 32 - text.utf8.count)
        }
        let offsets = [UInt256(0x60), UInt256(0xa0), supply].flatMap(\.hash.bytes)
        return code + offsets + text("Load") + text("LOAD")
    }

    // MARK: Before and after a load

    /// Deploys the token and gives each of `owners` enough for `each` transfers.
    package static func deploy(
        for owners: [Address], each: Int, in network: any NetworkView, on chain: ChainClient
    ) async throws(TestnetError) -> LoadToken {
        guard let key = try await Faucet(network, on: chain).usableKeys().first else {
            throw .operation("cannot deploy the token", reason: "the network has no development accounts")
        }
        guard UInt256(UInt64(each)) * UInt256(UInt64(owners.count)) <= supply else {
            throw .operation("cannot deploy the token", reason: "more than \(supply.grouped) transfers were requested")
        }
        let creation = ContractCall(to: nil, data: try initCode())
        let gas: Gas = transferAllowance.limit(under: try network.rules())
        return try await onChain { () throws(ChainError) in
            guard let address = try await chain.send(creation, from: key).createdContract else {
                throw ChainError.malformed("the receipt of the token's deployment has no contract address")
            }
            let share = UInt256(UInt64(each)) * amount
            let transfers = owners.map { ContractCall(transferMethod, ($0, share), to: address) }
            try await chain.sendAll(transfers, from: key, gasLimit: gas)
            return LoadToken(address: address)
        }
    }

    /// How much `owners` have together.
    func balance(of owners: [Address], on chain: ChainClient) async throws(ChainError) -> UInt256 {
        try await chain.read(Self.balanceOf, each: owners, of: address).reduce(0, +)
    }
}
