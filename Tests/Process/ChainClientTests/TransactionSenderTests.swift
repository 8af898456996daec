import Chain
import Crypto
import Node
import OffChain
import Primitives
import Synchronization
import Testing

@testable import ChainAccess

struct TransactionSenderTests {
    let chain = ScriptedChain()
    let key: AccountKey
    let call = ContractCall(to: .zero, value: 1)
    let highFee: UInt256 = 25_000_000_000

    init() throws { key = try AccountKey(keccak256(Bytes("sender".utf8))) }

    /// The result of the only pending transaction, if the next update finds one.
    func result(_ sender: inout TransactionSender) async throws -> TransactionResult? {
        try await sender.update(on: chain).first?.result
    }

    func includedHash(_ result: TransactionResult?) -> Hash32? {
        if case .included(let receipt) = result { receipt.transaction } else { nil }
    }

    /// A transaction of the same account that the sender knows nothing of.
    func foreign(nonce: UInt64, cap: UInt256 = 200) -> Transaction {
        let fees = FeeOffer(tip: 1, cap: cap)
        return .signed(.init(ContractCall(to: .zero), chainID: 1, nonce: nonce, gasLimit: 21_000, fees: fees), by: key)
    }

    @Test func `transactions get consecutive nonces, and each result is reported once`() async throws {
        var sender = TransactionSender(key: key)
        let ids = [try await sender.submit(call, on: chain), try await sender.submit(call, on: chain)]
        #expect(sender.pending.map(\.nonce) == [0, 1])
        #expect(try await sender.update(on: chain).isEmpty)
        chain.mine()
        let results = try await sender.update(on: chain)
        #expect(results.map(\.id) == ids)
        #expect(results.map { includedHash($0.result) } == chain.state.withLock { $0.included.map(\.hash) })
        #expect(try await sender.update(on: chain).isEmpty)
    }

    @Test(arguments: [0, 100] as [UInt256])
    func `a transaction that the base fee has passed is repriced under the same nonce`(start: UInt256) async throws {
        chain.state.withLock { $0.baseFee = start }
        var sender = TransactionSender(key: key)
        try await sender.submit(call, on: chain)
        chain.state.withLock { $0.baseFee = highFee }
        chain.mine()
        #expect(try await result(&sender) == nil)
        chain.mine()
        let included = chain.state.withLock(\.included)
        #expect(included.count == 1)
        #expect(includedHash(try await result(&sender)) == included.first?.hash)
    }

    @Test(arguments: [(30_000, [26_250, 52_500]), (21_000, [26_250, 26_250])] as [(Gas, [Gas])])
    func `a failed call gets more gas only if it ran out`(needed: Gas, limits: [Gas]) async throws {
        chain.state.withLock { ($0.gasNeeded, $0.reverts) = (needed, true) }
        var sender = TransactionSender(key: key)
        for _ in limits {
            try await sender.submit(call, on: chain)
            chain.mine()
            #expect(try await result(&sender)?.failure != nil)
        }
        #expect(chain.state.withLock { $0.included.map(\.gasLimit) } == limits)
    }

    @Test func `a scheduled call that passes its estimate and keeps reverting is reported`() async throws {
        chain.state.withLock { $0.reverts = true }
        var scheduler = CallScheduler<Int>(key: key, proxy: try DeploymentProxy())
        let due = ScheduledCall(purpose: 7, call: ContractCall(to: .zero))
        var reported: [[Int]] = []
        for _ in 0..<5 {
            try await scheduler.update(on: chain)
            let warnings = try await scheduler.submit([due], asOf: chain.state.withLock(\.head), on: chain)
            reported.append(warnings.map(\.purpose))
            chain.mine()
        }
        #expect(reported == [[], [], [], [], [7]])
    }

    @Test func `an earlier version that is included counts as included, not as replaced`() async throws {
        var sender = TransactionSender(key: key)
        try await sender.submit(call, on: chain)
        let first = try #require(sender.pending.first?.transaction)
        chain.state.withLock { $0.baseFee = highFee }
        #expect(try await result(&sender) == nil)
        chain.state.withLock { ($0.included, $0.pool) = ([first], [:]) }
        #expect(includedHash(try await result(&sender)) == first.hash)
    }

    @Test func `a node that lacks a pending transaction gets the same one again`() async throws {
        var sender = TransactionSender(key: key)
        try await sender.submit(call, on: chain)
        let sent = sender.pending.map(\.transaction)
        chain.state.withLock { $0.pool = [:] }
        try await sender.submit(call, on: chain)
        #expect(sender.pending.map(\.nonce) == [0, 1], "the lost transaction keeps its nonce")
        #expect(try await result(&sender) == nil)
        chain.mine()
        #expect(chain.state.withLock { Array($0.included.prefix(1)) } == sent)
        #expect(try await sender.update(on: chain).count == 2)
    }

    @Test func `a transaction that blocks pass over is offered to other nodes`() async throws {
        var sender = TransactionSender(key: key)
        try await sender.submit(call, on: chain)
        var counts: [Int] = []
        for blocks in [0, TransactionSender.rebroadcastBlocks - 1, 1, 1, TransactionSender.rebroadcastBlocks] {
            chain.state.withLock { $0.head += blocks }
            #expect(try await result(&sender) == nil)
            counts.append(chain.state.withLock(\.rebroadcasts.count))
        }
        #expect(counts == [0, 0, 1, 1, 2])
    }

    @Test func `a submission without a response is followed, and not sent under a second nonce`() async throws {
        chain.state.withLock { $0.failures = [.unavailable(reason: "timeout")] }
        var sender = TransactionSender(key: key)
        try await sender.submit(call, on: chain)
        chain.mine()
        #expect(includedHash(try await result(&sender)) != nil)
        #expect(chain.state.withLock(\.submissions) == 1)
    }

