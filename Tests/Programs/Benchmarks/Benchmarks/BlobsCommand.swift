import ArgumentParser
import Blobs
import Foundation
import Primitives

/// `benchmarks blobs`: our side of blobs.py.
struct BlobsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "blobs", abstract: "Verifies a sidecar repeatedly, and prints the CPU seconds of each run.")

    @Argument(help: "A file with the RLP of a sidecar.") var file: String
    @Option(help: "The number of runs. The first one loads the trusted setup.") var runs: UInt = 4
    @Flag(help: "Compute the commitments and proofs instead, and compare them with the file's.") var compute: Bool =
        false

    func run() throws {
        let sidecar = try BlobSidecar(rlp: Bytes(Data(contentsOf: URL(filePath: file))))
        for _ in 0..<runs {
            let start: Double = CurveBenchmarks.processorSeconds()
            if !compute {
                try sidecar.verify()
            } else if try BlobSidecar(committingTo: sidecar.blobs.map(\.data)) != sidecar {
                throw ValidationError("the computed commitments or proofs differ from those in \(file)")
            }
            print(CurveBenchmarks.processorSeconds() - start)
        }
    }
}
