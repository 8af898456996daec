package import JSON
import NodeAPI
import Primitives
package import RPCServer

/// Kaia's clients may write a block number or an index as a JSON integer. This turns it into the hex that methods read.
package enum KaiaIntegers {
    private static let families: [String] = ["klay_", "kaia_", "governance_", "istanbul_"]
    private static let blockFields: Set<String> = ["blockNumber", "fromBlock", "toBlock"]

    package static func apply(to method: String) -> Bool { families.contains(where: method.hasPrefix) }

    /// Anything but an unsigned integer stays as it is, so that the method names the problem.
    package static func adapt(_ argument: JSONValue, of kind: Parameter.Kind) -> JSONValue {
        switch kind {
        case .block, .quantity: hex(argument)
        case .blockOrHash, .looseBlock: fields(of: hex(argument))
        case .logFilter, .subscriptionOptions, .bundleState: fields(of: argument)
        default: argument
        }
    }

    private static func fields(of value: JSONValue) -> JSONValue {
        value.mappingFields { blockFields.contains($0) ? hex($1) : $1 }
    }

    private static func hex(_ value: JSONValue) -> JSONValue {
        guard case .number(let digits) = value, let number = UInt64(digits) else { return value }
        return .quantity(number)
    }
}

extension RPCMethod {
    /// The same method, which also takes `KaiaIntegers` if it has one of Kaia's names.
    package var takingKaiaIntegers: RPCMethod {
        guard KaiaIntegers.apply(to: name) else { return self }
        let kinds: [Parameter.Kind] = parameters.map(\.kind)
        @Sendable func adapted(_ arguments: Arguments) -> Arguments {
            arguments.replacing(zip(arguments.values, kinds).map(KaiaIntegers.adapt))
        }
        let adapting: Body =
            switch body {
            case .immediate(let run): .immediate { given, writer throws(RPCError) in try run(adapted(given), &writer) }
            case .reading(let run): .reading { given, writer throws(RPCError) in try run(adapted(given), &writer) }
            case .asking(let run): .asking { given, writer throws(RPCError) in try await run(adapted(given), &writer) }
            case .subscribing(let run):
                .subscribing { given, caller, writer throws(RPCError) in try run(adapted(given), caller, &writer) }
            // Those with Kaia's names only send transactions.
            case .together: body
            }
        return RPCMethod(description, adapting)
    }
}

extension Arguments {
    /// The same call with other values.
    package func replacing(_ values: [JSONValue]) -> Arguments {
        var changed: Arguments = .init(values: values, caller: caller, access: access)
        changed.usesDialect = usesDialect
        return changed
    }
}
