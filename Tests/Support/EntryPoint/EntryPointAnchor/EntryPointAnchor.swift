// SwiftPM looks for XCTMain.swift in the directories above each test module. Only the scripts add this empty module,
// so a plain `swift test` keeps its usual entry point.
