package import JSON

/// Methods of another implementation that a server may lack, and why. They fail with "method not found" and the reason.
package struct UnsupportedMethods: Sendable {
    /// More than any listed method takes, so that a call gets the reason and no complaint about its arguments.
    private static let parametersMax: Int = 4

    private let names: [String]
    private let reason: String
    private let listed: [MethodIdentity]

    /// - Parameter names: A name such as `admin_*` stands for a whole namespace.
    package init(_ names: [String], because reason: String) {
        (self.names, self.reason, listed) = (names, reason, [])
    }

    /// Each method gets a row, so that the page of methods shows it and the access rules apply to it.
    package init(listing methods: [MethodIdentity], because reason: String) {
        (names, self.reason, listed) = (methods.map(\.name), reason, methods)
    }

    /// Nil if `method` is none of these.
    func error(for method: String) -> RPCError? {
        guard names.contains(method) || names.contains("\(method.prefix { $0 != "_" })_*") else { return nil }
        return RPCError(
            code: RPCError.methodNotFound(method).code, message: "the method \(method) is not supported: \(reason)")
    }

    func rows(besides supported: Set<String>) -> [RPCMethod] {
        let parameters: [Parameter] = .init(
            repeating: .optional("ignored", Parameter.Kind("any value")), count: Self.parametersMax)
        return listed.compactMap { method in
            guard !supported.contains(method.name), let error = error(for: method.name) else { return nil }
            return RPCMethod(
                method, "Not supported: \(reason).", parameters, result: "null",
                .immediate { _, _ throws(RPCError) in throw error })
        }
    }
}
