import ABI
import Chain
package import ChainAccess
package import CourtContracts
import Crypto
package import Primitives

/// A claim that a challenger has checked and found to be false.
package struct FalseClaim: Hashable, Sendable {
    package let id: UInt64
    /// Covers the program, the input and the claimed states.
    package let fingerprint: Hash32

    package init(id: UInt64, fingerprint: Hash32) { (self.id, self.fingerprint) = (id, fingerprint) }

    package init(_ claim: DocketEntry) { self.init(claim.id, claim.move) }

    init(_ id: UInt64, _ move: CourtMove) {
        let parts: [Hash32] = [move.program, UInt256(move.steps).hash] + move.states
        self.init(id: id, fingerprint: keccak256(parts.flatMap(\.bytes)))
    }
}

extension ChainView {
    /// Those of these claims that exist, and that nothing can refute any more.
    package func finalClaims(among ids: [UInt64]) async throws(ChainError) -> [DocketEntry] {
        let height: Height = try await height()
        let verdicts: [MoveVerdict?] = try await read(
            CourtABI.verdict, each: ids, of: SystemAddress.court, at: .height(height)
        )
        .map(MoveVerdict.init(rawValue:))
        return try await courtMoves(zip(ids, verdicts).filter { $1 == .upheld || $1 == .ripe }.map(\.0), at: height)
    }
}
