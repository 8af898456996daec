import RPCServer
import ToolProfiles

extension ToolProfile {
    /// The error for a block or transaction that does not exist, with this tool's code.
    func missing(_ error: RPCError) -> RPCError {
        hasResourceErrors ? RPCError(code: -32001, message: error.message) : error
    }
}
