import ABI
import Chain
package import ChainAccess
package import CourtContracts
package import Primitives
import Wasm

/// A move has up to 32 KB of checkpoints. This many still make a response that nodes return.
private let movesPerRequestMax = 50

extension ChainView {
    /// Throws if the chain has no court.
    package func requireCourt() async throws(ChainError) {
        guard try await call(SystemAddress.court, CourtCall.count).isEmpty else { return }
        throw .failed(
            "chain \(chainID) has no court",
            reason: "it was created with \"court\": false, or by an earlier version. New networks have one by default")
    }

    /// These moves with their verdicts after block `height`.
    package func courtMoves(_ ids: [UInt64], at height: Height) async throws(ChainError) -> [DocketEntry] {
        var entries: [DocketEntry] = []
        while entries.count < ids.count {
            let batch = ids[entries.count...].prefix(movesPerRequestMax)
            let calls = batch.map { ContractCall(CourtABI.move, $0, to: SystemAddress.court) }
            for (id, data) in zip(batch, try await call(calls, at: .height(height))) {
                entries.append(try decoding("move \(id)") { try DocketEntry(id, answer: data) })
            }
        }
        return entries
    }
}

/// Reports any error of `decode` as an invalid response.
package func decoding<Value>(_ what: String, _ decode: () throws -> Value) throws(ChainError) -> Value {
    do { return try decode() } catch { throw .malformed("cannot decode \(what): \(error)") }
}

extension Computation {
    /// Throws if the input is too long for a computation.
    package static func validate(input: Bytes) throws(ChainError) {
        guard input.count > WasmLimits.inputBytes else { return }
        throw .failed(
            "the input is too long",
            reason: "expected at most \(WasmLimits.inputBytes.counted("byte")), found \(input.count.grouped)")
    }
}
