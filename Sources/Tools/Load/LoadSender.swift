internal import ChainAccess
package import ChainClient
internal import Configuration
internal import JSON
package import Primitives
internal import Waiting

/// Transactions of several senders in the order of their nonces, to be sent to one node.
package struct LoadQueue: Sendable {
    /// Indexes into the load's transactions, one list a sender, ascending nonces.
    private let lists: [[Int]]
    private var next: [Int]
    private var turn = 0
    private(set) var remaining: Int

    package init(_ lists: [[Int]]) {
        self.lists = lists
        next = [Int](repeating: 0, count: lists.count)
        remaining = lists.reduce(0) { $0 + $1.count }
    }

    struct Item: Sendable {
        let index: Int
        let list: Int
        let position: Int
    }

    /// Up to `count` transactions, taken from the senders in turn.
    mutating func take(_ count: Int) -> [Item] {
        var items: [Item] = []
        var idle = 0
        while items.count < count, remaining > 0, idle < lists.count {
            let list = turn
            turn = (turn + 1) % lists.count
            guard next[list] < lists[list].count else {
                idle += 1
                continue
            }
            idle = 0
            items.append(Item(index: lists[list][next[list]], list: list, position: next[list]))
            next[list] += 1
            remaining -= 1
        }
        return items
    }

    /// Goes back to a transaction that was not taken, and with it to all later ones of its sender.
    mutating func putBack(_ item: Item) {
        guard item.position < next[item.list] else { return }
        remaining += next[item.list] - item.position
        next[item.list] = item.position
    }

    /// Gives up a sender: what follows a lost nonce can never run.
    mutating func drop(_ list: Int) {
        remaining -= lists[list].count - next[list]
        next[list] = lists[list].count
    }
}

/// Sends one node's share of a load over one connection, one request after another.
package struct LoadSender: Sendable {
    /// The node itself, then those to turn to where it does not answer.
    package let clients: [RPCClient]
    let envelopes: [Bytes]
    let ledger: LoadLedger
    /// For this node; nil sends as fast as blocks take it. Either way few enough of the whole load are outstanding.
    let transfersPerSecond: Double?
    /// Between two requests at a given rate: one for each transaction would cost more than the transaction.
    let interval: Duration
    /// The part of the time between two transactions by which this sender follows the first one.
    var phase: Double = 0

    package init(
        clients: [RPCClient], envelopes: [Bytes], ledger: LoadLedger, transfersPerSecond: Double?,
        interval: Duration = .milliseconds(2)
    ) {
        (self.clients, self.envelopes, self.ledger) = (clients, envelopes, ledger)
        (self.transfersPerSecond, self.interval) = (transfersPerSecond, interval)
    }

    /// After a refusal for want of room, and while enough is outstanding.
    private static let breath = Duration.milliseconds(10)

    package func run(_ queue: LoadQueue, from start: ContinuousClock.Instant, until end: ContinuousClock.Instant) async
    {
        var queue = queue
        let clock = ContinuousClock()
        var taken = 0
        var turn = 0
        // Once more at the end, for what has become due since the last request.
        var isOver = false
        while queue.remaining > 0, !isOver, !Task.isCancelled {
            isOver = clock.now >= end
            let due = dueCount(taken, clock.now - start)
            guard due > 0 else {
                await pause(transfersPerSecond == nil ? Self.breath : interval)
                continue
            }
            let items = queue.take(min(due, LoadOptions.batchMax))
            taken += items.count
            ledger.sent(items.map(\.index), at: clock.now)
            let (returned, isServing) = await send(items, &queue, through: clients[turn])
            if !isServing { turn = (turn + 1) % clients.count }
            taken -= returned
            if returned > 0 || due < LoadOptions.batchMax { await pause(returned > 0 ? Self.breath : interval) }
        }
    }

    func dueCount(_ taken: Int, _ elapsed: Duration) -> Int {
        guard let transfersPerSecond else {
            return LoadOptions.outstandingMax - ledger.outstanding
        }
        // The first is due at once: else the last would be due when the time is over.
        return min(
            Int(elapsed.inSeconds * transfersPerSecond + 1 - phase) - taken,
            LoadOptions.outstandingMax - ledger.outstanding)
    }

    /// Sends once more what a node may have lost, in the order of the nonces, to the first that takes it.
    package func sendAgain(_ indexes: [Int]) async {
        var rest = clients[...]
        for start in stride(from: 0, to: indexes.count, by: LoadOptions.batchMax) {
            let batch = indexes[start..<min(start + LoadOptions.batchMax, indexes.count)]
            let items = batch.map { LoadQueue.Item(index: $0, list: 0, position: 0) }
            // Most of them will be known there already: what is refused does not matter.
            while let client = rest.first, (try? await refusals(items, by: client)) == nil { rest.removeFirst() }
        }
    }

    /// - Returns: How many of `items` have to be sent again, and whether the node is one that takes transactions.
    private func send(
        _ items: [LoadQueue.Item], _ queue: inout LoadQueue, through client: RPCClient
    ) async -> (returned: Int, isServing: Bool) {
        let before = queue.remaining
        var isServing = true
        do throws(RPCClientError) {
            let refusals = try await refusals(items, by: client)
            for (position, refusal) in refusals {
                let meaning = LoadRefusal(NodeRejection.Kind(code: refusal.code, message: refusal.message))
                if meaning == .none { continue }
                ledger.refused(refusal.message)
                if meaning == .forGood { queue.drop(items[position].list) } else { queue.putBack(items[position]) }
                if meaning == .byNode { isServing = false }
            }
        } catch {
            // Nobody knows which of them arrived: those that did will be "already known".
            ledger.failed(error.description)
            for item in items { queue.putBack(item) }
            isServing = false
        }
        return (max(0, queue.remaining - before), isServing)
    }

    /// What the node refused, by position in `items`.
    private func refusals(
        _ items: [LoadQueue.Item], by client: RPCClient
    ) async throws(RPCClientError) -> [(Int, RPCRefusal)] {
        var body = Bytes()
        body.reserveCapacity(items.count * 400)
        for (position, item) in items.enumerated() {
            body.append(UInt8(ascii: position == 0 ? "[" : ","))
            body += #"{"jsonrpc":"2.0","dialect":"geth","method":"eth_sendRawTransaction","id":"#.utf8
            body += String(position).utf8
            body += ",\"params\":[\"".utf8
            body += envelopes[item.index].hex.utf8
            body += "\"]}".utf8
        }
        body.append(UInt8(ascii: "]"))
        let answer = try await client.post(body)
        // An answer without this word refuses nothing; reading thousands of hashes would only cost the nodes' time.
        guard Self.contains(answer, Array("\"error\"".utf8)) else { return [] }
        let document: JSONValue
        do throws(ConfigurationError) {
            document = try JSONValue(parsing: answer, file: client.endpoint.description)
        } catch {
            throw .malformed(client.endpoint, reason: error.description)
        }
        return (document.array ?? [document]).compactMap { item in
            guard let error = item["error"] else { return nil }
            let code: Int64 = if let code = error["code"]?.int64 { code } else { 0 }
            let position = item["id"]?.unsigned.map { Int(clamping: $0) } ?? 0
            guard position < items.count else { return nil }
            return (position, RPCRefusal(code: code, message: error["message"]?.string ?? "no message"))
        }
    }

    private static func contains(_ text: Bytes, _ word: Bytes) -> Bool {
        guard text.count >= word.count else { return false }
        return (0...text.count - word.count).contains { start in
            text[start] == word[0] && text[start..<start + word.count].elementsEqual(word)
        }
    }
}
