import Foundation
import Testing

// The entry point of the tests that the scripts build. Without it, SwiftPM on Linux searches an index of the sources
// for XCTest cases. There are none, and the quick build writes no index.
if CommandLine.arguments.contains("swift-testing") {
    await Testing.__swiftPMEntryPoint() as Never
}
print("error: no test was run. This build of the tests is for scripts/test")
exit(1)
