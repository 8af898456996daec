package import ABI
import Chain
import EVM
import NativeCalls
package import Primitives

/// The functions of contracts/RewardToken.vy that the program reads.
package enum RewardTokenABI {
    package static let name: ABIMethod<Void, String> = .view("name", returns: "name")
    package static let symbol: ABIMethod<Void, String> = .view("symbol", returns: "symbol")
    package static let perBlock: ABIMethod<Void, UInt256> = .view("perBlock", returns: "amount")
    package static let totalSupply: ABIMethod<Void, UInt256> = .view("totalSupply", returns: "amount")
    package static let balanceOf: ABIMethod<Address, UInt256> = .view("balanceOf", "owner", returns: "amount")
    package static let earnerCount: ABIMethod<Void, UInt64> = .view("earnerCount", returns: "count")
    package static let earners: ABIMethod<UInt256, Address> = .view("earners", "index", returns: "account")
    package static let earned: ABIMethod<Address, UInt256> = .view("earned", "account", returns: "amount")
}

// What the `rewardTokens` amendment adds to a parent. Registration installs a child's token and bridge, so there is no
// moment at which a child can be frozen and its rewards cannot be withdrawn.
extension ChainRegistry {
    /// The price of CREATE. The code is not charged by the byte, because all children share one copy.
    private static let installationGas: Gas = 32_000

    func rewardTokenView<State: StateReader>() -> SystemFunction<State> {
        SystemFunction(RegistryABI.rewardToken) {
            (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
            let contracts: RewardContracts = .init(parent: rules.chainID, child: id)
            let isAbsent: Bool = try call.storage(ChildChain.slot(.hasRewardToken, of: id)).isZero
            return isAbsent ? (Address.zero, Address.zero) : (contracts.token, contracts.bridge)
        }
    }

    func installRewardToken<State: StateReader>(
        of genesis: Genesis, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        guard let contracts = RewardContracts(of: genesis.rules) else { return }
        guard genesis.rules.parent?.parentID == rules.chainID, let code = contracts.code(in: genesis) else {
            throw call.reverted("the reward token is for another parent chain")
        }
        try call.require(rules.hardfork >= .cancun, "a reward token needs the hardfork cancun or a later one")
        for account in RewardContracts.accounts(under: genesis.rules, code: code, onParent: true) {
            // A state file or a fork can bring the token of an earlier child with this chain id.
            let isTaken: Bool = try call.hasCode(account.address)
            try call.require(!isTaken, "chain id \(genesis.rules.chainID) has had a reward token here: use another id")
            let slotGas: Gas = SystemGas.coldSlot + SystemGas.storeNew
            try call.charge(Self.installationGas + Gas(account.storage.count) * slotGas)
            try call.amend { (journal) throws(State.Failure) in
                var fields: Account = try journal.account(account.address) ?? Account()
                fields.nonce = account.nonce
                try journal.setAccount(account.address, to: fields)
                try journal.setCode(account.address, to: account.code)
                for word in account.storage { try journal.setStorage(account.address, word.slot, to: word.value) }
            }
        }
        try call.setStorage(ChildChain.slot(.hasRewardToken, of: genesis.rules.chainID), to: 1)
        // The constructor of a bridge marks it as an escrow in the same way.
        try call.inside(Mailbox.self) { (call) throws(NativeFailure<State.Failure>) in
            try call.setStorage(ExitProof.beneficiarySlot(of: contracts.bridge), to: UInt256(Mailbox.address))
        }
    }
}
