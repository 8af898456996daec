extension JSONTree {
    package static func count(_ number: some BinaryInteger) -> JSONTree { .integer(Int64(clamping: number)) }

    package static func texts(_ items: [some CustomStringConvertible]) -> JSONTree {
        .array(items.map { .string($0.description) })
    }
}
