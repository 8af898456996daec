package import EthRPC
import JSON
import Primitives
package import RPCServer

/// testnet_*: faults on purpose. In the table only where the manifest allows them.
func testnetMethods(_ context: RPCContext, _ testnet: any TestnetService) -> [RPCMethod] {
    [
        RPCMethod(
            "testnet_listFaults", "Returns the faults that can be injected into this node.", result: "array of objects",
            .asking { _, writer in
                let catalogue = await testnet.faultCatalogue()
                writer.array(catalogue) { writer, fault in
                    writer.object { $0.catalogueEntry(fault) }
                }
            }),
        RPCMethod(
            "testnet_inject",
            "Injects a fault into this node: {fault, level?, height?, round?, seed?, node?, check?, id?, absent?, "
                + "flexible?, repeat?}. With check, "
                + "only reports what would happen. Send it to the response's initiator last, which sets tooLate "
                + "if the block is already proposed.",
            [.required("fault", .fault)], result: "the scheduled fault",
            .asking { arguments, writer throws(RPCError) in
                let (request, onlyChecking) = try context.faultRequest(arguments)
                switch await testnet.inject(request, onlyChecking: onlyChecking) {
                case .failure(let refusal): throw .server(refusal.message)
                case .success(let armed): writer.object { $0.armed(armed) }
                }
            }),
        RPCMethod(
            "testnet_injections",
            "Returns the status of each fault injected into this node: waiting, bystander, applied or missed.",
            result: "array of objects",
            .asking { _, writer in
                writer.array(await testnet.injections()) { writer, status in writer.object { $0.status(status) } }
            }),
        RPCMethod(
            "testnet_callOff", "Cancels all injected faults on this node that have not started yet.",
            result: "the number of canceled faults", .asking { _, writer in writer.quantity(await testnet.callOff()) }),
        RPCMethod(
            "testnet_drill",
            "Schedules a drill on this validator: a deliberately invalid block that is sent only to rangers.",
            result: "null",
            .asking { _, writer throws(RPCError) in
                if let refusal = await testnet.holdDrill() { throw .server(refusal.message) }
                writer.null()
            }),
        RPCMethod(
            "testnet_setLinks",
            "Replaces the injected failures on this node's links: [{node, cut?, delay?, jitter?, loss?}], seed?. "
                + "Delay and jitter are in milliseconds, loss in percent. An empty list restores all links.",
            [.required("links", .links), .optional("seed", .quantity)], result: "the number of affected connections",
            .asking { arguments, writer throws(RPCError) in
                let orders = try arguments.read(0, linkOrders)
                let seed = try arguments.readOptional(1, quantityArgument) ?? 0
                switch await testnet.setLinks(orders, seed: seed) {
                case .failure(let refusal): throw .server(refusal.message)
                case .success(let count): writer.quantity(count)
                }
            }),
    ]
}

private func linkOrders(_ value: JSONValue) throws(JSONMismatch) -> [LinkOrder] {
    guard let items = value.array else { throw JSONMismatch("expected an array, found \(value.kind)") }
    guard items.count <= LinkOrder.ordersMax else {
        throw JSONMismatch("expected at most \(LinkOrder.ordersMax.grouped) links, found \(items.count.grouped)")
    }
    var orders: [LinkOrder] = []
    for item in items { orders.append(try linkOrder(item)) }
    guard Set(orders.map(\.node)).count == orders.count else { throw JSONMismatch("a node is listed more than once") }
    return orders
}

private func linkOrder(_ value: JSONValue) throws(JSONMismatch) -> LinkOrder {
    guard let object = value.object else { throw JSONMismatch("expected an object, found \(value.kind)") }
    let known = ["node", "cut", "delay", "jitter", "loss"]
    if let stranger = object.members.first(where: { !known.contains($0.name) }) {
        throw JSONMismatch("unknown field \(stranger.name.prefix(RPCError.echoedTextMax))")
    }
    guard let node = object["node"] else { throw JSONMismatch("node is missing") }
    var isCut = false
    if let cut = object["cut"].present {
        guard case .bool(let flag) = cut else { throw JSONMismatch("cut must be true or false") }
        isCut = flag
    }
    let delay = try object["delay"].present.map(quantityArgument) ?? 0
    let jitter = try object["jitter"].present.map(quantityArgument) ?? 0
    let loss = try object["loss"].present.map(quantityArgument) ?? 0
    guard delay <= LinkOrder.delayMillisecondsMax, jitter <= LinkOrder.delayMillisecondsMax - delay else {
        throw JSONMismatch("delay and jitter: expected at most \(LinkOrder.delayMillisecondsMax.grouped) ms in total")
    }
    guard loss <= 100 else { throw JSONMismatch("loss: expected at most 100 percent") }
    return LinkOrder(
        node: try addressArgument(node), isCut: isCut, delayMilliseconds: delay, jitterMilliseconds: jitter,
        lossPercent: loss)
}