    @Test func `a nonce that another sender has just used is skipped, a limited number of times`() async throws {
        let taken = ScriptedChain.rejection(.replacementUnderpriced)
        var sender = TransactionSender(key: key)
        chain.state.withLock { $0.failures = Array(repeating: taken, count: TransactionSender.nonceAttemptsMax) }
        await #expect(throws: taken) { try await sender.submit(call, on: chain) }
        #expect(sender.pending.isEmpty)
        chain.state.withLock { $0.failures = [taken] }
        try await sender.submit(call, on: chain)
        #expect(sender.pending.count == 1)
    }

    @Test func `a transaction whose nonce another one used is reported as replaced`() async throws {
        var sender = TransactionSender(key: key)
        try await sender.submit(call, on: chain)
        chain.state.withLock { ($0.included, $0.pool) = ([foreign(nonce: 0)], [:]) }
        #expect(try await result(&sender) == .replaced)
    }

    @Test(arguments: [false, true])
    func `after a rollback, only a transaction that the pool has kept stays pending`(isKept: Bool) async throws {
        var sender = TransactionSender(key: key)
        try await sender.submit(call, on: chain)
        chain.state.withLock { ($0.era, $0.pool) = (1, isKept ? $0.pool : [:]) }
        #expect(try await result(&sender) == (isKept ? nil : .rolledBack))
        #expect(sender.era == 1 && chain.state.withLock(\.submissions) == 1)
    }

    @Test func `a node of an earlier era is not believed, until it turns out to be a new network`() async throws {
        chain.state.withLock { $0.era = 2 }
        var sender = TransactionSender(key: key)
        try await sender.submit(call, on: chain)
        chain.state.withLock { ($0.era, $0.pool) = (0, [:]) }
        for _ in 0..<EraTracker.defaultLaggingReadsMax { #expect(try await result(&sender) == nil) }
        #expect(try await result(&sender) == .rolledBack)
    }

    @Test func `a lost transaction is dropped only if the node rejects it for good`() async throws {
        var sender = TransactionSender(key: key)
        try await sender.submit(call, on: chain)
        let full = ScriptedChain.rejection(.underpriced)
        let poor = ScriptedChain.rejection(.insufficientFunds(balance: 0, need: 1))
        chain.state.withLock { ($0.pool, $0.failures) = ([:], [full, poor]) }
        #expect(try await result(&sender) == nil)
        #expect(sender.pending.map(\.waitReason) == [.notAccepted(full)])
        var results: [TransactionResult] = []
        for _ in 0..<TransactionSender.retryPeriod { results += try await sender.update(on: chain).map(\.result) }
        guard case .rejected(let rejection) = poor else { throw poor }
        #expect(results == [.dropped(rejection)])
    }

    @Test(arguments: [false, true])
    func `a stuck foreign transaction is named, and only an owner cancels it`(ownsAccount: Bool) async throws {
        try chain.submit(foreign(nonce: 0))
        chain.state.withLock { $0.baseFee = highFee }
        var sender = TransactionSender(key: key, ownsAccount: ownsAccount)
        try await sender.submit(call, on: chain)
        #expect(try await result(&sender) == nil)
        chain.mine(TransactionSender.blockedBlocksMax)
        #expect(try await result(&sender) == nil)
        #expect(sender.pending.map(\.waitReason) == [.behind(nonce: 0, account: key.address)])
        chain.mine()
        #expect(chain.state.withLock { $0.included.map(\.to) } == (ownsAccount ? [key.address, .zero] : []))
    }

    @Test func `the number of pending transactions is limited`() async throws {
        var sender = TransactionSender(key: key)
        for _ in 0..<TransactionSender.pendingMax { try await sender.submit(call, on: chain) }
        await #expect(throws: ChainError.self) { try await sender.submit(call, on: chain) }
        #expect(chain.state.withLock(\.submissions) == TransactionSender.pendingMax)
    }

    @Test func `an empty account pays nothing on a chain without fees, even if others pay tips`() {
        let level = FeeLevel(baseFee: 0, suggestedPrice: 7)
        #expect(FeePolicy.prompt.offer(at: level, balance: 0) == FeeOffer(tip: 0, cap: 0))
        #expect(FeePolicy.minimal.offer(at: level, balance: 1) == FeeOffer(tip: 0, cap: 0))
        #expect(FeePolicy.prompt.offer(at: level, balance: 1).tip == FeePolicy.tip)
    }
}

extension TransactionSenderTests {
    private func mine(_ blocks: Int, updating sender: inout TransactionSender) async throws {
        for _ in 0..<blocks {
            chain.mine()
            _ = try await sender.update(on: chain)
        }
    }

    @Test func `transactions fit a gas limit that is lowered before or after they are sent`() async throws {
        var sender = TransactionSender(key: key)
        try await sender.submit(call, gasLimit: 9_000_000, on: chain)
        chain.state.withLock { $0.gasLimit = 5_000_000 }
        try await sender.submit(call, gasLimit: 9_000_000, on: chain)
        try await mine(5, updating: &sender)
        #expect(chain.state.withLock { $0.included.map(\.gasLimit) } == [5_000_000, 5_000_000])
    }

    @Test func `a transaction that blocks pass over is an obstacle until it is included`() async throws {
        var sender = TransactionSender(key: key)
        try chain.submit(foreign(nonce: 0, cap: 1))
        try await sender.submit(call, on: chain)
        try await mine(2, updating: &sender)
        #expect(sender.obstacle == nil)
        try await mine(12, updating: &sender)
        #expect(sender.obstacle != nil)
        chain.state.withLock { $0.baseFee = 1 }
        try await mine(1, updating: &sender)
        #expect(sender.obstacle == nil)
    }
}
