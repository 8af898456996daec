import Configuration
import GatewayAgents
package import JSON
import Primitives
import ServiceHost

/// A request, notification or block that a fault has changed.
package struct GatewayDisturbance: Sendable {
    /// Counts from 1.
    package let number: UInt64
    /// Since the gateway has started.
    let time: Duration
    let fault: GatewayFault
    /// The index of its rule. Nil if it was injected on demand.
    package let position: Int?
    package let method: String
    package let ordinal: UInt64
    let parameters: String
    let effect: String

    /// So many are kept.
    static let countMax: Int = 1_000
    static let parameterBytesMax: Int = 160

    package var json: JSONValue {
        [
            "number": .integer(number), "milliseconds": .integer(time.milliseconds), "fault": .string(fault.rawValue),
            "method": .string(method), "at": .integer(ordinal), "parameters": .string(parameters),
            "effect": .string(effect), "text": .string(line),
        ]
    }

    package var line: String {
        let subject: String = position == nil ? "on demand" : "\(method) #\(ordinal)"
        return
            "\(time.seconds(digits: 3)) s  \(fault.rawValue)  \(subject)\(parameters.isEmpty ? "" : " ")\(parameters): \(effect)"
    }
}
