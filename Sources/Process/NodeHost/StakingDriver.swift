import Chain
import ChainAccess
import EconomyAgents
import FaultProofs
import Primitives

/// Holds a node's `StakingAgent`, and the inputs that wait for its next step.
///
/// A step runs on a copy of the agent on a worker thread, and that copy then replaces the agent. Inputs are therefore
/// queued here: given to the agent during a step, they would be lost.
struct StakingDriver {
    /// A fault that the agent has not seen yet.
    struct Fault: Sendable {
        let proof: FaultProof
        let fault: ProvenFault
        let council: Council
        let isOwn: Bool
    }

    private var agent: StakingAgent
    private var isStepRunning = false
    private var faults: [Fault] = []
    /// Whether a drill was requested since the last step.
    private var isDrillRequested = false

    init(_ agent: StakingAgent) { self.agent = agent }

    var problem: (account: Address, obstacle: InclusionObstacle)? { agent.problem.map { (agent.address, $0) } }
    var isRanger: Bool { agent.isRanger }

    /// The blocks that a drill needs for its next step. Zero without a drill.
    func drillBlocks(after head: Height) -> UInt64 { isDrillRequested ? 1 : agent.blocksForDrill(after: head) }

    mutating func add(_ fault: Fault) {
        if faults.count >= StakingAgent.findsMax {
            faults.remove(at: StakingAgent.indexToDrop(among: faults.map(\.fault)))
        }
        faults.append(fault)
    }

    /// - Returns: False if a drill is running or requested already.
    mutating func requestDrill() -> Bool {
        guard agent.drill == nil, !isDrillRequested else { return false }
        isDrillRequested = true
        return true
    }

    /// A copy of the agent with all queued inputs. Nil while the previous step runs.
    ///
    /// - Parameter circulated: The drill block that this node has sent to rangers.
    mutating func beginStep(circulated: Header?) -> StakingAgent? {
        guard !isStepRunning else { return nil }
        var next = agent
        for new in faults { next.note(new.proof, showing: new.fault, judgedBy: new.council, isOwn: new.isOwn) }
        if isDrillRequested { next.planDrill() }
        if let circulated { next.noteDrill(circulated) }
        (isStepRunning, faults, isDrillRequested) = (true, [], false)
        return next
    }

    mutating func finishStep(_ stepped: StakingAgent) { (agent, isStepRunning) = (stepped, false) }

    /// Must follow `finishStep` directly, before the next step begins.
    mutating func noteUnderpricedReplacement(_ transaction: Transaction) {
        agent.noteUnderpricedReplacement(transaction)
    }

    /// The chain was rolled back. After a step that was running meanwhile, this must be called again.
    mutating func rollBack() { agent.rollBack() }
}
