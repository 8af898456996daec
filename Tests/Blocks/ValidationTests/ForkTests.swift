import Chain
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

/// An origin whose state is a list of accounts.
private struct ListedOrigin: OriginSource {
    let signer: AccountKey
    let accounts: [GenesisAccount]
    var unavailable: Set<Address> = []
    var keys: [Address: KlaytnKey] = [:]

    func value(of key: OriginKey) throws(OriginUnavailable) -> OriginValue {
        switch key {
        case .account(let address):
            guard !unavailable.contains(address) else { throw OriginUnavailable("down") }
            let found = accounts.first { $0.address == address }
            return OriginValue(
                found.map { Account(nonce: $0.nonce, balance: $0.balance, codeHash: $0.codeHash) } ?? Account())
        case .slot(let address, let slot):
            let found = accounts.first { $0.address == address }?.storage.first { $0.slot == slot }
            return OriginValue(word: found?.value ?? 0)
        case .blockHash(let number): return OriginValue(word: UInt256(number))
        case .keyWord(let address, let index):
            guard let key = keys[address] else { throw OriginUnavailable("no key") }
            return OriginValue(word: StoredKey(key)[Int(index)])
        }
    }

    func code(_ hash: Hash32) -> Bytes? { accounts.first { $0.codeHash == hash }?.code }
}

struct `The overlay of a fork` {
    private static let pin = Origin.Pin(number: 1_000, hash: keccak256([1]))
    /// Stores its second word in the slot that the first names, and destroys itself without call data.
    private static let code: Bytes = [0x36, 0x60, 6, 0x57, 0x33, 0xff, 0x5b, 0x60, 32, 0x35, 0x5f, 0x35, 0x55]
    private static let initCode: Bytes = [0x6c] + code + [0x5f, 0x52, 0x60, 13, 0x60, 19, 0xf3]
    /// CREATE2 of `initCode` with the salt 0.
    private static let factory = GenesisAccount(
        address: Address(Bytes(repeating: 0x77, count: 20)), nonce: 1,
        code: [0x74] + initCode + [0x5f, 0x52, 0x5f, 0x60, 21, 0x60, 11, 0x5f, 0xf5])
    private static let contract = GenesisAccount(
        address: Address(
            lastBytesOf: keccak256([0xff] + factory.address.bytes + Hash32.zero.bytes + keccak256(initCode).bytes)),
        nonce: 1, balance: 5, code: code, storage: [.init(slot: 0, value: 1), .init(slot: 1, value: 2)])

    private func fork(_ hardfork: Hardfork = .osaka, unavailable: Set<Address> = []) throws -> SampleChain {
        let source = ListedOrigin(
            signer: try AccountKey(keccak256([2])), accounts: [Self.factory, Self.contract], unavailable: unavailable)
        let origin = Origin(chainID: 1, pin: Self.pin, stateRoot: .zero, timestamp: 0, signer: source.signer.address)
        return try SampleChain(
            changingRules: { $0.features = [hardfork.entry, origin.entry].compactMap(\.self) },
            spec: { genesis in
                var spec = ChainSpec(genesis, natives: .none) { _, _ in [] }
                spec.fork = spec.fork.map { ForkedState($0, reading: source) }
                return spec
            })
    }

    private func state(of chain: SampleChain) -> BlockState<MemoryLedger> {
        BlockState(
            before: chain.ancestry.height, parentHash: chain.ancestry.parentHash, on: chain.ledger, of: chain.spec.fork)
    }

    private func witness(of block: Block, on chain: SampleChain) throws -> [Bytes] {
        let recording = RecordingLedger(chain.ledger)
        _ = try validate(block, after: chain.ancestry, reading: recording, on: chain.spec, round: .sealed(0))
        return recording.witness
    }

    /// On a chain that has no origin to ask.
    private func verify(_ block: Block, from witness: [Bytes], on chain: SampleChain) throws(ValidationFailure<
        StateGap
    >) {
        let ledger = WitnessLedger(root: chain.ledger.stateRoot, witness: witness)
        let spec = ChainSpec(chain.genesis, natives: .none) { _, _ in [] }
        _ = try validate(block, after: chain.ancestry, reading: ledger, on: spec, round: .sealed(0))
    }

