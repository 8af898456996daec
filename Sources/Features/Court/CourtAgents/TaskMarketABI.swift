package import ABI
package import Primitives

/// The functions and events of contracts/TaskMarket.vy that agents and commands use.
package enum TaskMarketABI {
    /// The struct `Task`. Its fields are static, so it is encoded like a list of results.
    typealias TaskFields = (
        UInt8, Address, Hash32, UInt256, UInt256, UInt64, UInt64, UInt64, UInt64, UInt64, Address, UInt64
    )

    static let post = ABIMethod<(Hash32, Bytes, UInt64, UInt64, UInt256, UInt64, UInt64, UInt64), UInt64>.payable(
        "post", "program", "input", "stepsMax", "stride", "deposit", "window", "deadline", "callbackGas",
        returns: "task")
    static let solve = ABIMethod<(UInt64, Bytes, UInt64, UInt8, Bytes, [Hash32]), UInt64>.payable(
        "solve", "task", "input", "steps", "status", "output", "checkpoints", returns: "claim")
    static let finish = ABIMethod<UInt64, Void>.nonpayable("finish", "task")
    static let cancel = ABIMethod<UInt64, Void>.nonpayable("cancel", "task")
    static let count = ABIMethod<Void, UInt64>.view("count", returns: "tasks")
    static let task = ABIMethod<UInt64, TaskFields>.view(
        "task", "task", returns: "state", "giver", "program", "reward", "deposit", "stepsMax", "stride", "window",
        "deadline", "postedAt", "solver", "claim")
    static let result = ABIMethod<UInt64, (UInt8, Bytes)>.view("result", "task", returns: "status", "output")

    package static let posted = ContractEvent<UInt64, Address, Hash32, Bytes>(
        "Posted", .indexed("task"), .indexed("giver"), .indexed("program"), .plain("input"))
    static let solved = ContractEvent<UInt64, Address, UInt64>(
        "Solved", .indexed("task"), .indexed("solver"), .indexed("claim"))
}
