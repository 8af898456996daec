package import Chain
package import ChainAccess
import Configuration
package import Crypto
package import Primitives

/// The well-known contract that deploys others by CREATE2, at 0x4e59b448… on every chain
/// (github.com/Arachnid/deterministic-deployment-proxy, in the public domain).
package struct DeploymentProxy {
    private let creation: Transaction
    /// Nobody has its key: the signature is made up, so this is its only transaction ever.
    private let creator: Address

    private static let envelope =
        "0xf8a58085174876e800830186a08080b853604580600e600039806000f350fe7f" + String(repeating: "ff", count: 31)
        + "e03601600081602082378035828234f58015156039578182fd5b8082525050506014600cf31b"
        + String(repeating: "a0" + String(repeating: "22", count: 32), count: 2)
    /// The part of the creation code that returns the rest of it.
    private static let constructorBytes = 14
    private static let salt = Bytes(repeating: 0, count: 32)
    /// How long to wait for another sender that may be deploying the same contract.
    private static let raceTimeout = Duration.seconds(5)
    private static let pollInterval = Duration.milliseconds(50)

    package init() throws(ChainError) {
        do {
            creation = try Transaction(envelope: Bytes(hex: Self.envelope))
            creator = try creation.recoverSender()
        } catch {
            throw .failed(
                "cannot decode the deployment transaction of the CREATE2 proxy", reason: error.readableDescription)
        }
    }

    private var own: Address { createAddress(sender: creator, nonce: 0) }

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

    /// Does nothing if the contract exists. Deploys the proxy first if that is missing.
    package func deploy(_ code: Bytes, on chain: ChainClient, from payer: AccountKey) async throws(ChainError) {
        try await create(address(of: code), on: chain) { () async throws(ChainError) in
            try await create(own, on: chain) { () async throws(ChainError) in try await install(on: chain, from: payer)
            }
            try await chain.send(ContractCall(to: own, data: Self.salt + code), from: payer)
        }
    }

    private func install(on chain: ChainClient, from payer: AccountKey) async throws(ChainError) {
        let (cost, balance) = (creation.maxFeePerGas * UInt256(creation.gasLimit), try await chain.balance(of: creator))
        if balance < cost { try await chain.send(ContractCall(to: creator, value: cost - balance), from: payer) }
        do throws(ChainError) {
            // Without the key, this transaction cannot go through a `TransactionSender`.
            try await chain.submit(creation)
            guard try await waitForCode(at: own, on: chain, timeout: ChainClient.inclusionTimeout) else {
                throw .failed(
                    "\(creation.hash.hex) is still pending on chain \(chain.chainID)",
                    reason: "no block included it within \(ChainClient.inclusionTimeout.text)")
            }
        } catch {
            guard error != .cancelled else { throw error }
            throw .failed(
                "cannot deploy the CREATE2 proxy, which requires \"allowUnprotected\": true and a base fee below 100 "
                    + "gwei",
                reason: "\(error)")
        }
    }

    /// Runs `deploy` unless the contract exists. It does not matter if another sender deploys it first.
    private func create(
        _ contract: Address, on chain: ChainClient, by deploy: () async throws(ChainError) -> Void
    ) async throws(ChainError) {
        guard try await chain.code(of: contract, at: .latest).isEmpty else { return }
        do throws(ChainError) { try await deploy() } catch {
            guard try await waitForCode(at: contract, on: chain, timeout: Self.raceTimeout) else { throw error }
        }
    }

    /// - Returns: False at the timeout.
    private func waitForCode(at contract: Address, on chain: ChainClient, timeout: Duration) async throws(ChainError)
        -> Bool
    {
        var notice = WaitNotice(chain)
        let end = ContinuousClock.now + timeout
        while try await chain.code(of: contract, at: .latest).isEmpty {
            guard !Task.isCancelled else { throw .cancelled }
            guard ContinuousClock.now < end else { return false }
            await notice.reportIfDue()
            await pause(Self.pollInterval)
        }
        return true
    }
}
