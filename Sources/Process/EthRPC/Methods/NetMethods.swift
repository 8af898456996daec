import Calls
import Chain
import Crypto
import JSON
import NodeAPI
import Primitives
package import RPCServer

/// web3_* and net_*: who we are and whom we know.
package func netMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthMethod.web3_clientVersion, "Returns the client name and version.", result: "text",
            .immediate { _, writer in writer.string(context.clientVersion) }),
        RPCMethod(
            EthMethod.web3_sha3, "Returns the Keccak-256 hash of the data.", [.required("data", .data)],
            result: "32 bytes",
            .reading { arguments, writer throws(RPCError) in writer.hex(keccak256(try arguments.data(0))) }),
        RPCMethod(
            EthMethod.net_version, "Returns the chain id as a decimal string.", result: "text",
            .immediate { _, writer in writer.string(String(context.profile.chainID)) }),
        RPCMethod(
            EthMethod.net_listening, "Returns whether this node accepts peer connections.", result: "true",
            .immediate { _, writer in writer.bool(true) }),
        RPCMethod(
            EthAPI.peerCount.description,
            .asking { _, writer in writer.quantity(await context.node.peers().count) }),
    ]
}
