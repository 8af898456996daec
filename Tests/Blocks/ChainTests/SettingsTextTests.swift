import Chain
import Primitives
import Testing

/// Validation errors quote these values.
struct `The settings in a header extension` {
    @Test func `describe the gas values that were voted on`() {
        #expect("\(GasTerms())" == "the genesis settings")
        #expect("\(GasTerms(gasLimit: 5_000_000, baseFeeMax: 7))" == "gas limit 5,000,000, maximum base fee 7 peb")
    }

    @Test func `describe the clock`() {
        var clock = ChainClock()
        (clock.aheadMilliseconds, clock.blocksDue, clock.rhythm) = (60_000, 1, .onDemand)
        #expect("\(clock)" == "offset 60,000 ms, next timestamp 0, 1 block due 0 ms apart, mining mode onDemand")
    }
}
