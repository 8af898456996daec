/// The body of `/health` and `/ready`. It is not in NodeAPI, because the server's transport must not depend on a chain.
package struct ProbeReport: JSONDocument {
    package var status: String
    package var headHeight: UInt64
    package var reasons: [String]

    package init(_ status: String, headHeight: UInt64, reasons: [String] = []) {
        (self.status, self.headHeight, self.reasons) = (status, headHeight, reasons)
    }

    package static let format: JSONFormat<Self> = .object("ProbeReport", blank: .init("", headHeight: 0)) { fields in
        fields.required("status", \.status, .string)
        fields.required("headHeight", \.headHeight, .quantity)
        fields.required("reasons", \.reasons, .array(.string), "Why clients should not use this server now.")
    }
}
