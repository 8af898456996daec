import Incidents

extension PlanRefusal {
    /// For an operation that needs a node that has not responded.
    init(absence node: Survey.Node) {
        switch node.process {
        case .paused: self.init("\(node.name) is paused", remedy: .resume(node.name))
        case .stopped: self.init("\(node.name) is not running", remedy: .start(node.name))
        case .lost: self.init("the directory of \(node.name) is gone", remedy: .remove(node.name))
        case .running, .unknown: self.init("\(node.name) cannot be reached", remedy: .logs(node.name))
        }
    }
}
