// How anvil's clock differs from Hardhat's.
extension ToolProfile {
    /// Whether timed blocks also get a later second than their parents.
    package var spacesAllTimestamps: Bool { tool == .anvil }
    /// Whether a revert restores the clock's offset from real time, instead of setting the clock to the block's time.
    package var revertKeepsClockOffset: Bool { tool == .anvil }
    /// Whether a chain that starts from a state file continues at the present. A fork does not.
    package var resumesAtPresent: Bool { tool == .anvil }
}
