package import JSON
package import NIOCore
package import Primitives
import Synchronization
import Waiting

/// One call of a request body, checked to be one.
struct RPCCall: Sendable {
    /// Echoed as it came; nil for a notification, which gets no answer.
    let id: JSONValue?
    let method: String
    /// Of the method in the table; nil where there is none of that name.
    let place: Int?
    /// Positional arguments, or nil where parameters were given by name, which nothing here takes.
    let arguments: [JSONValue]?
    /// Whether it is exempt from the server's `RequestDialect`.
    let isPlain: Bool
    let access: ClientAccess

    /// - Throws: the error to answer with, and the id to answer under.
    init(_ value: JSONValue, among places: [String: Int] = [:], from caller: Caller? = nil) throws(InvalidCall) {
        guard let members = value.object else { throw InvalidCall(id: .null) }
        let id = members["id"]
        switch id {
        case nil, .null, .string, .number: break
        default: throw InvalidCall(id: .null)
        }
        guard members["jsonrpc"] == .string("2.0"), let method = members["method"]?.string else {
            throw InvalidCall(id: id ?? .null)
        }
        (self.id, isPlain) = (id, members["dialect"] == .string("geth"))
        (self.method, place) = (method, places[method])
        // Only calls from within the process have no caller.
        access = caller?.access(withToken: members["token"]?.string) ?? .full
        switch members["params"] {
        case nil, .null: arguments = []
        case .array(let values): arguments = values
        case .object: arguments = nil
        default: throw InvalidCall(id: id ?? .null)
        }
    }
}

/// A value that is not a call.
struct InvalidCall: Error {
    let id: JSONValue
}

