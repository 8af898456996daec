/// A JSON value does not have the form that its reader expects.
///
/// The reader of a value throws this with an empty path. The readers of the enclosing arrays and objects each add their
/// step, so reading a valid document builds no paths.
public struct JSONMismatch: Error, Hashable, Sendable, CustomStringConvertible {
    public enum Problem: Hashable, Sendable {
        case missing(expected: String)
        case wrong(expected: String, found: String)
        case unknownKey(known: [String])
        /// Any other reason, such as one in the wording of geth.
        case invalid(String)
    }

    /// For example `transactions[2].accessList[0].address`. It is empty for the whole document.
    public let path: String
    public let problem: Problem

    public init(_ problem: Problem, at path: String = "") {
        (self.problem, self.path) = (problem, path)
    }

    public init(_ reason: String, at path: String = "") {
        self.init(.invalid(reason), at: path)
    }

    /// - Parameter value: Nil if the value is missing.
    public init(expected: String, found value: JSONValue?, at path: String = "") {
        self.init(value.map { .wrong(expected: expected, found: $0.summary) } ?? .missing(expected: expected), at: path)
    }

    /// The same mismatch as seen from outside. `step` is a key, an index such as `[2]`, or a path of both.
    public func within(_ step: String) -> JSONMismatch { JSONMismatch(problem, at: Self.join(step, path)) }

    static func join(_ outer: String, _ inner: String) -> String {
        outer.isEmpty || inner.isEmpty || inner.hasPrefix("[") ? outer + inner : "\(outer).\(inner)"
    }

    public var description: String {
        let prefix: String = path.isEmpty ? "" : "\(path): "
        return switch problem {
        case .missing(let expected): "\(path.isEmpty ? "the value" : path) is missing: expected \(expected)"
        case .wrong(let expected, let found): "\(prefix)expected \(expected), found \(found)"
        case .unknownKey(let known): "unknown field \(path): expected one of \(known.joined(separator: ", "))"
        case .invalid(let reason): prefix + reason
        }
    }

}
