package import Incidents

/// Why an operation on a network is not carried out. Nothing has been changed.
package struct PlanRefusal: Error, Sendable, Hashable {
    package let reason: String
    /// The command after which the operation can succeed, or nil if there is none.
    package let remedy: Remedy?

    package init(_ reason: String, remedy: Remedy? = nil) {
        self.reason = reason
        self.remedy = remedy
    }
}
