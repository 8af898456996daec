import Chain
import FaultProofs
import Fixtures
import Foundation
import Testing

/// A contract can store the revert data of a native contract, so every text that can end up in them is a chain rule.
/// The files in Tests/Support/RevertTexts record the released texts.
struct `The revert reasons of native contracts` {
    private static let root = Fixtures.checkout

    private static let explanation = """
        This text can reach the state through the revert data of a native contract, so changing it forks existing \
        chains. Restore it. To show people a different text, keep the old one in a `revertText` property.
        """

    @Test func `contain the released text of every error`() throws {
        let (released, current) = (try Self.lines(of: "Tests/Support/RevertTexts/errors.txt"), RevertTextSamples.all)
        #expect(current.count == released.count)
        for (expected, found) in zip(released, current) { #expect(found == expected, "\(Self.explanation)") }
    }

    /// Covers the reasons that are written where they are thrown. In the file, `{}` stands for an interpolation.
    @Test func `keep every released string literal`() throws {
        var literals: Set<String> = []
        for folder in ["Sources/Basics/", "Sources/Blocks/", "Sources/Contracts/", "Sources/Features/"] {
            let base = Self.root.appending(path: folder).path(percentEncoded: false)
            for path in try FileManager.default.subpathsOfDirectory(atPath: base) where path.hasSuffix(".swift") {
                for line in try Self.lines(of: folder + path) where line.utf8.contains(UInt8(ascii: "\"")) {
                    literals.formUnion(Self.literals(in: line))
                }
            }
        }
        let missing = try Self.lines(of: "Tests/Support/RevertTexts/literals.txt").filter { !literals.contains($0) }
        #expect(missing.isEmpty, "\(Self.explanation)")
    }

    @Test func `are separate from the messages for people`() {
        let rejection = ProofRejection.surplusWitness(used: 1_000, found: 2_000)
        #expect("\(rejection)".contains("2,000") && rejection.revertText.contains("2000"))
        #expect(ChainParameter.rewardSplit.meaning != ChainParameter.rewardSplit.revertText)
    }

    private static func lines(of path: String) throws -> [String] {
        try Data(contentsOf: root.appending(path: path)).split(separator: UInt8(ascii: "\n"))
            .map { String(decoding: $0, as: UTF8.self) }
    }

    /// The string literals in a line of Swift, with `{}` in place of each interpolation.
    private static func literals(in line: String) -> [String] {
        guard !line.drop(while: \.isWhitespace).hasPrefix("//") else { return [] }
        var (text, depth) = ("", 0)
        for character in line {
            if depth > 0 {
                depth += character == "(" ? 1 : character == ")" ? -1 : 0
            } else if character == "(", text.last == "\\" {
                (text, depth) = (text.dropLast() + "{}", 1)
            } else {
                text.append(character)
            }
        }
        let pieces = text.split(separator: "\"", omittingEmptySubsequences: false)
        return stride(from: 1, to: pieces.count, by: 2).map { String(pieces[$0]) }
    }
}
