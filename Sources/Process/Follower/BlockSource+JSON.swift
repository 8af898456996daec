import Chain
import EthJSON
import EthereumChain
import JSON
import Primitives
import Seals

// Nodes that do not give the encodings of blocks.
extension BlockSource {
    /// The blocks as `eth_getBlockByNumber` tells them, put together again.
    func written(
        _ heights: Range<Height>, of network: EthereumNetwork
    ) async throws(RemoteFailure) -> [PreparedBlock] {
        let answers = try await node.leadingResults(
            of: heights.map { node.blockCall($0, full: true) })
        var blocks: [PreparedBlock] = []
        for (height, answer) in zip(heights, answers) {
            do throws(RemoteFailure) {
                blocks.append(try await block(from: answer, at: height, of: network))
            } catch {
                return try Self.keeping(blocks, before: error)
            }
        }
        return blocks
    }

    private func block(
        from value: JSONValue, at height: Height, of network: EthereumNetwork
    ) async throws(RemoteFailure) -> PreparedBlock {
        guard !value.isNull else { throw Self.absent(height) }
        if let unknown = network.unknownRules(of: value, at: height) { throw RemoteFailure(unknown) }
        let ommers = try await ommers(value["uncles"]?.array?.count ?? 0, at: height)
        let block: EthereumBlock
        do throws(JSONMismatch) {
            block = try EthereumBlock(json: value, ommers: ommers)
        } catch {
            throw RemoteFailure(.malformed, "\(error)")
        }
        let whole: EthereumBlock = .init(
            header: network.completing(block.header, from: value), transactions: block.transactions, ommers: ommers,
            withdrawals: block.withdrawals, hash: block.hash)
        let prepared = try Self.prepared(whole, at: height, of: network, named: block.hash)
        try prepared.check(transactions: value["transactions"]?.array ?? [])
        return prepared
    }

    private func ommers(_ count: Int, at height: Height) async throws(RemoteFailure) -> [EthereumHeader] {
        var ommers: [EthereumHeader] = []
        for index in 0..<Height(count) {
            let answer = try await node.ask(
                RemoteCall("eth_getUncleByBlockNumberAndIndex", .quantity(height), .quantity(index)))
            do throws(JSONMismatch) {
                ommers.append(try EthereumHeader(json: answer))
            } catch {
                throw RemoteFailure(.malformed, "ommer \(index) of block \(height): \(error)")
            }
        }
        return ommers
    }
}

extension EthereumNetwork {
    /// Adds the mix hash that every header of the network has, if the node has left it out of `answer`.
    fileprivate func completing(_ header: EthereumHeader, from answer: JSONValue) -> EthereumHeader {
        guard answer["mixHash"] == nil, let seals else { return header }
        var header: EthereumHeader = header
        header.prevRandao = seals.format[header.number].digest
        return header
    }

    fileprivate func unknownRules(of answer: JSONValue, at height: Height) -> UnknownRules? {
        let field: String? = EthereumHeader.unknownField(in: answer) { header in
            try seals?.read(completing(header, from: answer)).hash ?? header.hash
        }
        let time: UInt64 = answer["timestamp"]?.string.flatMap(UInt64.init(hexText:)) ?? 0
        return UnknownRules(at: height, time: time, unknownField: field, among: rules.unknownHardforks)
    }
}

extension PreparedBlock {
    /// Checks what a node says of each transaction beside the transaction itself.
    fileprivate func check(transactions: [JSONValue]) throws(RemoteFailure) {
        for (index, (transaction, answer)) in zip(block.transactions, transactions).enumerated() {
            let known = [
                ("blockHash", block.hash.hex), ("blockNumber", height.quantity),
                ("transactionIndex", UInt64(index).quantity), ("from", senders[index]?.hex),
            ]
            for (name, expected) in known {
                // As numbers: nodes write them in their own ways.
                guard let expected, let found = answer[name]?.string,
                    (try? UInt256(hex: found)) != (try? UInt256(hex: expected))
                else { continue }
                throw RemoteFailure(
                    .malformed, "\(name) of transaction \(transaction.hash) is reported as \(found), but is \(expected)"
                )
            }
        }
    }
}
