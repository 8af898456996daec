package import Chain
package import ChainAccess
import Configuration
package import Crypto
import JSON
import NodeAPI
package import Primitives

extension DeploymentProxy {
    /// How long to wait for another sender that may be deploying the same contract.
    private static let raceTimeout = Duration.seconds(5)

    /// Deploys those of the contracts that do not exist, in one block if they fit. A contract may depend on earlier ones.
    /// Deploys the proxy first if that is missing. It is safe to repeat, so finished steps leave no outcome unknown.
    package func deploy(_ codes: [Bytes], on chain: ChainClient, from payer: AccountKey) async throws(ChainError) {
        var missing: [Bytes] = []
        for code in codes where try await chain.code(of: address(of: code), at: .latest).isEmpty {
            missing.append(code)
        }
        guard !missing.isEmpty else { return }
        try await chain.genesis().rules.requireShippedContracts()
        try await create(own, on: chain) { () async throws(ChainError) in try await install(on: chain, from: payer) }
        if missing.count > 1 {
            try await Submissions.preparing { () async throws(ChainError) in
                try await sendTogether(missing, on: chain, from: payer)
            }
        }
        // A contract that is still missing is sent alone, which reports why it fails.
        for code in missing {
            try await create(address(of: code), from: code, on: chain) { () async throws(ChainError) in
                try await chain.send(call(deploying: code), from: payer)
            }
        }
    }

    /// Submits deployments with consecutive nonces until the node rejects one, and waits for their blocks. Gas is
    /// estimated in the pending state, which includes the earlier ones. The caller checks which contracts exist.
    private func sendTogether(_ codes: [Bytes], on chain: ChainClient, from payer: AccountKey) async throws(ChainError)
    {
        var sender: TransactionSender = TransactionSender(key: payer)
        for code in codes {
            do throws(ChainError) { try await sender.submit(call(deploying: code), on: chain) } catch {
                guard !error.isUnavailable, error != .cancelled else { throw error }
                break
            }
        }
        _ = try await chain.settle(&sender)
    }

    private func install(on chain: ChainClient, from payer: AccountKey) async throws(ChainError) {
        if let transfer = try await funding(on: chain) { try await chain.send(transfer, from: payer) }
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
        _ contract: Address, from code: Bytes? = nil, on chain: ChainClient,
        by deploy: () async throws(ChainError) -> Void
    ) async throws(ChainError) {
        guard try await chain.code(of: contract, at: .latest).isEmpty else { return }
        do throws(ChainError) { try await Submissions.preparing(deploy) } catch {
            if let code, case .rejected(let rejection) = error, rejection.method == EthMethod.eth_estimateGas.rawValue {
                try await requireRoom(for: code, on: chain)
            }
            guard try await waitForCode(at: contract, on: chain, timeout: Self.raceTimeout) else { throw error }
        }
    }

    /// Throws if the deployment succeeds only in a larger block. The proxy reverts without a reason when it lacks gas.
    private func requireRoom(for code: Bytes, on chain: ChainClient) async throws(ChainError) {
        let largest: JSONValue = ["gasLimit": .string(ChainParameter.gasLimits.upperBound.quantity)]
        let needed: Gas
        do throws(ChainError) {
            needed = try await chain.request(EthAPI.estimateGas((call(deploying: code), nil), .pending, nil, largest))
        } catch {
            // More gas does not help, so the caller's error has the cause.
            guard error.rejection == nil else { return }
            throw error
        }
        let limit: Gas = try await chain.head().gasLimit
        guard needed > limit else { return }
        throw .failed(
            "cannot deploy the contract \(address(of: code))",
            reason: "it needs about \(needed.grouped) gas, but the block gas limit is \(limit.grouped)")
    }

    /// - Returns: False at the timeout.
    private func waitForCode(at contract: Address, on chain: ChainClient, timeout: Duration) async throws(ChainError)
        -> Bool
    {
        try await chain.wait(atMost: timeout) { () throws(ChainError) in
            try await !chain.code(of: contract, at: .latest).isEmpty
        }
    }
}

extension ChainRules {
    /// Throws unless the chain can run the contracts that ship with the program.
    package func requireShippedContracts() throws(ChainError) {
        guard hardfork < .cancun else { return }
        throw .failed(
            "this feature's contracts need Cancun or later",
            reason: "the chain was created with the hardfork \(hardfork)")
    }
}
