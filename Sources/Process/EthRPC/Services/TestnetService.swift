public import Incidents
public import NodeAPI
public import Primitives
package import RPCServer

/// Why a fault is not going to be committed.
public struct FaultRefusal: Error, Equatable, Sendable {
    public let message: String

    public init(_ message: String) {
        self.message = message
    }
}

extension Result where Failure == FaultRefusal {
    /// The value, or the refusal as a server error.
    package func orRPCError() throws(RPCError) -> Success { try mapError { RPCError.server($0.message) }.get() }
}

/// Faults on purpose. The server has it only where the manifest allows it; else `testnet_*` does not exist.
public protocol TestnetService: Sendable {
    /// The fault files inside the program.
    func faultFiles() -> Result<[FaultDescription], FaultRefusal>

    /// Arms the fault and returns it as it will be committed, with the level and height filled in.
    ///
    /// - Parameter height: The request's height, resolved against the head that clients see.
    func inject(_ request: FaultRequest, at height: Height) async -> Result<ScheduledFault, FaultRefusal>

    /// What became of the orders that this node was given since it started, oldest first.
    func injections() async -> [InjectionRecord]

    /// Withdraws every fault that was ordered and has not begun, or the one with this id.
    ///
    /// - Returns: How many there were.
    func callOff(_ id: UInt64?) async -> Int

    /// Has this member of the council hold a drill soon: it tells the chain, circulates a wrong block among rangers, and
    /// tells everybody.
    ///
    /// - Returns: Why it cannot; nil where it will.
    func holdDrill() async -> FaultRefusal?

    /// Disturbs exactly these links of this node, and no other any more.
    ///
    /// - Returns: How many live connections an order is about.
    func setLinks(_ orders: [LinkOrder], seed: UInt64) async -> Result<Int, FaultRefusal>
}
