import Chain
import Crypto
import EVM
import EthereumChain
import JSON
import Primitives
import RPCServer
import Testing

@testable import EthRPC

/// What log filters and log subscriptions deliver after a rollback.
@Suite(.timeLimit(.minutes(5))) struct RemovedLogTests {
    /// Seals a block with one log for each mark, which is the first byte of its data. Mark 0 is another contract's.
    private func seal(_ marks: [UInt8], padding: Int = 0, on world: TestServer) throws {
        let logs = marks.map { mark in
            Log(
                address: mark == 0 ? World.reader : World.contract, topics: [],
                data: [mark] + Bytes(repeating: 0, count: padding))
        }
        let transfer = World.transfer(from: try World.account(0), nonce: world.chain.headHeight)
        world.events.publish(.head(try world.chain.append([transfer], logs: [0: logs]).number))
    }

    private func rollBack(to height: Height, on world: TestServer) {
        world.chain.rollBack(to: height)
        world.events.publish(.head(height))
    }

    private func newFilter(_ world: TestServer) async throws -> String {
        try #require(try await world.result("eth_newFilter", #"[{"address":"\#(World.contract)"}]"#).string)
    }

    private func poll(_ id: String, _ world: TestServer) async throws -> [JSONValue] {
        try #require(try await world.result("eth_getFilterChanges", "[\"\(id)\"]").array)
    }

    /// The mark of a log, negative if it is removed.
    private func mark(_ log: JSONValue) throws -> Int {
        let mark = Int(try Bytes(hex: try #require(log["data"]?.string))[0])
        return try #require(log["removed"]?.bool as Bool?) ? -mark : mark
    }

    private func marks(_ id: String, _ world: TestServer) async throws -> [Int] {
        try await poll(id, world).map(mark)
    }

    @Test func `a filter repeats the discarded logs as removed, once and before the new logs`() async throws {
        try await TestServer.run { world in
            let id = try await newFilter(world)
            for marks: [UInt8] in [[1], [0, 2, 3], [4]] { try seal(marks, on: world) }
            let first = try await poll(id, world)
            // The filter has not delivered this log, so it does not remove it.
            try seal([5], on: world)
            rollBack(to: 1, on: world)
            try seal([6], on: world)
            let second = try await poll(id, world)
            try #require(try second.map(mark) == [-2, -3, -4, 6])
            for (old, removed) in zip(first.dropFirst(), second) {
                for name in old.names where name != "removed" { #expect(removed[name] == old[name]) }
            }
            #expect(try await marks(id, world).isEmpty)
        }
    }

    @Test func `several rollbacks between two polls remove each delivered log once`() async throws {
        try await TestServer.run { world in
            let id = try await newFilter(world)
            for mark: UInt8 in 1...3 { try seal([mark], on: world) }
            #expect(try await marks(id, world) == [1, 2, 3])
            for height: Height in [2, 1, 2] {
                rollBack(to: height, on: world)
                for _ in 0..<2 { try seal([9], on: world) }
            }
            rollBack(to: 2, on: world)
            // This call applies the rollbacks to the filter too, and must not consume the removed logs.
            _ = try await world.result("eth_getFilterLogs", "[\"\(id)\"]")
            #expect(try await marks(id, world) == [-2, -3, 9])
            // No new block is needed.
            rollBack(to: 0, on: world)
            #expect(try await marks(id, world) == [-1, -9])
            #expect(try await marks(id, world).isEmpty)
        }
    }

    @Test func `only the delivered part of a block is removed`() async throws {
        try await TestServer.run { configuration in
            configuration.limits.logsMax = 2
        } _: { world in
            let id = try await newFilter(world)
            try seal([1, 2, 3], on: world)
            #expect(try await marks(id, world) == [1, 2])
            rollBack(to: 0, on: world)
            try seal([4], on: world)
            #expect(try await marks(id, world) == [-1, -2])
            #expect(try await marks(id, world) == [4])
        }
    }

    @Test func `a subscription gets the removed logs without waiting for a block`() async throws {
        try await TestServer.run { world in
            try seal([1], on: world)
            let client = try await WebSocketClient(world)
            let id = try await client.subscribe(#"["logs",{"address":"\#(World.contract)","fromBlock":"0x2"}]"#)
            func expect(_ marks: [Int]) async throws {
                for expected in marks { #expect(try await mark(client.news(of: id)) == expected) }
            }
            for marks: [UInt8] in [[2], [3, 0, 4]] { try seal(marks, on: world) }
            try await expect([2, 3, 4])
            rollBack(to: 2, on: world)
            try await expect([-3, -4])
            try seal([5], on: world)
            try await expect([5])
            // The event of a discarded block may be read after the rollback.
            world.chain.rollBack(to: 0)
            world.events.publish(.head(3))
            try await expect([-2, -5])
            for mark: UInt8 in [6, 7] { try seal([mark], on: world) }
            try await expect([7])
            try await client.close()
        }
    }

    // MARK: Limits and races

    /// A log that counts as `bytes` towards the limits.
    private func log(at height: Height, bytes: Int = 1_024) throws -> PlacedLog {
        let header = Header(number: height)
        return PlacedLog(
            log: Log(address: World.contract, topics: [], data: Bytes(repeating: 0, count: (bytes - 1_024) / 2)),
            transaction: .zero, inclusion: Inclusion(EthereumHeader(header), hash: .zero, blobBaseFee: 0),
            transactionIndex: 0, logIndex: 0)
    }

    @Test func `the oldest logs are forgotten at the limits, and a quiet client loses none to busy ones`() throws {
        var delivered = DeliveredLogs()
        delivered.append(try log(at: 1), to: 0)
        let logs = try (1...5).map { try log(at: $0, bytes: DeliveredLogs.bytesPerClientMax / 4) }
        for log in logs { delivered.append(log, to: 1) }
        #expect(delivered.logs(of: 1, from: LogPlace(height: 1)) == nil)
        #expect(delivered.logs(of: 1, from: LogPlace(height: 2))?.map(\.place.height) == [2, 3, 4, 5])
        for client in 2...20 as ClosedRange<UInt64> {
            for log in logs { delivered.append(log, to: UInt256(client)) }
            #expect(delivered.bytes <= DeliveredLogs.bytesMax)
        }
        #expect(delivered.logs(of: 0, from: LogPlace(height: 0))?.count == 1)
        delivered.keep(only: [0])
        #expect(delivered.bytes == 1_024)
    }

    private func bookWithFilter() throws -> FilterBook {
        var book = FilterBook(limits: RPCLimits())
        let filter = try LogFilter(.object(JSONObject()))
        try book.insert(.logs(filter, next: LogPlace(height: 1)), as: 1, of: nil, at: .now)
        return book
    }

    @Test func `a filter ends if a rollback discards logs that are forgotten`() throws {
        var (book, rollbacks) = (try bookWithFilter(), RollbackHistory())
        let logs = try (1...2).map { try log(at: $0, bytes: DeliveredLogs.bytesPerClientMax) }
        let isFinished = book.finish(try book.beginPoll(1), delivering: logs, next: LogPlace(height: 3), rollbacks)
        #expect(isFinished)
        rollbacks.add(to: 0)
        _ = try book.ask(1, at: .now, rollbacks)
        #expect(throws: RPCError.filterNotFound) { try book.beginPoll(1) }
        #expect(book.count == 0 && book.delivered.bytes == 0)
    }

    @Test func `a subscription ends if a rollback discards logs that are forgotten`() async throws {
        try await TestServer.run { world in
            let client = try await WebSocketClient(world)
            _ = try await client.subscribe(#"["logs"]"#)
            let count = 16
            for _ in 0..<count {
                try seal([1], padding: DeliveredLogs.bytesPerClientMax / count / 2, on: world)
                #expect(try await client.frame().opcode == 1)
            }
            rollBack(to: 0, on: world)
            #expect(try await client.frame().code == 1_011)
            try await client.close()
        }
    }

    @Test func `a poll that a rollback or another poll overtakes delivers nothing`() throws {
        var (book, rollbacks) = (try bookWithFilter(), RollbackHistory())
        let (logs, next) = ([try log(at: 1)], LogPlace(height: 2))
        let (first, second) = (try book.beginPoll(1), try book.beginPoll(1))
        var finished = [first, second].map { book.finish($0, delivering: logs, next: next, rollbacks) }
        let third = try book.beginPoll(1)
        rollbacks.begin()
        finished.append(book.finish(third, delivering: [], next: next, rollbacks))
        rollbacks.add(to: 0)
        finished.append(book.finish(third, delivering: [], next: next, rollbacks))
        #expect(finished == [true, false, false, false])
        _ = try book.ask(1, at: .now, rollbacks)
        #expect(try book.beginPoll(1).removed.count == 1)
    }
}