/// Finds the method of each call in the table, runs it and writes the answer.
package final class Dispatcher: Sendable {
    /// The rows in alphabetical order.
    let table: [RPCMethod]
    let limits: RPCLimits
    let metrics: RequestMetrics
    let places: [String: Int]
    private let rollbacks: ConsistentReads
    private let dialect: (any RequestDialect)?
    private let unsupported: [UnsupportedMethods]
    let remoteState: (any RemoteState)?

    package init(
        _ table: [RPCMethod], limits: RPCLimits, dialect: (any RequestDialect)? = nil,
        unsupported: [UnsupportedMethods] = [], remoteState: (any RemoteState)? = nil,
        rollbacks: ConsistentReads = ConsistentReads()
    ) {
        (self.rollbacks, self.dialect, self.unsupported) = (rollbacks, dialect, unsupported)
        self.remoteState = remoteState
        let supported: Set<String> = Set(table.map(\.name))
        let table: [RPCMethod] = table + unsupported.flatMap { $0.rows(besides: supported) }
        self.table = table.sorted { $0.name < $1.name }
        self.limits = limits
        metrics = RequestMetrics(methodCount: table.count)
        places = Dictionary(
            self.table.enumerated().map { ($0.element.name, $0.offset) }, uniquingKeysWith: { _, later in later })
        precondition(places.count == table.count, "two rows of the method table have one name")
    }

    var servesAnyPath: Bool { dialect?.servesAnyPath == true }

    func awaitsNewChain(_ call: JSONValue) -> Bool {
        guard let name = call["method"]?.string, let place = places[name] else { return false }
        return table[place].identity.traits.has(.awaitsNewChain)
    }

    /// The JSON that a body holds, or the error to answer.
    package func parse(_ body: Bytes, from caller: Caller? = nil) throws(RPCError) -> JSONValue {
        do {
            return try JSONParser.parse(body, limits: limits.json)
        } catch {
            if error.isLimit { caller?.exceedsLimit.store(true, ordering: .relaxed) }
            throw .parse(error)
        }
    }

    /// The answer to a body that has none but an error.
    package func answer(_ error: RPCError) -> ByteBuffer {
        metrics.addInvalid()
        var writer = JSONWriter()
        writeError(error, id: .null, to: &writer)
        return writer.finish()
    }

    /// Answers a single call whose method needs neither disk nor node, on the calling thread.
    ///
    /// - Returns: nil where a worker must answer; an answer of zero bytes for a notification.
    package func answerAtOnce(_ request: JSONValue, from caller: Caller? = nil) -> ByteBuffer? {
        guard request.array == nil else { return nil }
        var writer = JSONWriter(limit: limits.responseBytesMax)
        let call: RPCCall
        do {
            call = try RPCCall(request, among: places, from: caller)
        } catch {
            metrics.addInvalid()
            writeError(.invalidRequest, id: error.id, to: &writer)
            return writer.finish()
        }
        switch self.body(of: call) {
        case nil: answer(call, to: &writer) { _ throws(RPCError) in throw absence(of: call) }
        case .immediate(let body):
            answer(call, to: &writer) { writer throws(RPCError) in
                try body(arguments(of: call, from: caller), &writer)
            }
        case .subscribing(let body):
            answer(call, to: &writer) { writer throws(RPCError) in
                try body(arguments(of: call), caller.orRefused, &writer)
            }
        default:
            guard let recall = call.place.flatMap({ table[$0].recall }), let arguments = try? arguments(of: call),
                let known = recall(arguments)
            else { return nil }
            answer(call, to: &writer) { $0.quantity(known) }
        }
        return writer.finish()
    }

    /// Answers a call or a batch. May block the calling thread; zero bytes where nothing is to be said.
    ///
    /// - Parameter current: The dispatcher of the chain that is served now, because a call of a batch may replace the chain.
    package func answer(_ request: JSONValue, from caller: Caller? = nil, current: () -> Dispatcher? = { nil }) async
        -> Answer
    {
        var writer = JSONWriter(limit: limits.responseBytesMax)
        if case .array(let batch) = request {
            await answer(batch: batch, from: caller, current: current, to: &writer)
        } else {
            await answer(one: request, from: caller, to: &writer)
        }
        return writer.finishAnswer()
    }

    /// The error under each id of a request that has not run to its end.
    func refusal(of request: JSONValue?, with error: RPCError) -> ByteBuffer {
        var writer = JSONWriter(limit: limits.responseBytesMax)
        guard let batch = request?.array else {
            writeError(error, id: request.flatMap { try? RPCCall($0) }?.id ?? .null, to: &writer)
            return writer.finish()
        }
        writer.beginArray()
        for value in batch { refuse(value, with: error, to: &writer) }
        writer.endArray()
        return writer.finish()
    }

    // MARK: One call

    func answer(one value: JSONValue, from caller: Caller?, to writer: inout JSONWriter) async {
        let call: RPCCall
        do {
            call = try RPCCall(value, among: places, from: caller)
        } catch {
            metrics.addInvalid()
            return writeError(.invalidRequest, id: error.id, to: &writer)
        }
        switch self.body(of: call) {
        case nil:
            answer(call, to: &writer) { _ throws(RPCError) in throw absence(of: call) }
        case .immediate(let body):
            answer(call, to: &writer) { writer throws(RPCError) in
                try body(arguments(of: call, from: caller), &writer)
            }
        case .reading(let body):
            do throws(RPCError) {
                try await rollbacks.write(to: &writer) { writer in
                    answer(call, to: &writer) { writer throws(RPCError) in
                        try body(arguments(of: call, from: caller), &writer)
                    }
                }
            } catch {
                answer(call, to: &writer) { _ throws(RPCError) in throw error }
            }
        case .subscribing(let body):
            answer(call, to: &writer) { writer throws(RPCError) in
                try body(arguments(of: call), caller.orRefused, &writer)
            }
        case .asking(let body):
            await answerLater(call, to: &writer, body)
        case .together(let body):
            await answer([call], with: body, to: &writer)
        }
    }

    func body(of call: RPCCall) -> RPCMethod.Body? { call.place.map { table[$0].body } }

    private func absence(of call: RPCCall) -> RPCError {
        let name: String = .init(call.method.prefix(RPCError.echoedTextMax))
        return unsupported.compactMap { $0.error(for: name) }.first ?? .methodNotFound(name)
    }

    func arguments(of call: RPCCall, from caller: Caller? = nil) throws(RPCError) -> Arguments {
        guard let place = call.place else { throw absence(of: call) }
        if call.access != .full { try call.access.check(method: table[place].identity) }
        guard var values = call.arguments else { throw .nonArrayArguments }
        if let dialect, !call.isPlain {
            let parameters: [Parameter] = table[place].parameters
            while values.count > parameters.count, values.last == .null { values.removeLast() }
            try dialect.check(values, for: parameters)
            for index in values.indices.prefix(parameters.count) {
                values[index] = dialect.adapt(values[index], of: parameters[index].kind)
            }
        }
        var arguments = try table[place].arguments(values)
        (arguments.caller, arguments.usesDialect) = (caller?.connection, dialect != nil && !call.isPlain)
        arguments.access = call.access
        return arguments
    }

    /// `{"jsonrpc":"2.0","id":…,"result":…}` with what `result` writes, or the error it throws.
    func answer(
        _ call: RPCCall, since began: ContinuousClock.Instant = .now, to writer: inout JSONWriter,
        _ result: (inout JSONWriter) throws(RPCError) -> Void
    ) {
        let start = writer.mark
        do {
            begin(call, &writer)
            try result(&writer)
            try end(&writer)
            if call.id == nil { writer.rewind(to: start) }
            count(call, since: began, failed: false)
        } catch {
            writer.rewind(to: start)
            writeError(error, of: call, to: &writer)
            count(call, since: began, failed: true)
        }
    }

    private func answerLater(
        _ call: RPCCall, to writer: inout JSONWriter,
        _ result: @Sendable (Arguments, inout JSONWriter) async throws(RPCError) -> Void
    ) async {
        let start = writer.mark
        let began = ContinuousClock.now
        do {
            let arguments = try arguments(of: call)
            begin(call, &writer)
            try await result(arguments, &writer)
            try end(&writer)
            if call.id == nil { writer.rewind(to: start) }
            count(call, since: began, failed: false)
        } catch {
            writer.rewind(to: start)
            writeError(error, of: call, to: &writer)
            count(call, since: began, failed: true)
        }
    }

    private func writeError(_ error: RPCError, of call: RPCCall, to writer: inout JSONWriter) {
        guard let id = call.id else { return }
        writeError(call.isPlain ? error : dialect?.translate(error) ?? error, id: id, to: &writer)
    }

    private func count(_ call: RPCCall, since began: ContinuousClock.Instant, failed: Bool) {
        metrics.add(call.place, took: ContinuousClock.now - began, failed: failed)
    }

    private func begin(_ call: RPCCall, _ writer: inout JSONWriter) {
        writer.beginObject()
        writer.name("jsonrpc")
        writer.string("2.0")
        writer.name("id")
        writer.value(call.id ?? .null)
        writer.name("result")
        // It grows only where its method says so, whatever the one before it in the batch was allowed.
        writer.mayNotGrow()
    }

    private func end(_ writer: inout JSONWriter) throws(RPCError) {
        writer.endObject()
        try writer.checkSize()
    }

    func writeError(_ error: RPCError, id: JSONValue, to writer: inout JSONWriter) {
        writer.beginObject()
        writer.name("jsonrpc")
        writer.string("2.0")
        writer.name("id")
        writer.value(id)
        writer.name("error")
        writer.beginObject()
        writer.name("code")
        writer.number(error.code)
        writer.name("message")
        writer.string(error.message)
        if let data = error.data {
            writer.name("data")
            writer.value(data)
        }
        writer.endObject()
        writer.endObject()
    }
}

extension Caller? {
    /// The caller, where it can be talked back to.
    fileprivate var orRefused: Caller {
        get throws(RPCError) {
            guard let self, self.canBeToldLater else { throw .notificationsUnsupported }
            return self
        }
    }
}
