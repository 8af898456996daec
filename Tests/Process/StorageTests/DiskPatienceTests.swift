import Chain
import Journals
import Primitives
import Synchronization
import Testing

@testable import Storage

/// What the disk refuses for now is tried again, and nothing is lost or done twice.
@Suite
struct `Patience with a disk` {
    /// Collects what is reported, and clears the way at the first refusal.
    final class Helper<Failure: DiskFailure>: Sendable {
        let refusals = Mutex<[Failure?]>([])
        private let help: @Sendable () -> Void

        init(_ help: @escaping @Sendable () -> Void) {
            self.help = help
        }

        var patience: DiskPatience<Failure> {
            DiskPatience { refusal in
                self.refusals.withLock { $0.append(refusal) }
                if refusal != nil { self.help() }
            }
        }
    }

    @Test func `ends at once where trying again cannot help`() {
        let patience = DiskPatience<StorageError>()
        var count = 0
        #expect(throws: StorageError.notAChain(path: "a", reason: "b")) {
            try patience.insist { () throws(StorageError) in
                count += 1
                throw .notAChain(path: "a", reason: "b")
            }
        }
        #expect(count == 1 && patience.refusal == nil)
    }

    @Test func `ends where the process ends, and then refuses what is still to come`() {
        let patience = DiskPatience<StorageError>()
        var count = 0
        for _ in 0..<3 {
            #expect(throws: StorageError.diskFull(path: "a")) {
                try patience.insist { () throws(StorageError) in
                    count += 1
                    if count == 3 { patience.end() }
                    throw .diskFull(path: "a")
                }
            }
        }
        #expect(count == 3)
    }

    @Test func `keeps a block until a full disk has room for it`() throws {
        var chain = try TestChain(seed: 9)
        let scratch = try Scratch()
        nonisolated(unsafe) var database: Database?
        let helper = Helper<StorageError> { unsafe try? database?.execute("PRAGMA max_page_count = 1000000") }
        let store = try ChainStore.open(
            path: scratch["chain.sqlite"], genesis: chain.genesis, patience: helper.patience)
        unsafe database = store.database
        let pages = try #require(try store.database.text("PRAGMA page_count"))
        try store.database.execute("PRAGMA max_page_count = \(pages)")
        try store.append(chain.grow(transfers: 300))
        #expect(store.head.hash == chain.head.hash)
        #expect(helper.refusals.withLock { $0 } == [.diskFull(path: store.path), nil])
        try store.append(chain.grow(transfers: 1))
        #expect(store.ledger.stateRoot == chain.head.header.stateRoot)
    }

    /// SQLite ends a transaction by itself after some errors, such as a failed read.
    @Test func `outlives a transaction that SQLite has ended`() throws {
        var chain = try TestChain(seed: 10)
        let scratch = try Scratch()
        let store = try ChainStore.open(path: scratch["chain.sqlite"], genesis: chain.genesis)
        #expect(throws: StorageError.busy(path: "a")) {
            try store.database.transaction { () throws(StorageError) in
                try store.database.execute("ROLLBACK")
                throw .busy(path: "a")
            }
        }
        _ = try store.ledger.account(TestChain.contract)
        try store.database.execute("ROLLBACK")
        _ = try store.ledger.account(.zero)
        try store.append(chain.grow(transfers: 1))
        #expect(store.head.height == 1)
    }

    @Test func `names another program that holds the file`() throws {
        let chain = try TestChain(seed: 11)
        let scratch = try Scratch()
        let path = scratch["chain.sqlite"]
        nonisolated(unsafe) var other: Database?
        let helper = Helper<StorageError> { unsafe try? other?.execute("ROLLBACK") }
        let store = try ChainStore.open(path: path, genesis: chain.genesis, patience: helper.patience)
        unsafe other = try Database(path: path, mode: .owner)
        unsafe try other?.execute("BEGIN IMMEDIATE")
        try store.rememberVoteLog()
        #expect(store.hasVoteLog)
        #expect(helper.refusals.withLock { $0 } == [.busy(path: path), nil])
    }

    // MARK: Votes

    private func votes(_ scratch: Scratch, _ patience: DiskPatience<VoteLogError>? = nil) throws -> VoteLog.Opening {
        try VoteLog.open(
            path: scratch["votes.log"], genesis: .zero, validator: .zero, expectedAtHead: nil, patience: patience)
    }

    /// After a failed sync the system forgets what it has not written: another sync of that file means nothing.
    @Test func `after a failed sync goes on in another file, with every vote that was durable`() throws {
        let scratch = try Scratch()
        let records = (Height(1)...4).map { VoteLog.Record(height: $0, payload: [UInt8($0)]) }
        do {
            let log = try votes(scratch).log
            try log.append(Array(records[..<3]))
            let syncs = log.syncCount
            // What of the failed record has reached the file is not to be read again.
            try scratch.write(scratch.read("votes.log") + [1, 2, 3], to: "votes.log")
            _ = log.doubted(FileError(operation: "fdatasync", path: "votes.log", errno: 5))
            try log.append([records[3]])
            #expect(log.syncCount == syncs + 3)
        }
        let opening = try votes(scratch)
        #expect(opening.records == records && opening.bytesCut == 0)
    }

    @Test func `writes no vote before there is a file to trust`() throws {
        let scratch = try Scratch()
        let helper = Helper<VoteLogError> { try? scratch.remove("votes.log.new") }
        let first = VoteLog.Record(height: 1, payload: [1])
        let second = VoteLog.Record(height: 1, payload: [2])
        do {
            let log = try votes(scratch, helper.patience).log
            try log.append([first])
            _ = log.doubted(FileError(operation: "fdatasync", path: "votes.log", errno: 5))
            try scratch.makeFolder("votes.log.new")
            try log.append([second])
        }
        #expect(helper.refusals.withLock { $0.count } == 2)
        #expect(try votes(scratch).records == [first, second])
    }

    @Test func `never takes a vote log for whole that has lost a vote`() throws {
        let scratch = try Scratch()
        let log = try votes(scratch).log
        try log.append([VoteLog.Record(height: 1, payload: [1]), VoteLog.Record(height: 2, payload: [2])])
        try scratch.write(Bytes(scratch.read("votes.log").dropLast(21)), to: "votes.log")
        _ = log.doubted(FileError(operation: "fdatasync", path: "votes.log", errno: 5))
        #expect(throws: VoteLogError.self) { try log.append([VoteLog.Record(height: 3, payload: [3])]) }
    }
}
