import Chain
import Crypto
import FaultProofs
import Fixtures
import Foundation
import JSON
import Primitives
import SystemContracts
import Testing
import Validation

/// The vectors that specification.md publishes. If one fails, other implementations no longer agree with this one.
@Suite struct SpecificationVectorTests {
    let vectors: JSONValue
    let genesis: Genesis

    init() throws {
        let file = Fixtures.checkout.appending(path: "docs/reference/specification-vectors.json")
        vectors = try JSONParser.parse(Bytes(Data(contentsOf: file)))
        genesis = try Genesis(rlp: bytes(vectors["genesisRlp"]))
    }

    @Test func `the first block follows from the genesis`() throws {
        #expect(genesis.hash.hex == vectors["genesisHash"]?.string)
        let sealed = try CertifiedBlock(rlp: bytes(vectors["sealedBlock"]))
        #expect(sealed.certificate.commit.digest(chain: genesis.identity).hex == vectors["commitDigest"]?.string)
        try sealed.verifySeals(committee: genesis.council.whole, chain: genesis.identity, scheme: P256())
        let valid = try validate(
            sealed.block, after: Ancestry(after: genesis.block(), council: genesis.council, under: genesis.rules),
            reading: MemoryLedger(genesis), on: genesis.spec, round: .sealed(sealed.certificate.round))
        #expect(valid.accessList.rlp.hex == vectors["accessList"]?.string)
    }

    @Test func `committees are drawn as specified`() {
        let drawn = (Height(1)...4).map { genesis.council.committee(at: $0, parent: genesis.hash, sizeMax: 2) }
        #expect(vectors["committees"]?.array == drawn.map { JSONValue.texts($0.members.map(\.address.hex)) })
    }

    @Test func `the recovery key has signed the era's identity`() throws {
        let decision = try Decision(rlp: bytes(vectors["signedRecovery"]))
        let key = try #require(genesis.rules.tree?.recoveryKey)
        #expect(decision.recovery.identity(of: genesis.identity).genesis.hex == vectors["eraIdentity"]?.string)
        #expect(decision.isSigned(byOneOf: [key], of: genesis.identity, scheme: P256()))
    }

    @Test func `valid proofs convict the listed validators`() throws {
        for vector in try #require(vectors["valid"]?.array) {
            let fault = try verified(bytes(vector["proof"]))
            #expect(fault.kind.name == vector["kind"]?.string && fault.rule == vector["rule"]?.string)
            #expect(fault.height == vector["height"]?.unsigned)
            #expect(JSONValue.texts(fault.guilty.map(\.hex)) == vector["guilty"])
            #expect(fault.councilSource.rawValue == vector["councilSource"]?.string)
            #expect(
                .bool(fault.isVouchedFor(by: genesis, authority: .empty, scheme: P256()))
                    == vector["guiltyInTrustedCouncil"])
        }
    }

    @Test func `invalid proofs are rejected`() throws {
        for vector in try #require(vectors["invalid"]?.array) {
            let proof = try bytes(vector["proof"])
            #expect(throws: ProofRejection.self, "\(vector["name"]?.string ?? "")") { try verified(proof) }
        }
    }

    private func verified(_ file: Bytes) throws -> ProvenFault {
        try verify(FaultBundle(checking: file), genesis: genesis, spec: { $0.spec }, scheme: P256())
    }
}

private func bytes(_ value: JSONValue?) throws -> Bytes { try Bytes(hex: #require(value?.string)) }
