import Chain
import Crypto
import EVM
import EthereumChain
import Fixtures
import Primitives
import SealMaker
import Seals
import Testing

@testable import ClientProfiles
@testable import Follower

/// The network of a genesis with these keys in its `config`.
func network(
    _ config: String, top: String = "", as profile: String? = nil, servedBy clientVersion: String? = nil
) throws -> EthereumNetwork {
    let folder = try TemporaryFolder()
    defer { withExtendedLifetime(folder) {} }
    let text = "{'config': {'chainId': 1337, \(config)}, 'gasLimit': '0x1c9c380', \(top)}".replacing("'", with: "\"")
    var node = RemoteIdentity(name: "node")
    node.clientVersion = clientVersion
    return try GenesisDocument(file: try folder.write(text, to: "genesis.json"))
        .network(as: profile.flatMap { ClientProfile($0) }, servedBy: [node]).network
}

/// Which client's rules are chosen, and the rules that no recording shows.
struct ClientProfileTests {
    /// The forks up to Berlin, as geth and GoQuorum require them.
    static let forks = """
        'homesteadBlock': 0, 'eip150Block': 0, 'eip158Block': 0, 'byzantiumBlock': 0, 'constantinopleBlock': 0, \
        'istanbulBlock': 0, 'berlinBlock': 0
        """
    private static let one = "0x1111111111111111111111111111111111111111"

    @Test(arguments: [
        ("besu/v24.1.0/linux-x86_64/openjdk-java-17", "besu@24.1.0"),
        ("besu/validator1/v25.4-develop-1a2b3c/linux-x86_64/openjdk-java-21", "besu@25.4"),
        ("Geth/v1.9.7-stable/linux-amd64/go1.15.11", "geth@1.9.7"),
        ("Geth/v1/v1.10.3-stable-8f2c(quorum-v24.4.1)/linux-amd64/go1.15.11", "goquorum@24.4.1"),
        ("Nethermind/v1.25.4/linux-x64/dotnet8.0.2", nil), ("", nil),
    ])
    func `a client is recognized by its version string`(text: String, profile: String?) {
        #expect(ClientProfile(clientVersion: text)?.description == profile)
    }

