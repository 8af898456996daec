import ChainAccess
import Crypto
import OffChain
import PlasmaAgents
import Primitives
package import Simulator
import Synchronization

/// A disk whose node can crash during a write, before or after that has become durable.
final class CrashingRecords: DurableRecords {
    let disk = SimulatedRecords()
    private let crash = Mutex<(writes: UInt64, isAfterWrite: Bool)?>(nil)

    static let failure = "the node crashes"

    func planCrash(inWrite number: UInt64, isAfterWrite: Bool) { crash.withLock { $0 = (number, isAfterWrite) } }
    func cancelCrash() { crash.withLock { $0 = nil } }

    func record(_ key: Bytes) -> Bytes? { disk.record(key) }
    func records(startingWith prefix: Bytes) -> [Bytes] { disk.records(startingWith: prefix) }

    func commit(_ writes: [(key: Bytes, value: Bytes?)]) throws(RecordFailure) {
        guard !writes.isEmpty else { return }
        let isAfterWrite: Bool? = crash.withLock { crash in
            crash?.writes -= 1
            return crash?.writes == 0 ? crash.take()?.isAfterWrite : nil
        }
        if isAfterWrite != false { disk.commit(writes) }
        if isAfterWrite != nil { throw RecordFailure(Self.failure) }
    }
}

/// The operator for the duration of the wallets' steps.
private final class SimulatedOperatorLink: OperatorLink {
    let node: Mutex<PlasmaOperator?>
    private let isCensoring: Bool

    init(_ node: PlasmaOperator?, isCensoring: Bool) {
        self.isCensoring = isCensoring
        self.node = Mutex(node)
    }

    func submit(_ transfers: [CoinTransfer]) throws(ChainError) -> [TransferResponse] {
        let responses = node.withLock { node in transfers.compactMap { isCensoring ? .queued : node?.submit($0) } }
        guard responses.count == transfers.count else { throw .unavailable(reason: "the operator is off") }
        return responses
    }

    func entries(_ wanted: [(coin: CoinID, block: UInt64)]) throws(ChainError) -> [Bytes?] {
        guard let node = node.withLock({ $0 }) else { throw .unavailable(reason: "the operator is off") }
        do { return try wanted.map { try node.entry(of: $0.coin, in: $0.block)?.bytes } } catch {
            preconditionFailure("an operator can read what it has written: \(error)")
        }
    }
}

/// Hosts the operator and the wallets that ship.
package struct SimulatedPlasmaNodes: Sendable {
    struct Host<Node: Sendable>: Sendable {
        let name: String
        let key: AccountKey
        let records = CrashingRecords()
        /// Nil while it is off.
        var node: Node?
        /// In milliseconds.
        var offUntil: UInt64 = 0
    }

    let contract: PlasmaContract
    var operatorHost: Host<PlasmaOperator>
    var wallets: [Host<PlasmaWallet>]
    var generator: SeededGenerator
    /// In percent: acceptances of an offer that do not reach the payer.
    var loss: UInt64 = 0
    /// Whether the operator drops the transfers that wallets submit.
    var isCensoring = false
    var lines: [String] = []
    private var now: UInt64 = 0

    /// A wallet that is off for longer would not be watching its coins.
    private static let outageMax: UInt64 = 1_500

    init(
        _ contract: PlasmaContract, operator key: AccountKey, wallets: [(String, AccountKey)],
        generator: SeededGenerator
    ) {
        (self.contract, self.generator, operatorHost) = (contract, generator, Host(name: "operator", key: key))
        self.wallets = wallets.map { Host(name: $0, key: $1) }
    }

    /// Reads every block, also withheld ones.
    var archive: PlasmaOperator {
        do {
            return try PlasmaOperator(key: operatorHost.key, contract: contract, records: operatorHost.records.disk)
        } catch {
            preconditionFailure("an operator can read what it has written: \(error)")
        }
    }

    package var agents: [SimulatedAgentStatus] {
        let all: [(AccountKey, [InclusionObstacle]?)] =
            wallets.map { ($0.key, $0.node?.problems) } + [(operatorHost.key, operatorHost.node?.problems)]
        return all.compactMap { key, problems in
            problems.map { SimulatedAgentStatus(.plasma, key.address, problem: $0.first?.message) }
        }
    }

    package mutating func stopAll() {
        operatorHost.node = nil
        for index in wallets.indices { wallets[index].node = nil }
    }

    /// Does what a host does with the errors of a node, which is started first if its time has come.
    private mutating func run<Node>(
        _ path: WritableKeyPath<Self, Host<Node>>, starting start: (Host<Node>) throws -> Node,
        _ work: (inout Node) async throws -> Void
    ) async {
        let host = self[keyPath: path]
        guard host.offUntil <= now else { return }
        self[keyPath: path].node = nil
        do {
            var node = try host.node ?? start(host)
            do { try await work(&node) } catch {
                if error is RecordFailure { throw error }
                lines.append("\(host.name): \(error)")
            }
            self[keyPath: path].node = node
        } catch {
            precondition("\(error)" == CrashingRecords.failure, "a node can read what it has written: \(error)")
            lines.append("\(host.name) crashes")
            self[keyPath: path].offUntil = now + generator.pick(0...Self.outageMax)
        }
    }

    mutating func withOperator(_ work: (inout PlasmaOperator) async throws -> Void) async {
        await run(
            \.operatorHost,
            starting: { [contract] in try PlasmaOperator(key: $0.key, contract: contract, records: $0.records) }, work)
    }

    mutating func withWallet(_ index: Int, _ work: (inout PlasmaWallet) async throws -> Void) async {
        await run(
            \.wallets[index],
            starting: { [contract] in try PlasmaWallet(key: $0.key, contract: contract, records: $0.records) }, work)
    }

    mutating func step(at milliseconds: UInt64, on view: SimulatedChainView) async {
        now = milliseconds
        let link = SimulatedOperatorLink(operatorHost.node.take(), isCensoring: isCensoring)
        var notes: [String] = []
        for index in generator.shuffled(Array(wallets.indices)) {
            let name = wallets[index].name
            await withWallet(index) { wallet in
                notes += try await wallet.step(on: view, operator: link).map { "\(name): \($0)" }
                notes += wallet.takeEvents().map { "\(name): \($0.kind.rawValue) \($0.coin.coinText)" }
            }
        }
        operatorHost.node = link.node.withLock { $0.take() }
        await withOperator { notes += try await $0.step(on: view).map { "operator: \($0)" } }
        for index in wallets.indices { await deliverOffers(of: index, on: view) }
        lines += notes
    }

    private mutating func deliverOffers(of payer: Int, on view: SimulatedChainView) async {
        var offers: [CoinOffer] = []
        await withWallet(payer) { offers = try $0.dueOffers { _ in true } }
        for offer in offers {
            guard await receive(offer, on: view), !generator.chance(loss) else { continue }
            await withWallet(payer) { try $0.noteDelivery(of: offer) }
        }
    }

    /// - Returns: Whether the recipient has accepted the coin.
    mutating func receive(_ offer: CoinOffer, on view: SimulatedChainView) async -> Bool {
        guard let index = wallets.firstIndex(where: { $0.key.address == offer.recipient.owner }) else { return false }
        var isAccepted = false
        await withWallet(index) { isAccepted = try await $0.receive(offer, on: view) == nil }
        return isAccepted
    }
}
