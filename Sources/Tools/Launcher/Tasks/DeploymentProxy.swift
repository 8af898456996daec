internal import Chain
internal import ChainClient
internal import Configuration
internal import Crypto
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
    private static let salt = Bytes(repeating: 0, count: 32)
    /// For somebody else who deploys the same just now.
    private static let patience = Duration.seconds(5)

    package init() throws(TestnetError) {
        do {
            creation = try Transaction(envelope: Bytes(hex: Self.envelope))
            creator = try creation.recoverSender()
        } catch {
            throw .operation(
                "cannot decode the deployment transaction of the CREATE2 proxy", reason: error.readableDescription)
        }
    }

    private var own: Address { createAddress(sender: creator, nonce: 0) }

    package func address(of code: Bytes) -> Address {
        let parts: [Bytes] = [[0xff], own.bytes, Self.salt, keccak256(code).bytes]
        return Address(truncating: UInt256(keccak256(Bytes(parts.joined()))))
    }

    /// Does nothing where the contract is there.
    package func deploy(_ code: Bytes, on end: ChainEnd) async throws(TestnetError) {
        try await make(address(of: code), on: end) { () async throws(TestnetError) in
            try await make(own, on: end) { () async throws(TestnetError) in try await install(on: end) }
            try await end.send(Self.salt + code, to: own)
        }
    }

    private func install(on end: ChainEnd) async throws(TestnetError) {
        let (cost, balance) = (creation.maxFeePerGas * UInt256(creation.gasLimit), try await end.balance(of: creator))
        if balance < cost { try await end.send([], to: creator, value: cost - balance) }
        do throws(TestnetError) {
            try await end.submit(creation)
            try await end.settle(creation, of: creator)
        } catch {
            throw .operation(
                "cannot deploy the CREATE2 proxy, which requires \"allowUnprotected\": true and a base fee below 100 "
                    + "gwei",
                reason: "\(error)")
        }
    }

    /// A lost race is as good as a won one.
    private func make(
        _ contract: Address, on end: ChainEnd, by making: () async throws(TestnetError) -> Void
    ) async throws(TestnetError) {
        func isThere() async throws(TestnetError) -> Bool {
            try await end.results([RPCRequest("eth_getCode", .string(contract.hex), "latest")])[0].text != "0x"
        }
        guard try await !isThere() else { return }
        do throws(TestnetError) { try await making() } catch {
            let limit = ContinuousClock.now + Self.patience
            while try await !isThere() {
                guard ContinuousClock.now < limit, !Task.isCancelled else { throw error }
                await pause(Self.patience / 50)
            }
        }
    }
}
