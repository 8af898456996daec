internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Primitives
internal import ToolProfiles
import Validation

// What the hardfork and the emulated tool add to a genesis.
extension TestnetManifest {
    /// The entries of the chain's rules. A parent accepts no child with an entry that it lacks, so a child has no tool's.
    var options: [FeatureEntry] {
        let isAnvil: Bool = emulation.tool == .anvil && self.parent == nil
        let allowsCode: Bool = emulation.profile.allowsSendersWithCode && self.parent == nil
        let anvils: [FeatureEntry] = isAnvil ? [.extendedOverrides, .lastingZeroBaseFee] : []
        return [self.hardfork.entry, allowsCode ? .sendersWithCode : nil].compactMap(\.self) + anvils
            + continuationEntries
    }

    /// A child chain has the CREATE2 deployer anyway.
    func toolContracts() throws(TestnetError) -> [GenesisAccount] {
        let ofFork: [GenesisAccount] = self.fork == nil ? [] : ForkPredeploys.accounts(under: self.hardfork)
        guard emulation.profile.hasGenesisContracts, self.parent == nil else { return ofFork }
        // A fork has the origin's.
        let hasRequests: Bool = self.hardfork >= .prague && self.fork == nil
        return try Self.toolContracts(deployer: !omitsCreate2Deployer, requests: hasRequests)
            + (pinned?.environment.accounts ?? []) + ofFork
    }

    static func toolContracts(deployer: Bool, requests: Bool) throws(TestnetError) -> [GenesisAccount] {
        do {
            let queues: [GenesisAccount] = try requestContracts.map {
                GenesisAccount(address: try Address(hex: $0.address), nonce: 1, code: try Bytes(hex: $0.code))
            }
            return (deployer ? try DeploymentProxy().genesisAccounts.filter { !$0.code.isEmpty } : [])
                + (requests ? queues : [])
        } catch {
            throw .operation("cannot decode a genesis contract", reason: error.readableDescription)
        }
    }

    /// The code that EIP-7002 and EIP-7251 specify. No block takes requests from their queues.
    private static let requestContracts: [(address: String, code: String)] = [
        (
            "0x00000961ef480eb55e80d19ad83579a64c007002",
            """
            0x3373fffffffffffffffffffffffffffffffffffffffe1460cb5760115f54807fffffffffffffffffffffffffffffffffffffffff\
            ffffffffffffffffffffffff146101f457600182026001905f5b5f82111560685781019083028483029004916001019190604d565b\
            909390049250505036603814608857366101f457346101f4575f5260205ff35b34106101f457600154600101600155600354806003\
            026004013381556001015f35815560010160203590553360601b5f5260385f601437604c5fa0600101600355005b60035460025480\
            82038060101160df575060105b5f5b8181146101835782810160030260040181604c02815460601b81526014018160010154815260\
            20019060020154807fffffffffffffffffffffffffffffffff00000000000000000000000000000000168252906010019060401c90\
            8160381c81600701538160301c81600601538160281c81600501538160201c81600401538160181c81600301538160101c81600201\
            538160081c81600101535360010160e1565b910180921461019557906002556101a0565b90505f6002555f6003555b5f54807fffff\
            ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff14156101cd57505f5b6001546002828201116101e25750\
            505f6101e8565b01600290035b5f555f600155604c025ff35b5f5ffd
            """
        ),
        (
            "0x0000bbddc7ce488642fb579f8b00f3a590007251",
            """
            0x3373fffffffffffffffffffffffffffffffffffffffe1460d35760115f54807fffffffffffffffffffffffffffffffffffffffff\
            ffffffffffffffffffffffff1461019a57600182026001905f5b5f82111560685781019083028483029004916001019190604d565b\
            9093900492505050366060146088573661019a573461019a575f5260205ff35b341061019a57600154600101600155600354806004\
            026004013381556001015f358155600101602035815560010160403590553360601b5f5260605f60143760745fa060010160035500\
            5b6003546002548082038060021160e7575060025b5f5b8181146101295782810160040260040181607402815460601b8152601401\
            81600101548152602001816002015481526020019060030154905260010160e9565b910180921461013b5790600255610146565b90\
            505f6002555f6003555b5f54807fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff14156101735750\
            5f5b6001546001828201116101885750505f61018e565b01600190035b5f555f6001556074025ff35b5f5ffd
            """
        ),
    ]
}
