import Primitives

// The fields that follow the base parameters in versions 2 to 10. This file is frozen: genesis hashes depend on the
// encoding, and the decoder's errors reach the revert data of native contracts.
extension ChainRules {
    func encodeLegacyFields(into list: inout RLPEncoder) {
        if version >= 3 { list.append(hasFixedBaseFee) }
        guard version >= 5 else { return }
        list.append(hasCouncilVotes)
        list.append(isForDevelopment)
        list.append(UInt64(codeBytesMax))
        if version >= 6 { list.append(hasParameterVotes) }
        // From version 8 on an economy may be missing.
        if version >= 8 {
            list.append(list: economy.map { [$0] } ?? [])
            list.append(canHaveChildren)
            list.append(list: parent.map { [$0] } ?? [])
        } else if let economy {
            list.append(economy)
        }
        if version >= 9 { list.append(hasKlaytnTransactions) }
        if version >= 10 { list.append(hasCourt) }
    }

    mutating func decodeLegacyFields(of version: UInt64, from list: inout RLPDecoder, at start: Int) throws(RLPError) {
        hasFixedBaseFee = version >= 3 ? try list.bool() : false
        hasCouncilVotes = version >= 5 ? try list.bool() : version == 4
        isForDevelopment = version >= 5 ? try list.bool() : false
        if version >= 5 { try decodeCodeBytesMax(from: &list, at: start) }
        hasParameterVotes = version >= 6 ? try list.bool() : false
        if version == 7 { economy = try EconomyRules(from: &list) }
        if version >= 8 {
            economy = try list.array(of: EconomyRules.self, max: 1).first
            canHaveChildren = try list.bool()
            parent = try list.array(of: ParentTerms.self, max: 1).first
        }
        hasKlaytnTransactions = version >= 9 ? try list.bool() : false
        hasCourt = version >= 10 ? try list.bool() : false
    }
}
