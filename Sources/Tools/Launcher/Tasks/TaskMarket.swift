internal import Chain
public import ChainClient
internal import Configuration
public import Crypto
public import Primitives
internal import SystemContracts
internal import Wasm

/// The market of one chain, as one node tells it (tasks.md).
public struct TaskMarket: Sendable {
    let end: ChainEnd
    /// It follows from the contract's code (EIP-1014): it is the same on all chains, and nothing else can come to be there.
    public let address: Address
    private let code: Bytes

    static let postedTopic = UInt256(keccak256(Bytes("Posted(uint64,address,bytes32,bytes)".utf8)))
    private static let solvedTopic = UInt256(keccak256(Bytes("Solved(uint64,address,uint64)".utf8)))

    /// - Parameter key: Pays; nil for who only asks.
    /// - Throws: Where none of the nodes answers, or their chain has no court.
    public init(_ nodes: [RPCAddress], key: AccountKey? = nil) async throws(TestnetError) {
        try self.init(at: try await ChainEnd.atCourt(nodes, key: key))
    }

    init(at end: ChainEnd) throws(TestnetError) {
        let code = try configured { () throws(ConfigurationError) in try ShippedFile.compiled("TaskMarket", "bytecode")
        }
        (self.end, self.code, address) = (end, code, try DeploymentProxy().address(of: code))
    }

    /// Deploys the contract unless it is there.
    public func open() async throws(TestnetError) {
        try await DeploymentProxy().deploy(code, on: end)
    }

    /// A market that is not deployed has no tasks.
    func count(at height: Height) async throws(TestnetError) -> UInt64 {
        let answer = try await end.ask(address, encodedCall("count()", []), at: height)
        return answer.isEmpty ? 0 : try end.understood { try UInt64(answer: answer) }
    }

    func tasks(_ ids: [UInt64], at height: Height) async throws(TestnetError) -> [MarketTask] {
        try await end.ask(
            address, about: ids, at: height, { encodedCall("task(uint64)", [$0.abiValue]) }, reading: MarketTask.init)
    }

    /// With its result.
    func task(_ id: UInt64) async throws(TestnetError) -> MarketTask {
        let height = try await end.head()
        let count = try await count(at: height)
        guard id > 0, id <= count else {
            throw .operation("there is no task \(id)", reason: "the market has \(count.counted("task"))")
        }
        return try await withResult(tasks([id], at: height)[0])
    }

    /// With their results, oldest first.
    public func latest(_ wanted: UInt64) async throws(TestnetError) -> [MarketTask] {
        let height = try await end.head()
        let count = try await count(at: height)
        var found: [MarketTask] = []
        for task in try await tasks((count - min(count, wanted)..<count).map { $0 + 1 }, at: height) {
            found.append(try await withResult(task))
        }
        return found
    }

    private func withResult(_ task: MarketTask) async throws(TestnetError) -> MarketTask {
        guard task.state == .finished else { return task }
        let answer = try await end.ask(address, encodedCall("result(uint64)", [task.id.abiValue]))
        var task = task
        task.result = try end.understood {
            var values = DecodedValues(try ABIValue.decode(answer[...], as: [.uint8, .bytes]))
            return try RunEnding(status: values.next(), output: values.next())
        }
        return task
    }

    /// The contract keeps only its hash: the bytes are in a log.
    func input(of task: MarketTask) async throws(TestnetError) -> Bytes {
        let logs = try await end.logs(
            of: address, [Self.postedTopic, UInt256(task.id)], in: task.postedAt...task.postedAt)
        return try end.understood { try Bytes(answer: ChainEnd.bytes(logs.first?["data"] ?? .null)) }
    }

    func hasClaimed(_ solver: Address, _ task: MarketTask, through height: Height) async throws(TestnetError) -> Bool {
        guard task.claim != 0, task.postedAt <= height else { return false }
        let topics: [UInt256?] = [Self.solvedTopic, UInt256(task.id), UInt256(solver)]
        return try await !end.logs(of: address, topics, in: task.postedAt...height).isEmpty
    }
}
