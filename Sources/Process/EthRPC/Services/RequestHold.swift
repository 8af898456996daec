import JSON
package import Primitives
package import RPCServer

/// Lets a request finish with the state that it began with, although pruning has moved on meanwhile.
///
/// One run of empty blocks can move the window by millions. The store deletes state only well below the window.
package enum RequestHold {
    private static let storage: TaskLocal<Height> = TaskLocal(wrappedValue: .max)

    /// The lowest block whose state the current request may read.
    package static var oldest: Height { storage.get() }

    package static func holding<Value>(from height: Height, _ work: () throws(RPCError) -> Value) throws(RPCError)
        -> Value
    {
        try storage.withValue(min(height, oldest)) { Result(catching: work) }.get()
    }

    /// The table, with each method holding the window as it is when the method begins.
    package static func applied(to table: [RPCMethod], oldest: @escaping @Sendable () -> Height) -> [RPCMethod] {
        table.map { method in
            switch method.body {
            case .reading(let body):
                method.replacing(
                    .reading { arguments, writer throws(RPCError) in
                        try holding(from: oldest()) { () throws(RPCError) in try body(arguments, &writer) }
                    })
            case .asking(let body):
                method.replacing(
                    .asking { arguments, writer throws(RPCError) in
                        let failure: RPCError? = await storage.withValue(oldest()) {
                            do throws(RPCError) { try await body(arguments, &writer) } catch { return error }
                            return nil
                        }
                        if let failure { throw failure }
                    })
            case .together(let body):
                method.replacing(.together { calls in await storage.withValue(oldest()) { await body(calls) } })
            case .immediate, .subscribing: method
            }
        }
    }
}
