internal import Chain
public import ChainClient
internal import Configuration
internal import Crypto
internal import Primitives
internal import SystemContracts

/// The block as of which a party looks at court and market.
struct ChainTip: Equatable {
    let height: Height
    let hash: JSONTree?
    let gasLimit: Gas
    let baseFee: UInt256
}

extension ChainEnd {
    /// So many moves with all their checkpoints still make an answer that nodes give.
    private static let questionsMax = 50

    /// The first of `nodes` that answers.
    ///
    /// - Throws: Also where its chain has no court.
    static func atCourt(_ nodes: [RPCAddress], key: AccountKey?) async throws(TestnetError) -> ChainEnd {
        var failure = TestnetError.operation(silence, reason: "no node URL was given")
        for node in nodes {
            do throws(TestnetError) {
                let end = try await ChainEnd(node, key: key)
                guard try await end.ask(SystemAddress.court, CourtCall.count).isEmpty else { return end }
                throw .operation(
                    "chain \(end.id) has no court",
                    reason:
                        "it was created with \"court\": false, or by an earlier version. New networks have one by "
                        + "default"
                )
            } catch {
                guard error.isSilence else { throw error }
                failure = error
            }
        }
        throw failure
    }

    /// Those who have sealed a wrong block go on and answer, while challengers on honest nodes stand still.
    ///
    /// - Throws: Where one of `nodes` has stopped for a proven fault. Those that do not answer say nothing.
    public static func requireSoundChain(at nodes: [RPCAddress]) async throws(TestnetError) {
        let stops = try await together(nodes) { node throws(TestnetError) -> JSONTree? in
            try? await ChainEnd(node, timeout: .seconds(2)).results([RPCRequest("ranger_status")])[0]["stopped"]
        }
        guard stops.contains(where: { $0?.isNull == false }) else { return }
        throw .operation(
            "the council has sealed an invalid block, so results on this chain cannot be trusted",
            reason: "`firetower status` shows the fault, and `firetower recover` resumes from the last valid block")
    }

    /// The latest block where `height` is nil; nil where there is no such block.
    func tip(at height: Height? = nil) async throws(TestnetError) -> ChainTip? {
        let block = try await results([RPCRequest("eth_getBlockByNumber", .string(height?.quantity ?? "latest"), false)]
        )[0]
        guard let number = block["number"]?.unsigned, let gasLimit = block["gasLimit"]?.unsigned else { return nil }
        return ChainTip(
            height: number, hash: block["hash"], gasLimit: gasLimit, baseFee: block["baseFeePerGas"]?.number ?? 0)
    }

    /// What a view of the court answers that has one result.
    func askCourt<Value: ABICodable>(_ question: Bytes, at height: Height? = nil) async throws(TestnetError) -> Value {
        let answer = try await ask(SystemAddress.court, question, at: height)
        return try understood { try Value(answer: answer) }
    }

    /// Asks the same about each of many moves or tasks.
    func ask<Value>(
        _ contract: Address, about ids: [UInt64], at height: Height, _ question: (UInt64) -> Bytes,
        reading: (UInt64, Bytes) throws -> Value
    ) async throws(TestnetError) -> [Value] {
        var values: [Value] = []
        while values.count < ids.count {
            let some = ids[values.count...].prefix(Self.questionsMax)
            let calls = some.map { id in
                let call: JSONTree = ["to": .string(contract.hex), "data": .string(question(id).hex)]
                return RPCRequest("eth_call", call, .string(height.quantity))
            }
            for (id, answer) in zip(some, try await results(calls)) {
                values.append(try understood { try reading(id, Self.bytes(answer)) })
            }
        }
        return values
    }

    func moves(_ ids: [UInt64], at height: Height) async throws(TestnetError) -> [DocketEntry] {
        try await ask(SystemAddress.court, about: ids, at: height, CourtCall.move) { try DocketEntry($0, answer: $1) }
    }

    /// Oldest first. A topic that is nil may be anything.
    func logs(
        of contract: Address, _ topics: [UInt256?], in heights: ClosedRange<Height>
    ) async throws(TestnetError) -> [JSONTree] {
        var found: [JSONTree] = []
        let filter: [JSONTree] = topics.map { $0.map { JSONTree.string($0.hash.hex) } ?? JSONTree.null }
        try await readLogs(of: contract, filter, in: heights) { logs in
            found += logs
            return true
        }
        return found
    }

    func understood<Value>(_ reading: () throws -> Value) throws(TestnetError) -> Value {
        do { return try reading() } catch {
            throw .operation("cannot decode a response from \(client.endpoint)", reason: error.readableDescription)
        }
    }
}

extension TestnetError {
    /// Whether the node is at fault, and not what it was asked.
    package var isSilence: Bool {
        if case .operation(ChainEnd.silence, _) = self { true } else { false }
    }
}
