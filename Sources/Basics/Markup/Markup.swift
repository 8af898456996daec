/// HTML or SVG. In a literal, only the literal parts are markup: interpolated text is escaped, so that it stays text
/// between tags and in quoted attributes.
package struct Markup: Sendable, ExpressibleByStringInterpolation {
    package struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var source: String = ""

        package init(literalCapacity: Int, interpolationCount: Int) {}

        package mutating func appendLiteral(_ literal: StaticString) { source += literal.description }
        package mutating func appendInterpolation(_ number: some BinaryInteger) { source += String(number) }
        package mutating func appendInterpolation(_ markup: Markup) { source += markup.source }
        package mutating func appendInterpolation(_ parts: [Markup]) { source += parts.map(\.source).joined() }

        package mutating func appendInterpolation(_ text: String) {
            // By scalar, because "<" and a combining mark are one character.
            for scalar in text.unicodeScalars {
                if "<>&\"'".unicodeScalars.contains(scalar) {
                    source += "&#\(scalar.value);"
                } else {
                    source.unicodeScalars.append(scalar)
                }
            }
        }
    }

    package let source: String

    package init(stringLiteral literal: StaticString) { source = literal.description }
    package init(stringInterpolation: StringInterpolation) { source = stringInterpolation.source }
}
