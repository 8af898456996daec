/// A method, and what documentation says of it.
package struct MethodDescription: Sendable {
    package let identity: MethodIdentity
    package let summary: String
    package let parameters: [Parameter]
    /// What the result is, in words that `Vocabulary` knows where they have a shape.
    package let result: String
    /// The JSON schema of the result; nil to derive it from the words of `result`.
    package var resultSchema: JSONValue?

    package var name: String { identity.name }

    package init(
        _ method: any NamedMethod, summary: String, parameters: [Parameter], result: String,
        resultSchema: JSONValue? = nil
    ) {
        (identity, self.summary, self.parameters) = (method.identity, summary, parameters)
        (self.result, self.resultSchema) = (result, resultSchema)
    }
}

/// The documentation of one positional parameter.
package struct Parameter: Sendable {
    /// What a parameter accepts. Any module can declare more kinds as static members.
    package struct Kind: Sendable {
        package let description: String
        package let schema: JSONValue

        /// - Parameter schema: A JSON schema; by default one that only repeats the description.
        package init(_ description: String, schema: JSONValue? = nil) {
            self.description = description
            self.schema = schema ?? ["description": .string(description)]
        }
    }

    package let name: String
    package let kind: Kind
    package let isRequired: Bool

    package static func required(_ name: String, _ kind: Kind) -> Parameter {
        Parameter(name: name, kind: kind, isRequired: true)
    }

    package static func optional(_ name: String, _ kind: Kind) -> Parameter {
        Parameter(name: name, kind: kind, isRequired: false)
    }
}
