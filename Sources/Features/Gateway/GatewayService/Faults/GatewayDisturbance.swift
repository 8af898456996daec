import GatewayAgents
package import JSON

/// A request, notification or block that a fault has changed.
package struct GatewayDisturbance: JSONDocument {
    package var number: UInt64 = 0
    var milliseconds: Int64 = 0
    var fault: GatewayFault = .lag
    /// The index of its rule. Nil if it was injected on demand. It is not in the document.
    package var position: Int?
    package var method: String = ""
    package var ordinal: UInt64 = 0
    var parameters: String = ""
    var effect: String = ""
    package var line: String = ""

    /// So many are kept.
    static let countMax: Int = 1_000
    static let parameterBytesMax: Int = 160

    package static let format: JSONFormat<Self> = .object("GatewayDisturbance", blank: .init()) { fields in
        fields.required("number", \.number, .integer, "Counts from 1.")
        fields.required("milliseconds", \.milliseconds, .integer, "The time since the gateway has started.")
        fields.required("fault", \.fault, .choice)
        fields.required("method", \.method, .string)
        fields.required("at", \.ordinal, .integer, "How often the rule had met the method. 0 for a fault on demand.")
        fields.required("parameters", \.parameters, .string)
        fields.required("effect", \.effect, .string)
        fields.required("text", \.line, .string, "The line in the gateway's log.")
    }
}
