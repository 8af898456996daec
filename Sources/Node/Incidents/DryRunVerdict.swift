/// Whether a fault's block is valid, and if not, whether that can be proven. The raw values are part of the JSON output.
public enum DryRunVerdict: String, Sendable, CaseIterable {
    case valid, provable, unprovable
}
