import ArgumentParser
import CallDecoding
import ChainAccess
import ChainClient
import JSON
import Launcher
import NIOCore
import NodeAPI
import Platform
import Primitives

struct TraceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "trace",
        abstract: "Print the call tree of a transaction, with decoded functions, events and revert reasons.",
        discussion: """
            The ABIs of the native contracts and of ERC-20, ERC-721 and ERC-1155 are built in. Without --abi and \
            --json, it also reads the artifacts of the Foundry, Hardhat, Brownie or Ape project in the working \
            directory. A contract whose code matches an artifact is shown by its name.
            """)

    /// JSON levels of a trace: two for each of 1,024 nested calls, and a few around them.
    private static let depthMax = 2_100
    /// The longest time that a node allows for a trace.
    private static let traceTimeout = "20s"

    @Argument(help: "The hash of a transaction in a block.")
    var hash: String
    @Option(
        help: ArgumentHelp(
            "An ABI file, an artifact of Foundry, Hardhat, Brownie or Ape, or a directory of them. Can be repeated.",
            valueName: "path"))
    var abi: [String] = []
    @Flag(help: "Print the tree as JSON.")
    var json = false
    @OptionGroup var options: NetworkOptions

    func validate() throws {
        guard !abi.contains("") else { throw ValidationError("--abi: expected a path, found an empty string") }
        guard (try? Hash32(hex: hash)) != nil else {
            throw ValidationError("expected a transaction hash (0x followed by 64 hex digits), found \"\(hash)\"")
        }
    }

    /// A call tree needs a larger stack than some systems give to a thread.
    func run() async throws { try await Workers.run { [self] in try await printTrace() } }

    private func printTrace() async throws {
        var catalog = ABICatalog()
        for path in abi { try ABIFiles.add(path, to: &catalog) }
        if abi.isEmpty, !json { ABIFiles.addProject(to: &catalog) }
        let network: any NetworkView = try await options.open()
        try network.requireReachableNodes()
        let (name, home): (String?, any NetworkView) = try await locate(below: network)
        let chain: ChainClient = home.chainClient()
        let id: Hash32 = try .init(hex: hash)
        // The call tree needs more of each log than a `ChainReceipt` has.
        let (transaction, document) = try await chain.request(EthAPI.transaction(id), EthAPI.receipt(id).reading(.any))
        guard var receipt = try EthAPI.receipt(id).result(from: document) else {
            throw failure(transaction == nil ? "the running chains have no such transaction" : "it is still pending")
        }
        for contract in try await chain.request(CouncilAPI.contracts()) {
            if let abi = try ABIDocument(contract.json) { catalog.add(abi, of: (contract.name, contract.address)) }
        }
        let logs: [JSONValue] = try JSONReader(document).required("logs", .array(.any))
        var tree = try CallTree(trace: await trace(from: chain.address, of: home), receiptLogs: logs, catalog: catalog)
        for target in tree.targets where catalog.hasArtifacts {
            let code: Bytes = try await chain.code(of: target, at: .latest)
            tree.catalog.identify(target, by: code)
        }
        var place: String = name.map { " of \($0)" } ?? ""
        // A call to another shard succeeds on the sender's, whatever becomes of it.
        if let name, let entry = try home.entryPoint() {
            guard let final = try await entry.client.request(EthAPI.receipt(receipt.transaction)) else {
                throw failure("it is still pending at the \(entry.name)")
            }
            (receipt, place) = (final, " of the \(entry.name)")
            if !json { say("The part that ran on \(name):") }
        }
        show(tree, receipt, on: name, place)
    }

    /// The chain that has the transaction: this one, or else a descendant that is running.
    private func locate(below network: any NetworkView) async throws -> (name: String?, network: any NetworkView) {
        let descendants: [(String?, any NetworkView)] = try network.descendantNames.map {
            ($0, try network.descendant($0))
        }
        for (name, one) in [(nil, network)] + descendants where !one.reachableNodes.isEmpty {
            if try await one.chainClient().request(EthAPI.transaction(Hash32(hex: hash))) != nil { return (name, one) }
        }
        return (nil, network)
    }

    private func failure(_ reason: String) -> TestnetError { .operation("cannot trace \(hash)", reason: reason) }

    /// The response is parsed here, because it can nest deeper than the client accepts.
    private func trace(from node: RPCAddress, of network: any NetworkView) async throws -> JSONValue {
        let tracer: JSONValue = [
            "tracer": "callTracer", "tracerConfig": ["withLog": true], "timeout": .string(Self.traceTimeout),
        ]
        let traced: RPCRequest<JSONValue> = DebugAPI.traceTransaction(try Hash32(hex: hash), tracer).reading(.any)
        if node.relayTarget != nil {
            do { return try await RPCClient(node).call(traced) } catch {
                // A deep trace cannot be passed on, but the node at the URL can make it if it has the same chain.
                guard case .malformed = error else { throw failure(error.description) }
                guard try network.currentRoster().ownChain == network.location.child else {
                    throw failure("\(error). For a deep call tree, use the URL of a node of the transaction's chain")
                }
            }
        }
        let call: RawRequest = traced.raw
        let request: JSONValue = [
            "jsonrpc": "2.0", "id": 1, "method": .string(call.method), "params": .array(call.parameters),
        ]
        var limits = JSONLimits.state
        limits.depthMax = Self.depthMax
        let response = try JSONParser.parse(await RPCClient(node).post(request.json()), limits: limits)
        guard let result = response["result"] else {
            throw failure(response["error"]?["message"]?.string ?? "the node's response has no result")
        }
        return result
    }

    private func show(_ tree: CallTree, _ receipt: ChainReceipt, on child: String?, _ place: String) {
        guard json else {
            tree.writeLines(say)
            let outcome = receipt.succeeded ? "succeeded" : "failed"
            return say(
                "\nThe transaction \(outcome) in block \(receipt.height)\(place) and used \(receipt.gasUsed.grouped) gas."
            )
        }
        let summary: [JSONObject.Member] = [
            .init("transactionHash", .string(receipt.transaction.hex)),
            .init("blockNumber", .number(String(receipt.height))), .init("success", .bool(receipt.succeeded)),
            .init("gasUsed", .number(String(receipt.gasUsed))),
        ]
        var writer = JSONWriter()
        writer.value(
            .object(JSONObject(summary + (child.map { [.init("child", .string($0))] } ?? []) + tree.jsonFields)))
        say(String(buffer: writer.finish()))
    }
}
