import JSON

/// Methods of another implementation that a server may lack, and why. They fail with "method not found" and the reason.
package struct UnsupportedMethods: Sendable {
    /// More than any listed method takes, so that a call gets the reason and no complaint about its arguments.
    private static let parametersMax: Int = 4

    private let names: [String]
    private let reason: String
    private let isListed: Bool

    /// - Parameters:
    ///   - names: Unless they are listed, a name such as `admin_*` stands for a whole namespace.
    ///   - isListed: Whether each gets a row, so that the page of methods shows it and the access rules apply to it.
    package init(_ names: [String], because reason: String, isListed: Bool = false) {
        (self.names, self.reason, self.isListed) = (names, reason, isListed)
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
        return names.compactMap { name in
            guard isListed, !supported.contains(name), let error = error(for: name) else { return nil }
            return RPCMethod(
                name, "Not supported: \(reason).", parameters, result: "null",
                .immediate { _, _ throws(RPCError) in throw error })
        }
    }
}
