internal import Primitives
internal import Synchronization

/// The surroundings of a command that runs inside a node. It has no terminal, and leaves signals to the node.
package final class CommandCapture: Sendable {
    package static let current: TaskLocal<CommandCapture?> = .init(wrappedValue: nil)

    package let network: OwnNetwork
    private let output: Mutex<Bytes> = .init([])

    package init(_ network: OwnNetwork) { self.network = network }

    package var text: String { output.withLock { String(decoding: $0, as: UTF8.self) } }

    func append(_ bytes: Bytes) { output.withLock { $0 += bytes.prefix(CommandRun.textMax - $0.count) } }
}