    /// The values are zero, the origin's, and others. The contract is also destroyed and created again.
    @Test(arguments: [Hardfork.shanghai, .osaka], 0..<8)
    func `gives what a chain gives that has the origin's accounts in its genesis`(hardfork: Hardfork, seed: UInt8)
        throws
    {
        var forked = try fork(hardfork)
        var plain = try SampleChain(extraAccounts: [Self.factory, Self.contract]) {
            $0.features = [hardfork.entry].compactMap(\.self)
        }
        var nonce: UInt64 = 0
        for number in UInt8(0)..<8 {
            let calls = try keccak256([seed, number]).bytes.prefix(3).map { choice in
                defer { nonce += 1 }
                let words = choice % 8 < 2 ? [] : [UInt256(UInt64(choice / 8 % 3)), UInt256(UInt64(choice / 32 % 4))]
                let target = choice % 8 == 0 ? Self.factory : Self.contract
                return try plain.call(target.address, words, from: 0, nonce: nonce)
            }
            let built = try forked.build(calls)
            try verify(built.block, from: witness(of: built.block, on: forked), on: forked)
            #expect(built.receipts == (try plain.grow(calls).validated.receipts))
            try forked.append(built)
            let (found, address) = (state(of: forked), Self.contract.address)
            #expect(try found.account(address) == plain.ledger.account(address))
            for slot in [0, 1, 2] as [UInt256] {
                #expect(try found.storage(address, slot) == plain.ledger.storage(address, slot))
            }
        }
    }

    @Test
    func `continues the origin's heights and hashes`() throws {
        var chain = try fork()
        let first = try chain.grow().block
        #expect((first.number, first.header.parentHash) == (1_001, Self.pin.hash))
        let hashes = try [999, 1_000, 1_001].map { try state(of: chain).blockHash($0) }
        #expect(hashes == [UInt256(999).hash, Self.pin.hash, first.hash])
        #expect(try Genesis(rlp: chain.genesis.rlp).hash == chain.genesis.hash)
        #expect(try BlockExtension(rlp: chain.blocks[0].extension.rlp).pin == Self.pin)
    }

    @Test
    func `is unreadable, and never invalid, from a witness with a changed or missing value`() throws {
        let chain = try fork()
        let block = try chain.build([chain.call(Self.contract.address, [0, 0], from: 0, nonce: 0)]).block
        let whole = try witness(of: block, on: chain)
        let positions = whole.indices.filter { OriginRecord.count(in: [whole[$0]]) == 1 }
        try #require(positions.count >= 2)
        for position in positions {
            for offset in [nil, 20, 91, 140] as [Int?] {
                var changed = whole
                if let offset { changed[position][offset] ^= 1 } else { changed.remove(at: position) }
                let failure = #expect(throws: ValidationFailure<StateGap>.self) {
                    try verify(block, from: changed, on: chain)
                }
                if case .invalid = failure { Issue.record("a block was accused from a false witness") }
            }
        }
    }

    @Test(arguments: [Origin.Kind.ethereum, .withAccountKeys, .kaia])
    func `refuses a key that the origin has replaced, unless it is read as Ethereum`(kind: Origin.Kind) throws {
        let keys = try [3, 4, 5].map { try AccountKey(keccak256([$0])) }
        // The origin does not answer for the third account.
        let source = ListedOrigin(
            signer: try AccountKey(keccak256([2])),
            accounts: keys.map { GenesisAccount(address: $0.address, balance: SampleChain.klay) },
            keys: [keys[0].address: .legacy, keys[1].address: .fail])
        let origin = Origin(
            chainID: 8_217, pin: Self.pin, stateRoot: .zero, timestamp: 0, signer: source.signer.address, kind: kind
        )
        let chain = try SampleChain(
            changingRules: { ($0.features, $0.hasKlaytnTransactions) = ([origin.entry], true) },
            spec: { genesis in
                var spec = ChainSpec(genesis, natives: .none) { _, _ in [] }
                spec.fork = spec.fork.map { ForkedState($0, reading: source) }
                return spec
            })
        let own = try chain.call(.zero, [], from: 0, nonce: 0)
        let sent = [own] + keys.map { SentTransaction(.signed(own.transaction.content, by: $0), from: $0.address) }
        let block = try chain.build(sent).block
        #expect(block.transactions == sent.prefix(kind == .ethereum ? 4 : 2).map(\.transaction))
        try verify(block, from: witness(of: block, on: chain), on: chain)
    }

    @Test
    func `leaves out only the sender whose transaction cannot be read`() throws {
        let chain = try fork(unavailable: [Self.contract.address])
        let targets = [(Self.contract.address, 0, 0), (.zero, 0, 1), (.zero, 2, 0)]
        let calls = try targets.map { try chain.call($0, [], from: $1, nonce: UInt64($2)) }
        #expect(try chain.build(calls).block.transactions == [calls[2].transaction])
    }
}
