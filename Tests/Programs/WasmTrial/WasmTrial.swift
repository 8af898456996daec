import Foundation
import Primitives
import Wasm
import WasmCases

/// Our side of `scripts/test wasm` and `scripts/bench court`. The scripts beside this file ask the other runtimes.
@main enum WasmTrial {
    static func main() throws {
        let words = Array(CommandLine.arguments.dropFirst())
        let numbers = words.compactMap { UInt64($0) }
        switch (words.first, words.count) {
        case ("programs", 3) where numbers.count == 2:
            for seed in numbers[0]..<numbers[0] + numbers[1] { try tell(seed) }
        case ("measure", 3): try RunFigures(module: Bytes(hex: words[1]), input: Bytes(hex: words[2])).show()
        case ("prices", 1): if try !PriceTable.show() { exit(1) }
        default:
            print("usage: wasm-trial programs SEED COUNT | measure MODULE INPUT | prices")
            exit(2)
        }
    }

    /// Far more than a random program takes.
    private static let stepsMax: UInt64 = 1 << 24

    /// A line of seed, module, input, steps, status and output.
    private static func tell(_ seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let (module, input) = (RandomProgram.module(seed: seed), random.noise(Int(seed % 200)))
        let machine = WasmMachine(try WasmProgram(module: module), input: input)
        machine.run(stepsMax)
        let ending = machine.ending ?? RunEnding(status: .max)
        print(seed, module.hex, input.hex, machine.steps, ending.status, ending.output.hex)
    }
}

/// The processor's time for this thread, at the best of some tries.
func nanoseconds<Result>(bestOf tries: Int, _ work: () throws -> Result) rethrows -> Double {
    func now() -> Int {
        var time = timespec()
        unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return time.tv_sec * 1_000_000_000 + time.tv_nsec
    }
    return try (0..<tries).reduce(.infinity) { best, _ in
        let start = now()
        withExtendedLifetime(try work()) {}
        return min(best, Double(now() - start))
    }
}

extension Double {
    var tenths: Double { (self * 10).rounded() / 10 }
}
