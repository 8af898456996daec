import Foundation

/// The size of a long seeded search. Tests run its first fifth by default and all of it under `scripts/test all`.
public enum SearchSize {
    private static let variable: String = "FIRETOWER_FULL_SEARCH"
    private static let sampleDivisor: Int = 5

    /// How many of `full` cases to run.
    public static func of<Count: BinaryInteger>(_ full: Count) -> Count {
        if ProcessInfo.processInfo.environment[variable] == "1" { return full }
        return (full + Count(sampleDivisor - 1)) / Count(sampleDivisor)
    }
}
