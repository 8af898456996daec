import Chain
import ChainAccess
import ChainClient
import EVM
import EthRPC
import NodeAPI
import Primitives
import RPCServer
import StateFiles

/// Refuses a load that would lose or duplicate money that the chain keeps in `Custody`.
struct LoadGuard {
    private let context: DevelopmentChain
    /// The last block that the dump has seen.
    private let dumpHeight: Height
    /// The contracts whose code, storage or balance the load would change.
    private var overwritten: Set<Address> = []
    /// The other accounts that would get back the balance that they had at the dump's height.
    private var rewound: Set<Address> = []
    /// The accounts that would get a balance from another chain, or one whose history is pruned. It reflects no transfer.
    private var foreign: Set<Address> = []
    /// The contracts that the load need not set. One that changes after this check then keeps that change.
    private(set) var unchanged: Set<Address> = []

    init(_ dump: AnvilDump, on context: DevelopmentChain) throws(RPCError) {
        let head: Height = context.chain.headHeight
        (self.context, dumpHeight) = (context, min(dump.height ?? head, head))
        for loaded in dump.accounts {
            guard let now = try context.account(loaded.address, at: head) else { continue }
            let code: Bytes = try context.code(of: now)
            guard code.isEmpty else {
                var isSame: Bool = (loaded.balance, loaded.code) == (now.balance, code) && loaded.nonce <= now.nonce
                if isSame { isSame = try hasStorage(of: loaded, at: head) }
                if isSame { unchanged.insert(loaded.address) } else { overwritten.insert(loaded.address) }
                continue
            }
            guard loaded.balance != now.balance else { continue }
            let earlier: Account? =
                dumpHeight >= context.firstHeight ? try context.account(loaded.address, at: dumpHeight) : nil
            if earlier?.balance == loaded.balance {
                rewound.insert(loaded.address)
            } else {
                foreign.insert(loaded.address)
            }
        }
    }

    private func hasStorage(of loaded: GenesisAccount, at height: Height) throws(RPCError) -> Bool {
        for entry in loaded.storage where try context.word(entry.slot, of: loaded.address, at: height) != entry.value {
            return false
        }
        return true
    }

    func check(_ custodies: [Custody], on chain: ChainClient) async throws {
        for custody in custodies {
            guard let account = try await conflict(with: custody, on: chain) else { continue }
            let change: String =
                overwritten.contains(account)
                ? "overwrite the contract \(account)"
                : foreign.contains(account)
                    ? "overwrite the balance of \(account)"
                    : "take \(account) back to its balance at block \(dumpHeight)"
            throw RPCError.server(
                "nothing was loaded: the dump would \(change), and so lose or duplicate money of \(custody.holders). "
                    + "To return to an earlier state, use evm_revert or `firetower snapshot restore`, which include them"
            )
        }
    }

    /// An account of the custody that the load would change.
    private func conflict(with custody: Custody, on chain: ChainClient) async throws(ChainError) -> Address? {
        if let contract = custody.contracts.first(where: overwritten.contains) { return contract }
        // A contract backs all that it has ever received. For a rewound account, only the transfers since the dump count.
        let first: Height = (overwritten.isEmpty && foreign.isEmpty ? dumpHeight : context.firstHeight) + 1
        guard ![overwritten, foreign, rewound].allSatisfy(\.isEmpty), first <= context.chain.headHeight else {
            return nil
        }
        var found: Address?
        try await chain.readLogs(
            matching: LogQuery(contract: nil, topics: []), in: first...context.chain.headHeight, backwards: true
        ) { logs in
            let moving: [ChainLog] = logs.filter { log in custody.transfers.contains { $0.matches(log.log) } }
            let transactions: Set<Hash32> = Set(moving.map(\.transaction))
            found =
                logs.first { transactions.contains($0.transaction) && overwritten.contains($0.address) }?.address
                ?? moving.lazy.compactMap(changedParty).first
            return found == nil
        }
        return found
    }

    private func changedParty(of log: ChainLog) -> Address? {
        log.topics.dropFirst().map(Address.init(lastBytesOf:)).first {
            overwritten.contains($0) || foreign.contains($0) || (log.height > dumpHeight && rewound.contains($0))
        }
    }
}
