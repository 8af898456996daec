import Chain
import ChainAccess
import Configuration
import Node
import Primitives
import Testing

@testable import ChainClient
@testable import Launcher
@testable import Load

struct `Load` {
    @Test
    func `percentiles are of the nearest rank`() {
        let hundred = Percentiles((1...100).reversed().map { .milliseconds($0) })
        #expect(hundred.value(at: 50) == .milliseconds(50))
        #expect(hundred.value(at: 99) == .milliseconds(99))
        #expect(hundred.value(at: 99.1) == .milliseconds(100))
        #expect(hundred.value(at: 100) == .milliseconds(100))
        #expect(hundred.value(at: 0.001) == .milliseconds(1))
        #expect(Percentiles([.seconds(7)]).value(at: 50) == .seconds(7))
        #expect(Percentiles([]).value(at: 50) == nil)
        #expect(Percentiles([]).summary == "p50 -, p99 -")
    }

    @Test
    func `a queue takes from its senders in turn and keeps each one's order`() {
        var queue = LoadQueue([[0, 1, 2], [10], [20, 21]])
        #expect(queue.take(4).map(\.index) == [0, 10, 20, 1])
        #expect(queue.take(10).map(\.index) == [21, 2])
        #expect(queue.remaining == 0)
        #expect(queue.take(1).isEmpty)
    }

    @Test
    func `a refused transaction goes back with all that follow it`() {
        var queue = LoadQueue([[0, 1, 2, 3], [10, 11]])
        let items = queue.take(5)
        #expect(items.map(\.index) == [0, 10, 1, 11, 2])
        queue.putBack(items[2])
        queue.putBack(items[4])
        #expect(queue.remaining == 3)
        #expect(queue.take(10).map(\.index) == [1, 2, 3])
    }

    @Test
    func `a sender that lost a nonce is given up`() {
        var queue = LoadQueue([[0, 1, 2], [10, 11]])
        _ = queue.take(2)
        queue.drop(0)
        #expect(queue.take(10).map(\.index) == [11])
    }

    @Test(arguments: [
        (PoolRefusal.alreadyKnown, LoadRefusal.none), (.nonceTooLow(expected: 2, found: 1), .none),
        (.underpriced, .forNow), (.futureReplacesPending, .forNow), (.senderFull(limit: 16), .forNow),
        (.syncing, .byNode), (.stopped("block 7 is wrong"), .byNode),
        (.tipTooLow(least: 2, found: 1), .forGood), (.insufficientFunds(balance: 1, need: 2), .forGood),
        (.exceedsBlockGasLimit(limit: 1), .forGood), (.tooLarge(limit: 1, found: 2), .forGood),
    ])
    func `only a transaction that is itself at fault ends its sender`(refusal: PoolRefusal, meaning: LoadRefusal) {
        #expect(LoadRefusal(.init(code: -32000, message: refusal.description)) == meaning)
    }

    @Test(arguments: [nil, 2000] as [Double?])
    func `no rate drowns a network that cannot keep up`(rate: Double?) {
        let count = LoadOptions.outstandingMax
        let ledger = LoadLedger((0..<count).map { Hash32(0, 0, 0, UInt64($0)) })
        let sender = LoadSender(clients: [], envelopes: [], ledger: ledger, transfersPerSecond: rate)
        #expect(sender.dueCount(0, .zero) > 0 && sender.dueCount(0, .seconds(3600)) > 0)
        ledger.sent(Array(0..<count), at: .now)
        #expect(sender.dueCount(count, .seconds(3600)) <= 0)
    }

    @Test
    func `a ledger counts a transaction once, from its first send to its first sight at the right node`() {
        let hashes = (0..<3).map { Hash32(0, 0, 0, $0) }
        let ledger = LoadLedger(hashes)
        let start = ContinuousClock.now
        ledger.sent([0, 1], at: start)
        ledger.sent([1], at: start + .seconds(5))
        #expect(ledger.outstanding == 2)
        ledger.included(hashes, at: start + .seconds(1), counts: { $0 == 0 })
        ledger.included(hashes, at: start + .seconds(2), counts: { $0 < 2 })
        ledger.refused("txpool is full")
        let report = ledger.report(from: start)
        #expect(report.sent == 2 && report.included == 2)
        #expect(report.latencies.value(at: 50) == .seconds(1))
        #expect(report.latencies.value(at: 99) == .seconds(2))
        #expect(report.transfersPerSecond == 1)
        #expect(report.refusals == ["txpool is full": 1])
    }

    @Test
    func `what is in a block is not missing because the node that should have shown it is down`() {
        let hashes = (0..<2).map { Hash32(0, 0, 0, $0) }
        let ledger = LoadLedger(hashes)
        let start = ContinuousClock.now
        ledger.sent([0, 1], at: start)
        // The observer that is responsible for the second one never speaks.
        ledger.included(hashes, at: start + .seconds(1), counts: { $0 == 0 })
        #expect(ledger.outstanding == 0 && ledger.unconfirmed == 1)
        let report = ledger.report(from: start)
        #expect(report.included == 2 && report.latencies.value(at: 99) == .seconds(1))
    }

