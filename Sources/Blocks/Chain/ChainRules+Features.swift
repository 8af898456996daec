import Primitives

/// The features of versions 2 to 10 by their names in version 11. Each has a field in `ChainRules`.
enum BuiltInFeature: String, CaseIterable {
    case children, councilVotes, court, development, economy, fixedBaseFee, klaytnTransactions, parameterVotes, parent
}

// In version 11 the base parameters are followed by the code size limit and by one list of all features, sorted by
// name.
extension ChainRules {
    func encodeFeatureList(into list: inout RLPEncoder) {
        list.append(UInt64(codeBytesMax))
        list.append(list: allEntries)
    }

    mutating func decodeFeatureList(from list: inout RLPDecoder, at start: Int) throws(RLPError) {
        try decodeCodeBytesMax(from: &list, at: start)
        let entries = try list.array(of: FeatureEntry.self, max: BuiltInFeature.allCases.count + FeatureEntry.countMax)
        features = entries.filter { BuiltInFeature(rawValue: $0.name) == nil }
        for entry in entries {
            if let feature = BuiltInFeature(rawValue: entry.name) { try enable(feature, with: entry.parameters) }
        }
        do throws(FeatureError) { try checkFeatures() } catch { throw .invalidValue(at: start, error.description) }
        // This rejects another order, and a built-in feature twice, in another version or with stray parameters.
        guard entries == allEntries else { throw .invalidValue(at: start, "a feature list that is not canonical") }
    }

    /// Checks the form of `features`. Whether the program has them is checked when the chain is assembled.
    public func checkFeatures() throws(FeatureError) {
        guard features.count <= FeatureEntry.countMax else { throw .tooMany(found: features.count) }
        for entry in features {
            guard FeatureEntry.isName(entry.name) else { throw .invalidName(entry.name) }
            guard BuiltInFeature(rawValue: entry.name) == nil else { throw .builtIn(entry.name) }
            guard entry.version > 0 else { throw .versionZero(entry.name) }
            guard entry.parameters.count <= FeatureEntry.parameterBytesMax else {
                throw .parametersTooLong(entry.name, found: entry.parameters.count)
            }
        }
        for (entry, next) in zip(features, features.dropFirst()) where entry.name == next.name {
            throw .duplicate(entry.name)
        }
    }

    private var allEntries: [FeatureEntry] {
        let builtIn = BuiltInFeature.allCases.compactMap { feature in
            parameters(of: feature).map { FeatureEntry(name: feature.rawValue, parameters: $0) }
        }
        return (builtIn + features).sorted(by: FeatureEntry.precedes)
    }

    /// Nil if the chain does not have the feature.
    private func parameters(of feature: BuiltInFeature) -> Bytes? {
        switch feature {
        case .children: canHaveChildren ? [] : nil
        case .councilVotes: hasCouncilVotes ? [] : nil
        case .court: hasCourt ? [] : nil
        case .development: isForDevelopment ? [] : nil
        case .economy: economy?.rlp
        case .fixedBaseFee: hasFixedBaseFee ? [] : nil
        case .klaytnTransactions: hasKlaytnTransactions ? [] : nil
        case .parameterVotes: hasParameterVotes ? [] : nil
        case .parent: parent?.rlp
        }
    }

    private mutating func enable(_ feature: BuiltInFeature, with parameters: Bytes) throws(RLPError) {
        switch feature {
        case .children: canHaveChildren = true
        case .councilVotes: hasCouncilVotes = true
        case .court: hasCourt = true
        case .development: isForDevelopment = true
        case .economy: economy = try EconomyRules(rlp: parameters)
        case .fixedBaseFee: hasFixedBaseFee = true
        case .klaytnTransactions: hasKlaytnTransactions = true
        case .parameterVotes: hasParameterVotes = true
        case .parent: parent = try ParentTerms(rlp: parameters)
        }
    }
}
