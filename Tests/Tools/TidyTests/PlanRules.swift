import Foundation

/// Keeps decisions in Sources/Tools/Plans, out of the code that carries a plan out on processes or in the simulator.
enum PlanRules {
    /// The beginnings of the paths of that code.
    static let places: [String] = [
        "Sources/Tools/Launcher/Operations/", "Sources/Tools/LabRunner/LabHands",
        "Sources/Tools/LabRunner/ScenarioHooks", "Sources/Tools/Simulator/LabRun+Council",
        "Sources/Tools/Simulator/LabRun+Disruptions", "Sources/Tools/Simulator/LabRun+Rollbacks",
    ]

    /// A name is forbidden if it contains one of these in any case.
    private static let parts: [String] = [
        "quorum", "canagree", "faulttolerance", "presence", "reachable", "runningnodes", "mayrun",
    ]

    /// How the simulator tells whether a process runs. The steps that start and stop processes need that.
    private static let simulatedPresence: [String] = ["running", "isOn", "paused"]
    private static let processSteps: String = "Sources/Tools/Simulator/LabRun+Disruptions.swift"

    static func decisions(_ file: SourceFile) -> [Violation] {
        guard places.contains(where: file.path.hasPrefix) else { return [] }
        let names: [String] = file.module == "Simulator" && file.path != processSteps ? simulatedPresence : []
        return file.text.words.filter {
            names.contains($0.text) || parts.contains(where: $0.text.lowercased().contains)
        }
        .map { file.violation($0.line, "\($0.text): let a plan in Sources/Tools/Plans decide from the Diagnosis") }
    }
}
