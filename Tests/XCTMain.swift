import Foundation
import Testing

// Without this entry point, SwiftPM on Linux searches an index of the sources for XCTest cases. There are none, and the
// quick build writes no index. With it, `swift test` runs Swift Testing only on request, and must not pass without.
if CommandLine.arguments.contains("swift-testing") {
    await Testing.__swiftPMEntryPoint() as Never
}
print("error: no test was run. Use scripts/test, or `swift test --enable-swift-testing --disable-xctest`")
exit(1)
