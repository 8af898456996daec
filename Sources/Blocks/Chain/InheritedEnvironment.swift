package import Primitives

/// What code sees on a fork's origin, and our headers cannot hold. A fork has this entry only if it needs it.
package struct InheritedEnvironment: Hashable, Sendable {
    /// The constant fee of a fork without the `blobs` amendment.
    package var blobBaseFee: UInt256 = 1
    /// On Arbitrum, NUMBER is the height of its parent chain. This is added to the block's height, modulo 2⁶⁴.
    package var numberOffset: UInt64?
    /// Whether ArbSys counts as accessed from the start of a transaction, as a precompiled contract does (EIP-2929).
    package var warmsArbitrumSystem: Bool = false

    package static let featureName: String = "forkEnvironment"

    package init() {}

    /// Its entry in `ChainRules.features`. Nil if it has only the defaults.
    package var entry: FeatureEntry? {
        guard self != InheritedEnvironment() else { return nil }
        var parameters: FeatureParameters = .init()
        parameters["blobBaseFee"] = blobBaseFee
        parameters["numberOffset"] = numberOffset.map { UInt256($0) }
        if warmsArbitrumSystem { parameters["warmArbSys"] = 1 }
        return FeatureEntry(name: Self.featureName, parameters: parameters.bytes)
    }

    /// The address of ArbSys.
    package static let arbitrumSystem: Address = .init(word0: 0, word1: 0, word2: 0x64)
    /// What Nitro charges for `arbBlockNumber()`, and how much of that the useful opcodes below take.
    private static let blockNumberGas: Int = 803
    private static let blockNumberOpcodesGas: Int = 61

    /// What the genesis needs: on Arbitrum, an ArbSys with only `arbBlockNumber()`. It is bytecode, so that a test can
    /// replace it.
    package var accounts: [GenesisAccount] {
        guard let numberOffset else { return [] }
        let code: [Bytes] = [
            // Jump to byte 19 if the selector matches, or else revert.
            [0x60, 0, 0x35, 0x60, 0xe0, 0x1c, 0x63, 0xa3, 0xb1, 0xb3, 0x1d, 0x14, 0x60, 19, 0x57, 0x60, 0, 0x80, 0xfd],
            // Compute NUMBER minus the offset, modulo 2⁶⁴.
            [0x5b, 0x67], Bytes(UInt256(numberOffset).hash.bytes.suffix(8)), [0x43, 0x03, 0x67],
            Bytes(repeating: 0xff, count: 8), [0x16],
            // Each JUMPDEST takes one gas.
            Bytes(repeating: 0x5b, count: Self.blockNumberGas - Self.blockNumberOpcodesGas),
            // Return the number.
            [0x60, 0, 0x52, 0x60, 32, 0x60, 0, 0xf3],
        ]
        return [GenesisAccount(address: Self.arbitrumSystem, nonce: 1, code: Bytes(code.joined()))]
    }

    fileprivate init?(_ entry: FeatureEntry) {
        guard let named = FeatureParameters(bytes: entry.parameters), let fee = named["blobBaseFee"] else { return nil }
        (blobBaseFee, numberOffset) = (fee, named["numberOffset"]?.asUInt64)
        warmsArbitrumSystem = named["warmArbSys"] != nil
        guard self.entry == entry else { return nil }
    }
}

extension ChainRules {
    package var inheritedEnvironment: InheritedEnvironment? {
        feature(named: InheritedEnvironment.featureName).flatMap(InheritedEnvironment.init)
    }
}
