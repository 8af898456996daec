// Other modules get the C library and Foundation by importing this one, because their names differ between systems.

#if canImport(Darwin)
    @_exported public import Darwin
    @_exported public import Foundation
#else
    // All of Foundation would add its locale data to the program.
    @_exported public import FoundationEssentials
    @_exported public import Glibc
#endif

extension CocoaError {
    /// `userInfo`, which counts as unsafe only on Linux.
    package var details: [String: Any] {
        #if canImport(Darwin)
            userInfo
        #else
            unsafe userInfo
        #endif
    }
}
