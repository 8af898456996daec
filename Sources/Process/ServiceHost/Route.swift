import Configuration
package import JSON
package import Primitives

/// One route of a service's HTTP API, as its server and its clients share it.
///
/// A client calls the declaration like a function to make a request. `Input` is `Void`, the path's parameter, the body,
/// or a pair of both.
package struct Route<Input: Sendable, Value>: Sendable {
    package private(set) var description: RouteDescription
    package let result: JSONFormat<Value>
    private let read: @Sendable (_ parameter: JSONValue, _ body: JSONValue) throws -> Input
    private let write: @Sendable (Input) -> (parameter: JSONValue?, body: JSONValue?)

    package init(_ id: String, get path: String, _ summary: String, result: JSONFormat<Value>) where Input == Void {
        description = RouteDescription(id, path, summary, result: result.schema)
        self.result = result
        read = { _, _ in }
        write = { _ in (nil, nil) }
    }

    /// - Parameter refusal: The response to a malformed parameter, instead of `invalidRequest`.
    package init(
        _ id: String, get path: String, _ summary: String, parameter: JSONFormat<Input>,
        otherwise refusal: ServiceRefusal? = nil, result: JSONFormat<Value>
    ) {
        description = RouteDescription(id, path, summary, parameter: parameter.schema, result: result.schema)
        self.result = result
        read = { text, _ in
            do { return try parameter.load(text, file: "the path") } catch { throw refusal ?? ServiceRefusal(error) }
        }
        write = { (parameter.write($0), nil) }
    }

    package init(_ id: String, post path: String, _ summary: String, body: JSONFormat<Input>, result: JSONFormat<Value>)
    {
        description = RouteDescription(id, path, summary, body: body.schema, result: result.schema)
        self.result = result
        read = { try body.read($1) }
        write = { (nil, body.write($0)) }
    }

    package init<Parameter: Sendable, Body: Sendable>(
        _ id: String, post path: String, _ summary: String, parameter: JSONFormat<Parameter>, body: JSONFormat<Body>,
        result: JSONFormat<Value>
    ) where Input == (Parameter, Body) {
        description = RouteDescription(
            id, path, summary, parameter: parameter.schema, body: body.schema, result: result.schema)
        self.result = result
        read = { try (parameter.load($0, file: "the path"), body.read($1)) }
        write = { (parameter.write($0.0), body.write($0.1)) }
    }

    /// Documents the HTTP statuses that come with the result. The lowest is the default.
    package func responding(_ meanings: [Int: String]) -> Route {
        var route: Route = self
        route.description.responses = meanings
        return route
    }

    package func input(parameter: String, body: Bytes) throws(ServiceRefusal) -> Input {
        do {
            return try read(.string(parameter), body.isEmpty ? [:] : JSONValue(parsing: body, file: "the request"))
        } catch { throw ServiceRefusal(error) }
    }

    package func callAsFunction(_ input: Input) -> RouteCall<Value> {
        let (parameter, body): (JSONValue?, JSONValue?) = write(input)
        return RouteCall(path: description.path(with: parameter?.string), body: body, result: result)
    }

    package func callAsFunction() -> RouteCall<Value> where Input == Void { self(()) }

    package func callAsFunction<First: Sendable, Second: Sendable>(_ first: First, _ second: Second) -> RouteCall<Value>
    where Input == (First, Second) { self((first, second)) }
}

/// A request that a client can send. It is a POST if it has a body.
package struct RouteCall<Value>: Sendable {
    package let path: String
    package let body: JSONValue?
    package let result: JSONFormat<Value>
}

/// What routing and OpenAPI need to know about a route.
package struct RouteDescription: Sendable {
    let id, summary: String
    /// At most one segment is a parameter, such as `{id}`. Its format must write strings.
    package let path: String
    let parameterSchema, bodySchema: JSONValue?
    let resultSchema: JSONValue
    var responses: [Int: String] = [:]
    private let segments: [Substring]
    private let parameterIndex: Int?

    fileprivate init(
        _ id: String, _ path: String, _ summary: String, parameter: JSONValue? = nil, body: JSONValue? = nil,
        result: JSONValue
    ) {
        (self.id, self.path, self.summary) = (id, path, summary)
        (parameterSchema, bodySchema, resultSchema) = (parameter, body, result)
        segments = path.split(separator: "/")
        parameterIndex = segments.firstIndex { $0.hasPrefix("{") }
        precondition((parameterIndex == nil) == (parameter == nil), "\(path) does not match its parameter")
    }

    package var isPost: Bool { bodySchema != nil }
    package var defaultStatus: Int { responses.keys.min() ?? 200 }
    var verb: String { isPost ? "POST" : "GET" }
    var parameterName: String? { parameterIndex.map { String(segments[$0].dropFirst().dropLast()) } }

    /// Returns the parameter of a request for this route, which is empty if it has none, and nil for other requests.
    package func match(_ method: String, _ path: [Substring]) -> String? {
        guard path.count == segments.count, method == verb,
            path.indices.allSatisfy({ $0 == parameterIndex || path[$0] == segments[$0] })
        else { return nil }
        return parameterIndex.map { String(path[$0]) } ?? ""
    }

    fileprivate func path(with parameter: String?) -> String {
        guard let parameter else { return path }
        return segments.indices.map { "/" + ($0 == parameterIndex ? parameter : String(segments[$0])) }.joined()
    }
}
