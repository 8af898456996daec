package import JSON

/// Makes a server take the requests, and give the errors, of another implementation.
///
/// A call with the field `"dialect": "geth"` is exempt, as those of this program's own clients are.
package protocol RequestDialect: Sendable {
    /// Whether an unknown path of a URL stands for the root.
    var servesAnyPath: Bool { get }
    /// Throws if the other implementation refuses these arguments, which are as the client sent them.
    func check(_ arguments: [JSONValue], for parameters: [Parameter]) throws(RPCError)
    /// The argument in the form that methods take. It must not block.
    func adapt(_ argument: JSONValue, of kind: Parameter.Kind) -> JSONValue
    func translate(_ error: RPCError) -> RPCError
}

extension Parameter.Kind: Equatable {
    package static func == (left: Parameter.Kind, right: Parameter.Kind) -> Bool {
        left.description == right.description
    }
}
