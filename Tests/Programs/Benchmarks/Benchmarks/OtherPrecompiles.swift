import ArgumentParser
import Crypto
import EVM
import Primitives

// The precompiled contracts that need no pairing curve, called through the machine, which also says what they cost.
extension CurveBenchmarks {
    static func others() throws -> [Operation] {
        let digest = keccak256(Hash32.zero)
        let (node, account) = (NodeKey(), try AccountKey(digest).sign(digest))
        let recovery = [UInt256(digest), account.yParity ? 28 : 27, account.r, account.s].flatMap(\.bigEndianBytes)
        let long = Bytes(repeating: 7, count: 100_000)
        var calls: [(name: String, address: UInt256, input: Bytes)] = [
            ("ecrecover", 1, recovery), ("sha256", 2, long), ("ripemd160", 3, long), ("identity", 4, long),
            ("blake2f", 9, [0, 16, 0, 0] + Bytes(repeating: 1, count: 209)),
            ("p256 verify", 0x100, digest.bytes + node.sign(digest).bytes + node.publicKey.bytes),
        ]
        for (length, exponent) in [(32, 4), (32, 5), (32, 32), (40, 1), (40, 32), (128, 1), (1_024, 1), (1_024, 32)] {
            for last in [0xfd, 0xfc] as Bytes {
                let lengths = [length, exponent, length].flatMap { UInt256(UInt64($0)).bigEndianBytes }
                let numbers =
                    Bytes(repeating: 0xa7, count: length) + Bytes(repeating: 0xff, count: exponent + length - 1)
                calls.append(
                    (
                        "modexp \(length)^\(exponent) bytes, \(last & 1 == 1 ? "odd" : "even")", 5,
                        lengths + numbers + [last]
                    ))
            }
        }
        return try calls.map { try operation($0.name, Address(truncating: $0.address), $0.input) }
    }

    private static func operation(_ name: String, _ address: Address, _ input: Bytes) throws -> Operation {
        let machine = Machine()
        let block = BlockEnvironment(
            fork: .osaka, chainID: 1, number: 1, timestamp: 1, beneficiary: .zero, gasLimit: EVMBench.gasLimit,
            baseFeePerGas: 0, prevRandao: .zero)
        let message = CallMessage(
            caller: BenchmarkState.sender, target: .call(address), input: input, gas: EVMBench.gasLimit)
        var journal = Journal(BenchmarkState([]))
        let run = {
            defer { journal.reset() }
            return journal.run(message, in: Environment(block: block, origin: message.caller), on: machine)
        }
        let outcome = run()
        guard outcome.succeeded, !machine.output.isEmpty else { throw ValidationError("\(name) gives no answer") }
        return Operation(name: name, gas: message.gas - outcome.gasLeft) { _ = run() }
    }
}
