public import Primitives

extension Genesis: RLPEncodable, RLPDecodable {
    /// The most accounts, and the most slots of one of them, that the encoded form may have.
    public static let encodedEntriesMax = 1 << 16
    /// The longest code of an account in the encoded form.
    public static let encodedCodeBytesMax = ChainRules.codeBytesUsual

    /// [rules, council, timestamp in milliseconds, gas limit, base fee, accounts]: all that block 0 is made of.
    /// The run id follows, if there is one.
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
            if let runID { list.append(runID) }
        }
    }

    public convenience init(from decoder: inout RLPDecoder) throws(RLPError) {
        try self.init(from: &decoder, versionMax: ChainRules.featureListVersion, isForContract: false)
    }

    /// Decodes like a program that knows the rules only up to `versionMax`, with the same errors.
    public convenience init(rlp bytes: Bytes, versionMax: UInt64) throws(RLPError) {
        var decoder = RLPDecoder(bytes)
        try self.init(from: &decoder, versionMax: versionMax)
        try decoder.finish()
    }

    /// - Parameter isForContract: What a contract accepts is a chain rule: it limits the accounts of a state file too,
    ///   and refuses a run id.
    private convenience init(from decoder: inout RLPDecoder, versionMax: UInt64, isForContract: Bool = true)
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
        if !isForContract, rules.start?.stateFile != nil {
            // The length of the encoding bounds all lists.
            var items: RLPDecoder = try list.list()
            let bytes: Int = decoder.position - start
            while !items.isAtEnd {
                accounts.append(try GenesisAccount(from: &items, codeBytesMax: bytes, slotsMax: bytes))
            }
        } else {
            accounts = try list.array(of: GenesisAccount.self, max: Genesis.encodedEntriesMax)
        }
        let runID: Hash32? = isForContract || list.isAtEnd ? nil : try list.hash()
        try list.finish()
        let decoded: Genesis
        do throws(GenesisError) {
            decoded = try Genesis(
                rules: rules, council: council, timestampMilliseconds: timestampMilliseconds, gasLimit: gasLimit,
                baseFeePerGas: baseFeePerGas, accounts: accounts)
        } catch {
            throw .invalidValue(at: start, error.revertText)
        }
        guard decoded.accounts == accounts else {
            throw .invalidValue(at: start, "genesis accounts out of order, with empty slots or without predeploys")
        }
        self.init(decoded, runID: runID)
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