extension RPCContext {
    /// Reads the parameter of `testnet_inject`. The height is a quantity, or "+2" for two above the
    /// head; the next height by default.
    package func faultRequest(
        _ arguments: Arguments
    ) throws(RPCError) -> (request: FaultRequest, onlyChecking: Bool) {
        let head = chain.headHeight
        return try arguments.read(0) { value throws(JSONMismatch) in
            guard let object = value.object else { throw JSONMismatch("expected an object, found \(value.kind)") }
            let known = [
                "fault", "level", "height", "round", "seed", "node", "check", "id", "absent", "flexible", "repeat",
            ]
            let edits: [String: String] = value.valuesByPath.filter {
                !known.contains($0.key) && !$0.key.hasPrefix("absent.")
            }
            let name: String? = object["fault"]?.string ?? (edits.isEmpty ? nil : "custom")
            if name != "custom", let stranger = object.members.first(where: { !known.contains($0.name) }) {
                throw JSONMismatch("unknown field \(stranger.name.prefix(RPCError.echoedTextMax))")
            }
            guard let fault = name else {
                throw JSONMismatch("fault is missing: expected the name of a fault")
            }
            var request = FaultRequest(
                fault: fault, level: try levelArgument(object["level"]),
                height: try heightArgument(object["height"], head: head),
                round: try object["round"].present.map(quantityArgument),
                seed: try object["seed"].present.map(quantityArgument) ?? 0,
                actor: try object["node"].present.map(addressArgument))
            request.edits = edits
            request.id = try object["id"].present.map(quantityArgument) ?? 0
            request.absent = try object["absent"].present.map(validatorsArgument) ?? []
            request.isFlexible = try object["flexible"].present.map(flagArgument) ?? false
            request.repeats = try object["repeat"].present.map(flagArgument) ?? false
            guard request.id != 0 || !(request.isFlexible || request.repeats) else {
                throw JSONMismatch("flexible and repeat need an id other than 0")
            }
            return (request, try object["check"].present.map(flagArgument) ?? false)
        }
    }
}

extension JSONValue? {
    /// The value unless it is missing or null.
    fileprivate var present: JSONValue? { self == .null ? nil : self }
}

private func flagArgument(_ value: JSONValue) throws(JSONMismatch) -> Bool {
    guard case .bool(let flag) = value else { throw JSONMismatch("expected true or false, found \(value.kind)") }
    return flag
}

private func validatorsArgument(_ value: JSONValue) throws(JSONMismatch) -> [Address] {
    guard let items = value.array, items.count <= LinkOrder.ordersMax else {
        throw JSONMismatch("absent: expected an array of at most \(LinkOrder.ordersMax.grouped) addresses")
    }
    return try items.map(addressArgument)
}

private func levelArgument(_ value: JSONValue?) throws(JSONMismatch) -> FaultLevel? {
    guard let value = value.present else { return nil }
    guard let level = value.string.flatMap(FaultLevel.init(named:)) else {
        throw JSONMismatch("level must be one of \(FaultLevel.allCases.map(\.rawValue).joined(separator: ", "))")
    }
    return level
}

private func heightArgument(_ value: JSONValue?, head: Height) throws(JSONMismatch) -> Height {
    guard let value = value.present else { return head + 1 }
    guard let text = value.string, text.hasPrefix("+") else {
        if let height = value.string.flatMap({ Height($0) }) { return height }
        return try quantityArgument(value)
    }
    guard let distance = UInt64(text.dropFirst()), distance <= 1 << 32 else {
        throw JSONMismatch("height must be a quantity or +N")
    }
    return head + distance
}

extension JSONWriter {
    fileprivate mutating func catalogueEntry(_ fault: FaultDescription) {
        name("fault")
        string(fault.name)
        name("id")
        string(fault.id)
        name("levels")
        array(fault.levels) { writer, level in writer.string(level.rawValue) }
        name("rounds")
        array(Array(fault.rounds)) { writer, round in writer.quantity(round) }
        name("deed")
        string(fault.deed)
        name("summary")
        string(fault.summary)
        name("observable")
        string(fault.observable)
    }

    fileprivate mutating func armed(_ request: FaultRequest) {
        name("fault")
        string(request.fault)
        name("level")
        if let level = request.level { string(level.rawValue) } else { null() }
        name("height")
        quantity(request.height)
        name("round")
        if let round = request.round { quantity(round) } else { null() }
        name("seed")
        quantity(request.seed)
        name("node")
        if let actor = request.actor { string(actor.hex) } else { null() }
        if let initiator = request.initiator {
            name("initiator")
            string(initiator.hex)
            name("tooLate")
            bool(request.isTooLate)
        }
        if request.mayMove {
            name("mayMove")
            bool(true)
        }
    }

    fileprivate mutating func status(_ status: FaultStatus) {
        armed(status.request)
        if !status.matches.isEmpty {
            name("matches")
            value(JSONValue.object(status.matches.mapValues { .string(UInt64($0).quantity) }))
        }
        name("status")
        switch status.outcome {
        case .waiting: string("waiting")
        case .bystander: string("bystander")
        case .applied(let height, let round):
            string("applied")
            name("appliedHeight")
            quantity(height)
            name("appliedRound")
            quantity(round)
        case .missed(let why):
            string("missed")
            name("reason")
            string(why)
            if status.hasProposed {
                name("proposed")
                bool(true)
            }
        }
    }
}
