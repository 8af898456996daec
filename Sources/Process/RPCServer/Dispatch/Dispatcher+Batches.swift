import JSON
import Primitives

// The calls of a batch run in order, and share what they can.
extension Dispatcher {
    func answer(batch: [JSONValue], from caller: Caller?, current: () -> Dispatcher?, to writer: inout JSONWriter) async
    {
        guard !batch.isEmpty else { return writeError(.emptyBatch, id: .null, to: &writer) }
        guard batch.count <= limits.batchMax else {
            let ids: [JSONValue] = batch.compactMap { try? RPCCall($0).id }
            writer.beginArray()
            // Over HTTP, one error under the first id, as in geth. Other clients would wait for the remaining ids.
            for id in caller?.canBeToldLater == true && !ids.isEmpty ? ids : [ids.first ?? .null] {
                writeError(.batchTooLarge, id: id, to: &writer)
            }
            return writer.endArray()
        }
        let start = writer.mark
        writer.beginArray()
        let (empty, first) = (writer.count, writer.mark)
        let failure: String? = await BatchSync.after {
            var (dispatcher, rest): (Dispatcher, ArraySlice<JSONValue>) = (self, batch[...])
            while let next = await dispatcher.answerEach(of: &rest, from: caller, current: current, to: &writer) {
                dispatcher = next
            }
        }
        if let failure {
            writer.rewind(to: first)
            let error: RPCError = .server("the batch has run, but this node could not save its changes: \(failure)")
            for value in batch { refuse(value, with: error, to: &writer) }
        }
        // A batch of nothing but notifications is answered with nothing, not with an empty array.
        if writer.count == empty { return writer.rewind(to: start) }
        writer.endArray()
    }

    /// Takes calls from `rest` until none is left, or another dispatcher must continue.
    private func answerEach(
        of rest: inout ArraySlice<JSONValue>, from caller: Caller?, current: () -> Dispatcher?,
        to writer: inout JSONWriter
    ) async -> Dispatcher? {
        // Nil after the prefetch. A batch whose values are all cached needs none.
        var misses: Int? = remoteState?.missCount
        while let first = rest.first {
            if Task.isCancelled || writer.count > limits.responseBytesMax {
                refuse(rest.removeFirst(), with: Task.isCancelled ? .timeout : .responseTooLarge, to: &writer)
                continue
            }
            if let next = current(), next !== self { return next }
            if let remoteState, misses != nil, misses != remoteState.missCount {
                misses = nil
                await remoteState.prefetch(for: rest.compactMap { stateRead($0, from: caller) })
            }
            let group = neighbours(in: rest, of: caller)
            if group.calls.count > 1, let body = group.body {
                await answer(group.calls, with: body, to: &writer)
                rest.removeFirst(group.calls.count)
            } else {
                await answer(one: first, from: caller, to: &writer)
                rest.removeFirst()
            }
        }
        return nil
    }

    /// Runs the call and discards its result. Nil unless it is a valid call that only reads the state.
    private func stateRead(_ value: JSONValue, from caller: Caller?) -> (@Sendable () async -> Void)? {
        guard let call = try? RPCCall(value, among: places, from: caller), let place = call.place,
            case .state = table[place].identity.traits.subject, let arguments = try? arguments(of: call)
        else { return nil }
        return { [self] in
            var discarded: JSONWriter = JSONWriter(limit: limits.responseBytesMax)
            switch table[place].body {
            case .reading(let body): try? body(arguments, &discarded)
            // The call reports its error when its turn comes.
            case .asking(let body): try? await body(arguments, &discarded)
            case .immediate, .subscribing, .together: break
            }
        }
    }

    typealias Together = @Sendable ([Arguments]) async -> [Result<JSONValue, RPCError>]

    /// The first calls that go to one method which takes them together.
    private func neighbours(in batch: ArraySlice<JSONValue>, of caller: Caller?) -> (calls: [RPCCall], body: Together?)
    {
        var calls: [RPCCall] = []
        var body: Together?
        for value in batch {
            guard let call = try? RPCCall(value, among: places, from: caller),
                case .together(let together) = self.body(of: call),
                calls.first.map({ $0.method == call.method }) ?? true
            else { break }
            calls.append(call)
            body = together
        }
        return (calls, body)
    }

    func answer(_ calls: [RPCCall], with body: Together, to writer: inout JSONWriter) async {
        var refusals: [RPCError?] = []
        var accepted: [Arguments] = []
        for call in calls {
            do {
                try accepted.append(arguments(of: call))
                refusals.append(nil)
            } catch {
                refusals.append(error)
            }
        }
        let began: ContinuousClock.Instant = .now
        let results: [Result<JSONValue, RPCError>] = await body(accepted)
        let share: Duration = (.now - began) / calls.count
        for (call, outcome) in zip(calls, outcomes(refused: refusals, others: results)) {
            answer(call, since: .now - share, to: &writer) { writer throws(RPCError) in
                writer.value(try outcome.get())
            }
        }
    }

    func refuse(_ value: JSONValue, with error: RPCError, to writer: inout JSONWriter) {
        if let id = (try? RPCCall(value))?.id { writeError(error, id: id, to: &writer) }
    }
}
