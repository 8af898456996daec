package import Chain
import Crypto
package import Primitives

/// The well-known contract that deploys others by CREATE2, at 0x4e59b448… on every chain
/// (github.com/Arachnid/deterministic-deployment-proxy, in the public domain).
package struct DeploymentProxy: Sendable {
    package let creation: Transaction
    /// Nobody has its key: the signature is made up, so this is its only transaction ever.
    package let creator: Address

    private static let envelope =
        "0xf8a58085174876e800830186a08080b853604580600e600039806000f350fe7f" + String(repeating: "ff", count: 31)
        + "e03601600081602082378035828234f58015156039578182fd5b8082525050506014600cf31b"
        + String(repeating: "a0" + String(repeating: "22", count: 32), count: 2)
    /// The part of the creation code that returns the rest of it.
    private static let constructorBytes = 14
    private static let salt = Bytes(repeating: 0, count: 32)

    package init() throws(ChainError) {
        do {
            creation = try Transaction(envelope: Bytes(hex: Self.envelope))
            creator = try creation.recoverSender()
        } catch {
            throw .failed(
                "cannot decode the deployment transaction of the CREATE2 proxy", reason: "\(error)")
        }
    }

    package var own: Address { createAddress(sender: creator, nonce: 0) }

    /// The proxy and its creator as they are after the deployment, without the KLAY that it leaves in the creator's
    /// account. Nobody could withdraw that from a child chain.
    package var genesisAccounts: [GenesisAccount] {
        let code = Bytes(creation.data.dropFirst(Self.constructorBytes))
        return [GenesisAccount(address: own, nonce: 1, code: code), GenesisAccount(address: creator, nonce: 1)]
    }

    package func address(of code: Bytes) -> Address {
        let parts: [Bytes] = [[0xff], own.bytes, Self.salt, keccak256(code).bytes]
        return Address(truncating: UInt256(keccak256(Bytes(parts.joined()))))
    }

    /// The transfer that lets the creator pay for `creation`. Nil if it has enough.
    package func funding(on chain: some ChainView) async throws(ChainError) -> ContractCall? {
        let cost: UInt256 = creation.maxFeePerGas * UInt256(creation.gasLimit)
        let balance: UInt256 = try await chain.balance(of: creator)
        return balance < cost ? ContractCall(to: creator, value: cost - balance) : nil
    }

    package func call(deploying code: Bytes) -> ContractCall { ContractCall(to: own, data: Self.salt + code) }
}
