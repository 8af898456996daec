internal import NIOCore
internal import NIOHTTP1

/// Avoids a race in the runtime of Swift 6.3. If a thread checks a conformance of a generic class whose metadata another
/// thread is still completing, `swift_checkMetadataState` crashes on the null superclass.
///
/// That check runs when a type is looked up by name and has such a class as a constrained argument, as these two have.
package enum HTTPDecoderTypes {
    private static let types: [Any.Type] = [
        ByteToMessageHandler<HTTPRequestDecoder>.self, ByteToMessageHandler<HTTPResponseDecoder>.self,
    ]

    /// Call this before the first connection. One thread resolves the types, and any others wait for it.
    @_optimize(none) package static func resolve() { withExtendedLifetime(types) {} }
}
