public import Primitives

extension Genesis: RLPEncodable, RLPDecodable {
    /// The most accounts, and the most slots of one of them, that the encoded form may have.
    public static let encodedEntriesMax = 1 << 16
    /// The longest code of an account in the encoded form.
    public static let encodedCodeBytesMax = ChainRules.codeBytesUsual

    /// [rules, council, timestamp in milliseconds, gas limit, base fee, accounts]: all that block 0 is made of.
    ///
    /// Whoever reads it computes the same hash, so it cannot be changed unnoticed by anybody who knows that hash.
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(rules)
            list.append(council)
            list.append(timestampMilliseconds)
            list.append(gasLimit)
            list.append(baseFeePerGas)
            list.append(list: accounts)
        }
    }

    public convenience init(from decoder: inout RLPDecoder) throws(RLPError) {
        try self.init(from: &decoder, versionMax: ChainRules.featureListVersion, takesStateFiles: true)
    }

    /// Decodes like a program that knows the rules only up to `versionMax`, with the same errors.
    public convenience init(rlp bytes: Bytes, versionMax: UInt64) throws(RLPError) {
        var decoder = RLPDecoder(bytes)
        try self.init(from: &decoder, versionMax: versionMax)
        try decoder.finish()
    }

    /// - Parameter takesStateFiles: Lifts the limits on the accounts of a state file. For contracts, they are chain rules.
    private convenience init(from decoder: inout RLPDecoder, versionMax: UInt64, takesStateFiles: Bool = false)
        throws(RLPError)
    {
        let start = decoder.position
        var list = try decoder.list()
        let rules = try ChainRules(from: &list, versionMax: versionMax)
        let council = try Council(from: &list)
        let timestampMilliseconds = try list.uint64()
        let gasLimit = try list.uint64()
        let baseFeePerGas = try list.uint256()
        var accounts: [GenesisAccount] = []
        if takesStateFiles, rules.start?.stateFile != nil {
            // The length of the encoding bounds all lists.
            var items: RLPDecoder = try list.list()
            let bytes: Int = decoder.position - start
            while !items.isAtEnd {
                accounts.append(try GenesisAccount(from: &items, codeBytesMax: bytes, slotsMax: bytes))
            }
        } else {
            accounts = try list.array(of: GenesisAccount.self, max: Genesis.encodedEntriesMax)
        }
        try list.finish()
        do throws(GenesisError) {
            try self.init(
                rules: rules, council: council, timestampMilliseconds: timestampMilliseconds, gasLimit: gasLimit,
                baseFeePerGas: baseFeePerGas, accounts: accounts)
        } catch {
            throw .invalidValue(at: start, error.revertText)
        }
        guard self.accounts == accounts else {
            throw .invalidValue(at: start, "genesis accounts out of order, with empty slots or without predeploys")
        }
    }
}

extension GenesisAccount: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(address)
            list.append(nonce)
            list.append(balance)
            list.append(code)
            list.append(list: storage)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        try self.init(from: &decoder, codeBytesMax: Genesis.encodedCodeBytesMax, slotsMax: Genesis.encodedEntriesMax)
    }

    fileprivate init(from decoder: inout RLPDecoder, codeBytesMax: Int, slotsMax: Int) throws(RLPError) {
        var list = try decoder.list()
        let address = try list.address()
        let nonce = try list.uint64()
        let balance = try list.uint256()
        let code = try list.bytes(max: codeBytesMax)
        let storage = try list.array(of: StorageSlot.self, max: slotsMax)
        try list.finish()
        self.init(address: address, nonce: nonce, balance: balance, code: code, storage: storage)
    }
}

extension GenesisAccount.StorageSlot: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(slot)
            list.append(value)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        let slot = try list.uint256()
        let value = try list.uint256()
        try list.finish()
        self.init(slot: slot, value: value)
    }
}
