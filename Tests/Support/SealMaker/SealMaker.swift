public import Crypto
public import EthereumChain
public import Primitives
public import Seals

/// Seals headers with keys that are known, as the clients of permissioned networks do.
public enum SealMaker {
    /// The extra data of a header.
    ///
    /// - Parameter proposerSeal: Of Istanbul alone.
    public static func extra(
        _ format: SealFormat, validators: [Address], vote: ValidatorVote?, round: UInt64, seals: [Bytes],
        proposerSeal: Bytes = []
    ) -> Bytes {
        let vanity = Bytes(repeating: 0, count: 32)
        var encoder = RLPEncoder()
        switch format {
        case .qbft, .ibft2:
            encoder.list { list in
                list.append(vanity)
                list.append(list: validators)
                if let vote {
                    list.list { item in
                        item.append(vote.subject)
                        item.append(vote.isForJoining ? [0xff] as Bytes : [0])
                    }
                } else if format == .qbft {
                    list.list { _ in }
                } else {
                    list.append(Bytes())
                }
                if format == .qbft { list.append(round) } else { list.append([0, 0, 0, UInt8(round)] as Bytes) }
                list.append(list: seals)
            }
            return encoder.bytes
        case .istanbul:
            encoder.list { list in
                list.append(list: validators)
                list.append(proposerSeal)
                list.append(list: seals)
            }
            return vanity + encoder.bytes
        case .clique:
            return vanity + validators.flatMap(\.bytes) + (seals.first ?? Bytes(repeating: 0, count: 65))
        }
    }

    /// `header` with the extra data that says who sealed it.
    public static func sealed(
        _ header: EthereumHeader, _ format: SealFormat, validators: [Address], vote: ValidatorVote?, round: UInt64,
        proposer: AccountKey, sealers: [AccountKey]
    ) throws(RLPError) -> EthereumHeader {
        var header = header
        if format == .qbft || format == .ibft2 {
            header.beneficiary = proposer.address
        } else if let vote {
            (header.beneficiary, header.nonce) = (vote.subject, vote.isForJoining ? .max : 0)
        }
        func write(_ seals: [Bytes], _ proposerSeal: Bytes = []) {
            header.extraData = extra(
                format, validators: validators, vote: vote, round: round, seals: seals, proposerSeal: proposerSeal)
        }
        write([])
        var proposerSeal = Bytes()
        if format == .istanbul {
            // The header has no seals yet: its hash is what the proposer signs the hash of.
            proposerSeal = signature(of: keccak256(header.hash.bytes), by: proposer)
            write([], proposerSeal)
        }
        let digest = try ForeignHeader(header, in: format).sealedDigest
        write(sealers.map { signature(of: digest, by: $0) }, proposerSeal)
        return header
    }

    private static func signature(of digest: Hash32, by key: AccountKey) -> Bytes {
        let signature = key.sign(digest)
        return signature.r.bigEndianBytes + signature.s.bigEndianBytes + [signature.yParity ? 1 : 0]
    }
}
