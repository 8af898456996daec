import Testing
import XCTest

// Without this entry point, SwiftPM on Linux searches an index of the sources for XCTest cases. There are none, and the
// quick build writes no index. `swift test` starts the program once for each testing library.
if CommandLine.arguments.contains("swift-testing") {
    await Testing.__swiftPMEntryPoint() as Never
}
XCTMain([]) as Never
