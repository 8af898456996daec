import Fixtures
import Foundation
import KZG
import Primitives
import Testing

/// A test case of c-kzg-4844, read in place from `cases/hardforks/kzg` beside the fixtures.
struct KZGVector {
    let name: Comment
    let input: [String: Any]
    /// Nil if the input is malformed.
    let output: Any?

    static let folder: String = "../cases/hardforks/kzg"
    /// Long values are stored as lists of indices into these.
    private static let chunks: Result<[Bytes], any Error> = Result {
        try #require(Fixtures.json("\(folder)/chunks.json.gz") as? [String]).map { try Bytes(hex: "0x" + $0) }
    }

    static func all(_ function: String, count: Int) throws -> [KZGVector] {
        let cases = try #require(Fixtures.json("\(folder)/\(function).json.gz") as? [String: [String: Any]])
        #expect(cases.count == count)
        return try cases.sorted { $0.key < $1.key }.map { name, fields in
            KZGVector(
                name: "\(name)", input: try #require(fields["input"] as? [String: Any]),
                output: fields["output"] is NSNull ? nil : fields["output"])
        }
    }

    static func bytes(_ value: Any?) throws -> Bytes {
        if let text = value as? String { return try Bytes(hex: text) }
        if value is [Any] { return try list(value).reduce(into: [], +=) }
        let parts: [Bytes] = try chunks.get()
        return try #require((value as? [String: [Int]])?["chunks"]).reduce(into: []) { $0 += parts[$1] }
    }

    static func list(_ value: Any?) throws -> [Bytes] { try #require(value as? [Any]).map(bytes) }

    func bytes(_ key: String) throws -> Bytes { try Self.bytes(input[key]) }
    func list(_ key: String) throws -> [Bytes] { try Self.list(input[key]) }
    func numbers(_ key: String) throws -> [Int] { try #require(input[key] as? [Int]) }

    func expectResult(of compute: () throws -> Bytes) throws {
        do {
            let isEqual: Bool = try compute() == output.map(Self.bytes)
            #expect(isEqual, name)
        } catch is KZGError {
            #expect(output == nil, name)
        }
    }

    /// Distinguishes a valid proof, a wrong proof and malformed input.
    func expectVerdict(of verify: () throws -> Void) throws {
        do {
            try verify()
            #expect(output as? Bool == true, name)
        } catch let error as KZGError {
            #expect(output as? Bool == (error == .proofMismatch ? false : nil), name)
        }
    }
}