    @Test func `a profile is a name with an optional version`() {
        #expect(
            ["Besu", "GoQuorum@v21.1", "geth@1.13.15"].map { ClientProfile($0)?.description } == [
                "besu", "goquorum@21.1", "geth@1.13.15",
            ])
        #expect(["", "@", "parity", "besu@", "besu@new", "geth@1.2.3.4"].allSatisfy { ClientProfile($0) == nil })
    }

    @Test(arguments: [
        ("\(forks), 'clique': {'period': 1}", nil, "geth"),
        ("\(forks), 'clique': {'blockperiodseconds': 1}", nil, "besu"),
        ("\(forks), 'qbft': {}", nil, "besu"), ("\(forks), 'qbft': {}, 'isQuorum': true", nil, "goquorum"),
        ("\(forks), 'qbft': {}", "Geth/v1.10.3-stable(quorum-v24.4.1)/linux", "goquorum@24.4.1"),
        ("\(forks), 'ibft2': {}", "Geth/v1.10.3-stable(quorum-v24.4.1)/linux", "besu"),
    ])
    func `the node decides among the clients that can run the genesis`(config: String, node: String?, profile: String)
        throws
    {
        #expect(try network(config, servedBy: node).profile == profile)
    }

    @Test(arguments: [("'unitPrice': 0, 'istanbul': {}", nil), ("'istanbul': {}", "Kaia/v1.0.3/linux-amd64/go1.22")])
    func `Klaytn and Kaia are not read as Ethereum networks`(config: String, node: String?) {
        let problem = #expect(throws: ImportProblem.self) { try network(config, servedBy: node) }
        #expect({ if case .klaytn = problem { true } else { false } }())
    }

    @Test func `a key that no client has is a caveat from where it may apply`() throws {
        let found = try network(
            """
            'berlinBlock': 0, 'qbft': {'turbo': true, '_comment': ''}, 'atlantisBlock': 7, 'atlantisTime': 9, \
            'txnSizeLimit': 64, 'evmStackSize': 2048
            """)
        #expect(found.caveats.map(\.scope) == [.heights(7...Height.max), .everything, .everything])
        #expect(found.rules.unknownHardforks == [UnknownHardfork("atlantis", from: .time(9))])
        #expect(try network("'berlinBlock': 0, 'qbft': {}, 'evmStackSize': 1024").caveats.isEmpty)
    }

    // MARK: Besu

    private func header(_ number: Height, of network: EthereumNetwork) -> EthereumHeader {
        var header = network.genesis.header
        header.number = number
        return header
    }

    @Test func `in Besu larger contracts leave the initcode limit, and zero fees include blobs`() throws {
        let found = try network(
            "'londonBlock': 0, 'cancunTime': 0, 'zeroBaseFee': true, 'contractSizeLimit': 100000, 'qbft': {'pertxgaslimit': 0}"
        )
        let block = BlockEnvironment(header(1, of: found), under: found.rules)
        #expect(block.codeBytesMax == 100_000 && block.initCodeBytesMax == 49_152 && block.blobBaseFee == 0)
        #expect(found.rules.permissioned?[1].transactionGasMax == .max)
    }

    @Test func `in Besu a later London starts with the named fee, and may double the gas limit`() throws {
        let config = "'berlinBlock': 0, 'londonBlock': 1, 'qbft': {}"
        #expect(try network(config).genesis.header.baseFeePerGas == nil)
        let found = try network(config, top: "'baseFeePerGas': '0x7', 'difficulty': 1")
        #expect(found.genesis.header.baseFeePerGas == 7)
        func fault(gasLimit: Gas, fee: UInt256) -> EthereumRule? {
            var header = header(1, of: found)
            (header.parentHash, header.gasLimit, header.baseFeePerGas) = (found.genesis.hash, gasLimit, fee)
            let block = EthereumBlock(header: header, transactions: [], withdrawals: nil)
            do throws(EthereumFault) {
                try checkSealed(block, after: found.genesis.header, hash: found.genesis.hash, under: found.rules)
                return nil
            } catch {
                return error.rule
            }
        }
        #expect(fault(gasLimit: 30_000_000, fee: 7) == nil && fault(gasLimit: 60_000_000, fee: 7) == nil)
        #expect(fault(gasLimit: 45_000_000, fee: 7) == .gasLimit && fault(gasLimit: 30_000_000, fee: 8) == .baseFee)
    }

    @Test func `Besu makes system calls under QBFT by its version and the addresses in the genesis`() throws {
        let config = "'londonBlock': 0, 'pragueTime': 0, 'qbft': {}"
        let (latest, old) = (
            try network(config).rules.systemCalls, try network(config, as: "besu@25.4").rules.systemCalls
        )
        #expect(!latest.recordsHistory && !latest.collectsRequests && old.recordsHistory && !old.collectsRequests)
        let keys = ["deposit", "withdrawalRequest", "consolidationRequest"].map {
            "'\($0)ContractAddress': '\(Self.one)'"
        }
        let named = try network(config + ", " + keys.joined(separator: ", ")).rules.systemCalls
        #expect(named.recordsHistory && named.collectsRequests && named.withdrawals.hex == Self.one)
    }

    @Test func `only Besu pads a short address, and it pays the zero address`() throws {
        let alloc = "'alloc': {'0x12': {'balance': '1'}}"
        let found = try network("'berlinBlock': 0, 'qbft': {'miningbeneficiary': '\(Address.zero)'}", top: alloc)
        #expect(found.accounts.map(\.address) == [Address(lastBytesOf: Hash32(0, 0, 0, 0x12))])
        #expect(found.rules.permissioned?[1].beneficiary == .zero)
        #expect(throws: ImportProblem.self) { try network(Self.forks, top: alloc) }
    }

    // MARK: GoQuorum

    @Test func `GoQuorum asks a contract only in contract mode, from the block after the transition`() throws {
        let found = try network(
            """
            \(Self.forks), 'isQuorum': true, 'qbft': {'validatorcontractaddress': '\(Self.one)'}, \
            'transitions': [{'block': 5, 'validatorselectionmode': 'contract'}]
            """)
        #expect(found.seals?.contract[5] == .some(nil) && found.seals?.contract[6]?.hex == Self.one)
    }

    @Test func `GoQuorum's validators may be listed in the config instead of the extra data`() throws {
        let found = try network("\(Self.forks), 'isQuorum': true, 'qbft': {'validators': ['\(Self.one)']}")
        #expect(found.genesisDoubt == nil && found.seals?.overrides[1]?.map(\.hex) == [Self.one])
    }

    @Test(arguments: [true, false])
    func `a private transaction pays its intrinsic gas once gas has a price`(isPriced: Bool) throws {
        let config =
            "\(Self.forks), 'isQuorum': true, 'qbft': {}, 'transitions': [{'block': 0, 'gasPriceEnabled': \(isPriced)}]"
        var chain = try MadeChain(.qbft, under: try #require(try network(config).rules.permissioned?[1]))
        try chain.seal([Landscape.hidden(0, nonce: 0)])
        let balances = Dictionary(uniqueKeysWithValues: chain.sealed.snapshot.map { ($0.address, $0.balance) })
        let fee: UInt256 = isPriced ? 21_000_000_000_000 : 0
        #expect(balances[Landscape.senders[0].address] == 1_000_000_000_000_000_000 - fee)
        #expect(balances[chain.blocks[0].header.beneficiary] ?? 0 == fee && chain.blocks[0].header.gasUsed == 0)
    }
}
