import ABI
import Chain
import ChainAccess
import Crypto
import EVM
import EconomyContracts
import Primitives
import Validation

/// A contract call that the staking agent may send.
struct AgentCall {
    let contract: Address
    let data: Bytes
    var value: UInt256 = 0

    static func register(bond: UInt256) -> AgentCall {
        AgentCall(contract: SystemAddress.rangers, data: RangerCall.register, value: bond)
    }

    static func commit(_ hash: Hash32) -> AgentCall {
        AgentCall(contract: SystemAddress.rangers, data: RangerCall.commit(hash))
    }

    static func claim(_ proof: Bytes, council: Bytes) -> AgentCall {
        AgentCall(contract: SystemAddress.rangers, data: RangerCall.claim(proof, council: council))
    }

    static func recordRecovery(_ record: RecoveryRecord) -> AgentCall {
        AgentCall(contract: SystemAddress.rangers, data: RangersABI.recordRecovery.data(record.rlp))
    }

    static func watch(
        _ question: WatchQuestion, header: Header, _ blockExtension: BlockExtension, _ list: BlockAccessList
    ) -> AgentCall {
        let recording = RecordingAccessList(list)
        let count = list.entries.count
        if count > 0 { recording.touch(question.position(among: count)) }
        recording.touch(count)
        return AgentCall(
            contract: SystemAddress.rangers,
            data: RangerCall.watch(header, blockExtension, entries: UInt64(count), nodes: recording.witness.nodes))
    }

    static func announceDrill(_ commitment: Hash32, by node: Address, _ signature: NodeSignature) -> AgentCall {
        AgentCall(contract: SystemAddress.rangers, data: RangerCall.announceDrill(by: node, commitment, signature))
    }

    static func openDrill(_ header: Header, _ secret: Hash32, by node: Address) -> AgentCall {
        AgentCall(contract: SystemAddress.rangers, data: RangerCall.openDrill(by: node, header, secret: secret))
    }

    static func answerRollCall(_ place: UInt64, _ sealed: CertifiedHeader, _ council: Council) -> AgentCall {
        AgentCall(contract: SystemAddress.contributions, data: RollCallAnswer(place, sealed, council).call)
    }

    /// - Parameter gasUsed: By the call alone, when it was tried.
    func transaction(
        by key: AccountKey, nonce: UInt64, under rules: ChainRules, fees: FeeOffer, gasUsed: Gas, gasMax: Gas
    ) -> Transaction {
        var content = Transaction.Content(
            ContractCall(to: contract, data: data, value: value), chainID: rules.chainID, nonce: nonce,
            gasLimit: gasMax,
            fees: fees)
        // What the call itself takes may grow a little until it runs; refunds come only afterwards.
        let known = Transaction.signed(content, by: key)
        // Osaka's prices also cover the hardforks before it.
        let fork: Fork = max(rules.fork, .osaka)
        let needed: Gas = known.intrinsicGas(at: fork, from: key.address) + gasUsed + gasUsed / 4 + 20_000
        content.gasLimit = min(gasMax, max(needed, known.floorGas(at: fork, from: key.address)))
        return .signed(content, by: key)
    }
}
