internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Crypto
internal import JSON
internal import Launcher
internal import NodeAPI
internal import Primitives

// A load of calls to somebody's own contract.
extension LoadWallet {
    /// Room for a call that takes more on a later state.
    private static let spare: Gas = 2

    /// The gas limit for a call, as a development account would make it.
    func gas(for call: LoadOptions.Call) async throws(TestnetError) -> Gas {
        guard let caller = try network.developmentKeys().first?.address else {
            throw .operation("cannot call \(call.contract)", reason: "the network has no development accounts")
        }
        let estimate = try await onChain { () throws(ChainError) in
            guard try await !chain.code(of: call.contract, at: .latest).isEmpty else {
                throw ChainError.failed("cannot call \(call.contract)", reason: "there is no contract at this address")
            }
            return try await chain.estimateGas(of: ContractCall(to: call.contract, data: call.data), from: caller)
        }
        let blockGas: Gas = try await onChain { () throws(ChainError) in try await chain.head().gasLimit }
        return min(estimate * Self.spare, try network.rules().transactionGasLimitMax, blockGas)
    }

    /// How many calls of a contract have failed in blocks after `head`.
    func failures(of call: LoadOptions.Call, since head: Height) async throws(ChainError) -> Int {
        var count = 0
        // One block after the other: the receipts of many are more than one answer has room for.
        var height = head + 1
        let last = try await chain.height()
        while height <= last {
            guard let block = try await chain.request(EthAPI.block(.height(height))),
                let receipts = try await chain.request(EthAPI.blockReceipts(.height(height)))
            else { throw .malformed("block \(height) is missing") }
            count += receipts.count { $0.recipient == call.contract && !$0.receipt.succeeded }
            height = max(height, block.lastHeightOfRun) + 1
        }
        return count
    }
}