    @Test
    func `only where a node has failed is anything sent twice`() {
        let ledger = LoadLedger((0..<3).map { Hash32(0, 0, 0, $0) })
        ledger.sent([0, 1], at: .now)
        #expect(ledger.perhapsLost.isEmpty)
        ledger.failed("cannot reach 127.0.0.1:1")
        ledger.included([Hash32(0, 0, 0, 0)], at: .now, counts: { _ in true })
        #expect(ledger.perhapsLost == [1])
    }

    /// Transfers a second that are asked for, those that come through, and what is said of it.
    @Test(
        arguments: [
            (2000, 1990, nil), (2000, 1786, "a sustained rate of 1,428 transfers/s"),
            (2000, 300, "did not keep up"),
            (500, 499, nil), (500, 300, "did not keep up"),
        ] as [(Int, Int, String?)])
    func `a load that reaches less than it was asked for says why, and what to do`(
        asked: Int, reached: Int, words: String?
    ) throws {
        let seconds = 10
        let hashes = (0..<reached * seconds).map { Hash32(0, 0, 0, UInt64($0)) }
        let ledger = LoadLedger(hashes)
        let start = ContinuousClock.now
        ledger.sent(Array(hashes.indices), at: start)
        // The last block is never there at the moment when the last transfer leaves.
        ledger.included(hashes, at: start + .seconds(seconds) + .milliseconds(900), counts: { _ in true })
        let goal = LoadGoal(
            count: asked * seconds, duration: .seconds(seconds), blockTime: .seconds(1), perBlock: 1428)
        var report = ledger.report(from: start)
        report.shortfall = goal.shortfall(of: report) { "`firetower \($0)`" }
        let said = report.lines.first { $0.hasPrefix("slower") }
        guard let words else { return #expect(said == nil) }
        let line = try #require(said)
        #expect(
            line.contains("than the requested \(asked.grouped) transfers/s") && line.contains(words)
                && line.contains("`firetower "))
    }

    @Test(arguments: [true, false])
    func `a load whose chain goes back says so, and does not blame the machine`(goesBack: Bool) {
        let ledger = LoadLedger([])
        ledger.saw(Hash32(0, 0, 0, 1), at: 5)
        ledger.saw(Hash32(0, 0, 0, 2), at: 6)
        ledger.saw(Hash32(0, 0, 0, goesBack ? 3 : 1), at: 5)
        let report = ledger.report(from: .now)
        let goal = LoadGoal(count: 100, duration: .seconds(1), blockTime: .seconds(1), perBlock: 1428)
        #expect(report.lines.contains { $0.hasPrefix("rollback") } == goesBack)
        #expect((goal.shortfall(of: report) { $0 } == nil) == goesBack)
    }

    @Test(arguments: [("+2", HeightWish.ahead(2)), ("120", .absolute(120))])
    func `a height is a number or a distance`(text: String, wish: HeightWish) {
        #expect(HeightWish(text: text) == wish)
        #expect(wish.height(from: 100) == (text == "+2" ? 102 : 120))
    }

    @Test(arguments: ["", "+", "0", "+0", "-1", "two", "+99999999999"])
    func `what is no height is refused`(text: String) {
        #expect(HeightWish(text: text) == nil)
    }

    @Test(arguments: [(1.005, 1, "1.0"), (0.25, 1, "0.3"), (12.0, 2, "12.00"), (-3.14159, 3, "-3.142"), (7.6, 0, "8")])
    func `decimals are rounded`(value: Double, digits: Int, text: String) {
        #expect(Duration.decimal(value, digits: digits) == text)
    }

    @Test(arguments: [
        ("0", "0 KLAY"), ("10000000000000000000000", "10000 KLAY"), ("9600000000000000000", "9.6 KLAY"),
        ("1", "0.000000000000000001 KLAY"),
    ])
    func `peb are shown as KLAY, which is read as peb`(peb: String, klay: String) throws {
        #expect(try UInt256(decimal: peb).inKLAY == klay)
        #expect(try UInt256(inKLAY: klay) == UInt256(decimal: peb))
    }

    @Test(arguments: [
        "", "5", "KLAY", " KLAY", "5 klay", "5  KLAY", "5. KLAY", ".5 KLAY", "-5 KLAY", "1.2.3 KLAY", "5 KLAY ",
        "0.0000000000000000001 KLAY", "1000000000000000000000000000000000000000000000000000000000000 KLAY",
    ])
    func `what is no amount of KLAY is refused`(text: String) {
        #expect(UInt256(inKLAY: text) == nil)
    }
}
