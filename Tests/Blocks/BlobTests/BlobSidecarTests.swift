import Blobs
import Chain
import Crypto
import Curves
import KZG
import Primitives
import Testing

@Suite struct BlobSidecarTests {
    private static let pair: BlobSidecar = .constant(1, count: 2)

    private func transaction(for sidecar: BlobSidecar) -> Transaction {
        let content = Transaction.Content(
            kind: .blob, chainID: 1, nonce: 0, maxFeePerGas: 1, to: .zero, blobVersionedHashes: sidecar.versionedHashes)
        return Transaction(content, signature: AccountSignature(r: 1, s: 1, yParity: false))
    }

    /// The network form of the transaction for `pair`, with any of its parts replaced.
    private func envelope(
        version: UInt64? = nil, blobs: [Bytes] = pair.blobs.map(\.data), commitments: [Bytes] = pair.commitments,
        proofs: [Bytes] = pair.proofs
    ) -> Bytes {
        var encoder = RLPEncoder()
        encoder.list { list in
            list.appendRaw(transaction(for: Self.pair).envelope[1...])
            if let version { list.append(version) }
            for part in [blobs, commitments, proofs] { list.append(list: part) }
        }
        return [3] + encoder.bytes
    }

    private func refusal(_ envelope: Bytes) -> SidecarError? {
        do { try TransactionWithSidecar(envelope: envelope).sidecar.verify() } catch { return error }
        return nil
    }

    @Test func `the commitment and the proof of a blob equal those of ckzg`() throws {
        let data: Bytes = (0..<4096).flatMap { [0] + sha256(Bytes("\($0)".utf8)).bytes.dropFirst() }
        let sidecar = try BlobSidecar(committingTo: [data])
        #expect(sidecar.versionedHashes[0].hex == "0x01890da9e06cac7145d9c0b6514e7352d3dc6117a5296a2b9a57a31635ed900f")
        #expect(sha256(sidecar.proofs[0]).hex == "0xd23c3ba7019ec5136891a09b63e3aa5a4e7ff22eb6fd620306ced3d498a8e1c0")
        try sidecar.verify()
    }

    @Test(arguments: BlobSidecar.Version.allCases)
    func `the largest sidecar survives both encodings within their limits`(version: BlobSidecar.Version) throws {
        let sidecar: BlobSidecar = .constant(0, count: BlobSidecar.blobsMax, version: version)
        let sent = try TransactionWithSidecar(transaction(for: sidecar), sidecar: sidecar)
        let received = try TransactionWithSidecar(envelope: sent.envelope)
        #expect(received.transaction.hash == sent.transaction.hash)
        for copy in [received.sidecar, try BlobSidecar(rlp: sidecar.rlp)] {
            #expect(copy.blobs.map(\.digest) == sidecar.blobs.map(\.digest))
        }
        #expect(sidecar.rlp.count <= BlobSidecar.encodedBytesMax)
    }

    @Test(arguments: BlobSidecar.Version.allCases)
    func `verification names the first wrong blob`(version: BlobSidecar.Version) throws {
        let sidecar: BlobSidecar = .constant(7, count: 3, version: version)
        func verify(after change: (inout [Bytes]) -> Void) throws {
            var blobs: [Bytes] = sidecar.blobs.map(\.data)
            change(&blobs)
            try BlobSidecar(blobs: blobs, commitments: sidecar.commitments, proofs: sidecar.proofs).verify()
        }
        try verify { _ in }
        #expect(throws: SidecarError.invalidBlob(2, .proofMismatch)) { try verify { $0[2][131_071] ^= 1 } }
        // These two errors would cancel out in a batch without weights.
        #expect(throws: SidecarError.invalidBlob(1, .proofMismatch)) { try verify { $0.swapAt(1, 2) } }
        #expect(throws: SidecarError.invalidBlob(1, .elementTooLarge(index: 2))) { try verify { $0[1][64] = 0xff } }
    }

    @Test func `a malformed sidecar is refused with the reason`() {
        let (blob, proof, hashes) = (Self.pair.blobs[0], Self.pair.proofs[0], Self.pair.versionedHashes)
        let cases: [(Bytes, SidecarError?)] = [
            (envelope(), nil),
            (transaction(for: Self.pair).envelope, .missing),
            (envelope(version: 0), .unknownVersion(0)),
            (envelope(version: 2), .unknownVersion(2)),
            (envelope(version: 1), .proofCount(blobs: 2, version: .cellProofs, found: 2)),
            (envelope(blobs: []), .blobCount(max: BlobSidecar.blobsMax, found: 0)),
            (envelope(commitments: []), .commitmentCount(expected: 2, found: 0)),
            (envelope(blobs: [blob.data, [1]]), .wrongSize(.data, blob: 1, expected: 131_072, found: 1)),
            (envelope(proofs: [proof, []]), .wrongSize(.proof, blob: 1, expected: 48, found: 0)),
            (envelope(blobs: [blob.data], commitments: [proof], proofs: [proof]), .hashCount(expected: 2, found: 1)),
            (
                envelope(commitments: Self.pair.commitments.reversed()),
                .wrongHash(blob: 0, expected: hashes[0], found: hashes[1])
            ),
            (
                envelope(proofs: [proof, proof.reversed()]),
                .invalidBlob(1, .malformedProof(index: 0, .badCompression(at: 0)))
            ),
        ]
        #expect(cases.map { refusal($0.0) } == cases.map(\.1))
        for damaged in [envelope() + [0], Bytes(envelope().prefix(500))] {
            #expect(refusal(damaged)?.description.hasPrefix("invalid sidecar encoding") == true)
        }
        for length in 0..<8 { #expect(refusal(Bytes(envelope().prefix(length))) != nil) }
    }

    @Test func `a stored sidecar has blobs of exactly one version`() {
        for blobs in [[], Self.pair.blobs + BlobSidecar.constant(1, version: .cellProofs).blobs] {
            var encoder = RLPEncoder()
            encoder.append(list: blobs)
            #expect(throws: RLPError.self) { try BlobSidecar(rlp: encoder.bytes) }
        }
    }
}
