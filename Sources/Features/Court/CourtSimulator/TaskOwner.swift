import ABI
import Chain
package import ChainAccess
package import CourtAgents
import CourtContracts
import Crypto
package import Primitives
package import Simulator
import Wasm

/// Deploys the market on a simulated network, posts tasks and cancels expired ones.
///
/// Every task runs a program that returns its input, so the correct result is known without running it.
package struct TaskOwner: Sendable {
    package let market: TaskMarket
    let tasks: [TaskTerms]
    private let marketCode: Bytes
    private let module: Bytes
    private var sender = newSender

    private static let newSender = TransactionSender(key: CourtNetwork.account(0), ownsAccount: true)
    private static let marketDeploymentGas: Gas = 3_000_000

    /// - Parameters:
    ///   - marketCode: The creation code of contracts/TaskMarket.vy.
    ///   - loops: From 1 to 63. Each adds a few steps to the program.
    package init(marketCode: Bytes, tasks: [TaskTerms], loops: UInt8) {
        market = TaskMarket(at: createAddress(sender: sender.account, nonce: 0))
        (self.marketCode, self.tasks, module) = (marketCode, tasks, Self.echoModule(loops: loops))
    }

    package mutating func restart() { sender = Self.newSender }

    /// Sends one transaction at a time. It decides from the chain alone, because a rollback can undo any of them.
    package mutating func step(on chain: SimulatedChainView) async throws(ChainError) {
        _ = try await sender.update(on: chain)
        guard sender.pending.isEmpty else { return }
        guard try !chain.code(of: market.address, at: .latest).isEmpty else {
            try await sender.submit(
                ContractCall(to: nil, data: marketCode), gasLimit: Self.marketDeploymentGas, on: chain)
            return
        }
        if let call = try await nextCall(on: chain) { try await sender.submit(call, on: chain) }
    }

    private func nextCall(on chain: SimulatedChainView) async throws(ChainError) -> ContractCall? {
        let posted = try await market.latest(.max, on: chain)
        guard posted.count < tasks.count else { return posted.first { $0.state == .expired }.flatMap(market.closing) }
        let program = CourtCall.name(of: try decoding("the echo program") { try WasmProgram(module: module).lowered })
        guard try await chain.read(CourtABI.isProgram, program, of: SystemAddress.court) else {
            return ContractCall(to: SystemAddress.court, data: CourtCall.deploy(module))
        }
        let input = Bytes("task \(posted.count + 1)".utf8)
        return try await market.posting(program: program, input: input, tasks[posted.count], on: chain)
    }

    /// A WebAssembly module that counts to `loops` and then returns its input.
    private static func echoModule(loops: UInt8) -> Bytes {
        precondition((1...63).contains(loops), "the count is encoded in one byte")
        func sized(_ bytes: Bytes) -> Bytes { [UInt8(bytes.count)] + bytes }
        func imported(_ name: String, type: UInt8) -> Bytes {
            Bytes([sized(Bytes("court".utf8)), sized(Bytes(name.utf8)), [0, type]].joined())
        }
        let imports: [Bytes] = [
            [3], imported("input_size", type: 0), imported("input_read", type: 1), imported("finish", type: 2),
        ]
        let body: [Bytes] = [
            [1, 1, 0x7f],  // (local i32)
            [0x03, 0x40, 0x20, 0, 0x41, 1, 0x6a, 0x22, 0],  // loop: increment the local,
            [0x41, loops, 0x48, 0x0d, 0, 0x0b],  // and repeat while it is below `loops`
            [0x41, 0, 0x41, 0, 0x10, 0, 0x10, 1],  // input_read(0, 0, input_size())
            [0x41, 0, 0x10, 0, 0x10, 2, 0x0b],  // finish(0, input_size())
        ]
        // Types, imports, functions, memory, exports, code.
        let sections: [(id: UInt8, content: Bytes)] = [
            (1, [4, 0x60, 0, 1, 0x7f, 0x60, 3, 0x7f, 0x7f, 0x7f, 0, 0x60, 2, 0x7f, 0x7f, 0, 0x60, 0, 0]),
            (2, Bytes(imports.joined())), (3, [1, 3]), (5, [1, 0, 1]), (7, [1, 3, 0x72, 0x75, 0x6e, 0, 3]),
            (10, [1] + sized(Bytes(body.joined()))),
        ]
        return sections.reduce([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]) { $0 + [$1.id] + sized($1.content) }
    }
}
