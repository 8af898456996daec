/// Methods of another implementation that a server may lack, and why. It applies only to names that the table lacks.
package struct UnsupportedMethods: Sendable {
    private let names: Set<String>
    private let reason: String
    private let isProtected: Bool

    /// - Parameters:
    ///   - names: A name such as `admin_*` stands for a whole namespace.
    ///   - isProtected: Whether a client without the token gets the error of a node that has the method.
    package init(_ names: [String], because reason: String, isProtected: Bool = false) {
        (self.names, self.reason, self.isProtected) = (Set(names), reason, isProtected)
    }

    /// "Method not found" with the reason. Nil if `method` is none of these.
    func error(for method: String, access: ClientAccess) -> RPCError? {
        guard names.contains(method) || names.contains("\(method.prefix { $0 != "_" })_*") else { return nil }
        do { if isProtected { try access.check(method: method) } } catch { return error }
        return RPCError(
            code: RPCError.methodNotFound(method).code, message: "the method \(method) is not supported: \(reason)")
    }
}
