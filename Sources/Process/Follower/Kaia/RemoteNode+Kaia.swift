import JSON
package import Primitives

// Kaia's `eth_` methods omit the seals and show its transaction types as legacy ones.
extension RemoteNode {
    /// The same node, asked through `klay_`, or through `kaia_` if it serves only that.
    package func speakingKaia() async -> RemoteNode {
        var node: RemoteNode = self
        node.namespace = "klay"
        if case .failure = await ask([RemoteCall("klay_blockNumber")])[0],
            case .success = await ask([RemoteCall("kaia_blockNumber")])[0]
        {
            node.namespace = "kaia"
        }
        return node
    }

    /// Early versions have no `eth_chainId`.
    package func kaiaChainID() async -> UInt64? {
        // Seals do not include the chain id, so a node that does not answer can be audited all the same.
        (try? await ask(RemoteCall("\(namespace)_chainID")))?.string.flatMap(UInt64.init(hexText:))
    }

    /// The highest block of the first of the nodes that responds. A node is waited for only if none does so at once.
    package static func kaiaHead(of nodes: [RemoteNode], patience: Duration) async throws(RemoteFailure) -> Height {
        var failure: RemoteFailure = .init(.silent, "there is no node")
        for node in nodes + nodes.map({ $0.retrying(within: patience) }) {
            do throws(RemoteFailure) { return try await node.head() } catch {
                failure = RemoteFailure(error.kind, "\(node.name) returned no block number: \(error)")
            }
        }
        throw failure
    }

    func kaiaHeader(at height: Height) async throws(RemoteFailure) -> KaiaHeader {
        try KaiaHeader(json: await ask(blockCall(height, full: false)), at: height)
    }

    /// Those of the headers that the node returns intact.
    func kaiaHeaders(_ heights: ClosedRange<Height>) async -> [KaiaHeader] {
        await kaiaHeaderAnswers(Array(heights)).compactMap { try? $0.get().header }
    }

    /// For each height, the block without its content.
    func kaiaHeaderAnswers(_ heights: [Height]) async -> [Result<KaiaBlock, RemoteFailure>] {
        zip(heights, await ask(heights.map { blockCall($0, full: false) })).map { height, answer in
            Result { () throws(RemoteFailure) in
                let json: JSONValue = try answer.get()
                return KaiaBlock(
                    header: try KaiaHeader(json: json, at: height), content: nil,
                    unknownField: KaiaHeader.unknownField(in: json)
                )
            }
        }
    }

    /// The blocks before the first one that fails; the failure is thrown only if there is none.
    func kaiaBlocks(_ heights: Range<Height>) async throws(RemoteFailure) -> [KaiaBlock] {
        let answers: [JSONValue] = try await leadingResults(of: heights.map { blockCall($0, full: true) })
        let filled: [Int] = answers.indices.filter { answers[$0]["transactions"]?.array?.isEmpty == false }
        let calls: [RemoteCall] = filled.map {
            RemoteCall("\(namespace)_getBlockReceipts", answers[$0]["hash"] ?? .null)
        }
        let receipts: [Int: Result<JSONValue, RemoteFailure>] = Dictionary(
            uniqueKeysWithValues: zip(filled, calls.isEmpty ? [] : await ask(calls)))
        var blocks: [KaiaBlock] = []
        for (index, height) in zip(answers.indices, heights) {
            do throws(RemoteFailure) {
                blocks.append(try await block(answers[index], at: height, receipts: receipts[index]))
            } catch {
                guard !blocks.isEmpty else { throw error }
                break
            }
        }
        return blocks
    }

    private func block(
        _ json: JSONValue, at height: Height, receipts answer: Result<JSONValue, RemoteFailure>?
    ) async throws(RemoteFailure) -> KaiaBlock {
        let header: KaiaHeader = try .init(json: json, at: height)
        var content: Result<KaiaBlock.Content, BlockFlaw> = Result { () throws(BlockFlaw) in
            try KaiaBlock.content(of: json, header)
        }
        if case .success(let checked) = content {
            let transactions: [JSONValue] = json["transactions"]?.array ?? []
            var receipts: [JSONValue] = (try? answer?.get())?.array ?? []
            if receipts.isEmpty, !transactions.isEmpty {
                receipts = try await leadingResults(
                    of: transactions.map { RemoteCall("\(namespace)_getTransactionReceipt", $0["hash"] ?? .null) })
                guard receipts.count == transactions.count, !receipts[0].isNull else {
                    throw RemoteFailure(.absent, "it does not return the receipts of block \(height)")
                }
            }
            content = Result { () throws(BlockFlaw) in
                try KaiaBlock.adding(receipts, of: transactions, to: checked, header)
            }
        }
        return KaiaBlock(header: header, content: content, unknownField: KaiaHeader.unknownField(in: json))
    }

    // MARK: Answers that cannot be verified

    func kaiaCouncil(at height: Height) async throws(RemoteFailure) -> [Address]? {
        Self.addresses(try await firstAnswer(of: ["\(namespace)_getCouncil", "istanbul_getValidators"], at: height))
    }

    func kaiaCommittee(at height: Height) async throws(RemoteFailure) -> [Address]? {
        Self.addresses(try await firstAnswer(of: ["\(namespace)_getCommittee"], at: height))
    }

    func kaiaParameters(at height: Height) async throws(RemoteFailure) -> KaiaParameters? {
        let methods: [String] = ["\(namespace)_getParams", "governance_getParams", "governance_itemsAt"]
        return try await firstAnswer(of: methods, at: height).map { json in KaiaParameters { json[$0.rawValue] } }
    }

    private static func addresses(_ answer: JSONValue?) -> [Address]? {
        try? answer?.readItems(max: KaiaHeader.validatorsMax, JSONFormat<Address>.address.read)
    }

    /// Nil if the node refuses each of the methods.
    private func firstAnswer(of methods: [String], at height: Height) async throws(RemoteFailure) -> JSONValue? {
        for method in methods {
            do throws(RemoteFailure) {
                let answer: JSONValue = try await ask(RemoteCall(method, .quantity(height)))
                if !answer.isNull { return answer }
            } catch {
                if error.kind == .silent { throw error }
            }
        }
        return nil
    }
}
