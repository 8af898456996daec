import Fixtures
import Testing

@Suite struct GoodProviderTests {
    private static let seedsPerCase: UInt64 = 100

    @Test(arguments: 0..<5 as Range<UInt64>)
    func `delivers every log once, and the height falls only in a reorganization`(part: UInt64) async throws {
        var counts: [String: Int] = [:]
        for seed in part * Self.seedsPerCase..<part * Self.seedsPerCase + SearchSize.of(Self.seedsPerCase) {
            let world = try await ProviderWorld(seed: seed)
            for _ in 0..<30 { try await world.step(hasTrouble: true) }
            for _ in 0..<12 { try await world.step(hasTrouble: false) }
            #expect(world.problems == [], "seed \(seed)")
            #expect(world.held == world.expected, "seed \(seed)")
            counts.merge(world.counts, uniquingKeysWith: +)
        }
        #expect(
            ["failures", "omissions", "removals", "throttled", "batches"].allSatisfy { counts[$0, default: 0] > 5 },
            "\(counts)")
    }
}
