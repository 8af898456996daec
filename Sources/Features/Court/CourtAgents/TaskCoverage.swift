import Chain
import ChainAccess
package import Health
package import Primitives

extension HealthFinding.Code {
    package static let taskUnchecked = Self("task.unchecked")
    package static let challengerUnfunded = Self("task.challengerUnfunded")
}

/// Whether a ranger will check the results of the open tasks.
package enum TaskCoverage: Sendable {
    /// No ranger that challenges false claims is running.
    case none
    /// Another node does. It reports its own problems.
    case otherRanger
    case thisRanger(name: String, balance: UInt256)

    package static let checkName = "tasks"

    /// A running challenger that is not part of a node.
    package struct Challenger: Sendable {
        let balance: UInt256
        /// Nil if it checks all tasks.
        let tasks: [UInt64]?

        package init(balance: UInt256, tasks: [UInt64]?) {
            self.balance = balance
            self.tasks = tasks
        }
    }

    /// - Parameter tasks: Those that wait for a solver or are in their challenge period.
    package func check(open tasks: [(id: UInt64, deposit: UInt256)], besides others: [Challenger] = []) -> HealthCheck {
        let unchecked: [(id: UInt64, deposit: UInt256)] = tasks.filter { task in
            !others.contains { $0.balance >= task.deposit && $0.tasks?.contains(task.id) ?? true }
        }
        return HealthCheck(Self.checkName, findings(unchecked))
    }

    private func findings(_ tasks: [(id: UInt64, deposit: UInt256)]) -> [HealthFinding] {
        switch self {
        case .otherRanger: return []
        case .none:
            return tasks.map { task in
                HealthFinding(
                    .taskUnchecked, .warning, subject: "task \(task.id)",
                    "no challenger that can pay the deposit checks the result, so a false one would be accepted",
                    advice: "Start a ranger with \"rangersChallenge\" in the manifest, or run `firetower challenger`.")
            }
        case .thisRanger(let name, let balance):
            guard let task = tasks.first(where: { $0.deposit > balance }) else { return [] }
            return [
                HealthFinding(
                    .challengerUnfunded, .warning, subject: name,
                    "the ranger's challenger has \(balance.formattedKLAY), which is too little for the deposit of task "
                        + "\(task.id)", advice: "Fund the challenger's account, which `firetower logs \(name)` shows.")
            ]
        }
    }
}
