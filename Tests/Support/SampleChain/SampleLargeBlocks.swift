public import Chain
import Crypto
import EVM
import Primitives
import Validation

/// Contents that put the proof against a whole block beyond one transaction.
public enum LargeLoad: CaseIterable, Sendable {
    /// One transaction that uses 2^24 gas.
    case oneCostlyTransaction
    /// Transfers to new accounts, up to the block's gas limit.
    case transfers
    /// Two megabytes of call data.
    case twoMegabytes
}

extension SampleChain {
    /// Transactions of account 2. The chain must have `SampleContract.burner`.
    public func candidates(_ load: LargeLoad) throws -> [SentTransaction] {
        var content = try content(from: 2, to: SampleContract.burner.address)
        let count: Int
        switch load {
        case .oneCostlyTransaction: (count, content.gasLimit) = (1, 1 << 24)
        case .transfers: count = Int(head.header.gasLimit / content.gasLimit)
        case .twoMegabytes:
            (count, content.gasLimit, content.data) = (24, 1_000_000, Bytes(repeating: 0, count: 87_400))
        }
        return (0..<count).map { _ in
            defer { content.nonce += 1 }
            if load != .oneCostlyTransaction { content.to = Address(lastBytesOf: keccak256(content.nonce.rlp)) }
            return candidate(content, from: 2)
        }
    }

    /// Contracts of the largest size that stop at once. No two have the same code.
    public static func largeContracts(count: Int) -> [GenesisAccount] {
        (0..<count).map { number in
            let address = Address(lastBytesOf: keccak256(Bytes("contract \(number)".utf8)))
            let code = [0x00] + UInt256(UInt64(number)).hash.bytes
            let padding = Bytes(repeating: 0xfe, count: ChainRules.codeBytesLimit - code.count)
            return GenesisAccount(address: address, nonce: 1, code: code + padding)
        }
    }

    /// One call of each contract, by account 2.
    public func calls(of contracts: [GenesisAccount]) throws -> [SentTransaction] {
        let first = try ledger.account(accountKeys[2].address)?.nonce ?? 0
        return try contracts.enumerated().map { number, contract in
            try call(contract.address, from: 2, nonce: first + UInt64(number), gasLimit: 22_000)
        }
    }
}
