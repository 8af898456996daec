import EthRPC
import JSON
import NodeAPI
import RPCServer

/// The variant of the `eth_sendRawTransaction` in `table` that takes conditions. They would have to hold when a block
/// includes the transaction, but they do not travel with it to the proposer, so it refuses them.
func conditionalSendMethods(reusing table: [RPCMethod]) -> [RPCMethod] {
    let conditions: Parameter = .optional("conditions", Parameter.Kind("object, which must be empty"))
    return table.filter { $0.name == EthAPI.sendRawTransaction.name }.map { send in
        RPCMethod(
            AccountMethod.eth_sendRawTransactionConditional, "Same as \(send.name). It refuses any condition.",
            send.parameters + [conditions], result: send.result,
            .asking { arguments, writer throws(RPCError) in
                if let given = arguments[1] { try refuseConditions(in: given) }
                try await send.run([arguments.required(0)], as: arguments, &writer)
            })
    }
}

private func refuseConditions(in given: JSONValue) throws(RPCError) {
    guard let fields = given.object?.members else {
        throw .invalidArgument(1, "expected an object, found \(given.kind)")
    }
    guard let condition = fields.first(where: { !$0.value.isNull && $0.value.object?.members.isEmpty != true }) else {
        return
    }
    throw .invalidArgument(1, "conditions such as \(condition.name) are not supported, so the transaction was not sent")
}
