import ArgumentParser
import Crypto
import Foundation
import Primitives

/// `benchmarks recovery`: the vector lanes beside libsecp256k1.
struct RecoveryCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recovery", abstract: "Recovering senders in vector lanes, in turn with libsecp256k1.")

    @Option(help: "Instead of timing, check that both find the same signers of this many random valid signatures.")
    var compare: Int?

    @Option(help: "The seed of the signatures.")
    var seed: UInt64 = 1

    private static let rounds: Int = 101
    private static let comparedAtOnce: Int = 64

    func run() throws {
        var generator = SeededGenerator(seed: seed)
        for lanes in RecoveryLanes.allCases where lanes.isAvailable && lanes != .portableIFMA {
            guard let compare else {
                for count in [RecoveryLanes.batchMin, 8, 32, 128] {
                    measure(lanes, on: Self.signatures(count, from: &generator).map(\.signed))
                }
                continue
            }
            for start in stride(from: 0, to: compare, by: Self.comparedAtOnce) {
                let batch = Self.signatures(min(Self.comparedAtOnce, compare - start), from: &generator)
                for (sample, found) in zip(batch, lanes.addresses(of: batch.map(\.signed)))
                where found != sample.signer {
                    throw ValidationError("\(lanes) does not find \(sample.signer) for \(sample.signed)")
                }
            }
            print("\(lanes): agrees with libsecp256k1 on \(compare.grouped) signatures")
        }
    }

    private func measure(_ lanes: RecoveryLanes, on batch: [SignedDigest]) {
        let clock = ContinuousClock()
        let times: [(lanes: Duration, library: Duration)] = (0..<Self.rounds).map { _ in
            (
                clock.measure { _ = lanes.addresses(of: batch) },
                clock.measure { for signed in batch { _ = recoverAddress(signed.signature, digest: signed.digest) } }
            )
        }
        let median = times.sorted { $0.library / $0.lanes < $1.library / $1.lanes }[Self.rounds / 2]
        let ratio: String = (median.library / median.lanes).formatted(.number.precision(.fractionLength(2)))
        print(
            "\(lanes), \(batch.count) at a time: \(Int(median.lanes / batch.count / .nanoseconds(1)).grouped) ns each, "
                + "\(ratio) times as fast as libsecp256k1")
    }

    /// Half of all random values are valid, which is faster than signing.
    private static func signatures(_ count: Int, from generator: inout SeededGenerator)
        -> [(signed: SignedDigest, signer: Address)]
    {
        var found: [(signed: SignedDigest, signer: Address)] = []
        func number() -> UInt256 {
            UInt256(limbs: generator.next(), generator.next(), generator.next(), generator.next())
        }
        while found.count < count {
            let signature = AccountSignature(r: number(), s: number(), yParity: generator.chance(50))
            let digest: Hash32 = number().hash
            guard let signer = recoverAddress(signature, digest: digest) else { continue }
            found.append((SignedDigest(signature, digest: digest), signer))
        }
        return found
    }
}
