import FaultProofs
import JSON
import NodeAPI
package import RPCServer

extension RPCLimits {
    /// Room for the rest of the call, and for what a bundle usually adds to its proof.
    private static let proofSurplusBytes: Int = 128 << 10

    /// Lets `ranger_submitFault` carry the largest proof, in hexadecimal.
    package mutating func admitFaultProofs() {
        largeCall = LargeCall(
            method: RangerAPI.submitFault.name, bytesMax: 2 * FaultProof.encodedBytesMax + Self.proofSurplusBytes)
    }
}
