import ABI
import Chain
import ChainAccess
import ChildChainContracts
import Crypto
import EVM
import NativeCalls
import Primitives
import ShardAgents
import ShardContracts
import SystemContracts
import Testing
import Validation

@testable import ShardSimulator
@testable import Simulator

/// What the contracts refuse. The simulation has the paths that honest agents take.
struct ShardRuleTests {
    private var run: ShardSimulation
    private let stranger = TreeAccounts.attacker.address

    /// The shards are registered, and have final blocks.
    init() async {
        run = await ShardSimulation(seed: Seed(1), keepsTrace: false)
        while run.now < .seconds(6) { _ = await run.step() }
    }

    private func succeeds(_ call: ContractCall, from sender: Address, on level: Int) throws -> Bool {
        let view = try #require(run.worlds[level].clientView())
        return (try? view.estimateGas(of: call, from: sender)) != nil
    }

    @Test func `only the operator registers a reserve, moves and pins`() throws {
        let (id, wallet) = (run.cast.rules.chainID(ofShard: 2), ShardCast.wallets[1].address)
        for call in [
            ContractCall(
                ShardRegistryABI.setReserve, (id, ShardCast.reserveCouncil.rlp), to: SystemAddress.chainRegistry),
            ContractCall(ShardOrdersABI.move, (wallet, 1, 2), to: SystemAddress.shards),
            ContractCall(ShardOrdersABI.pin, (wallet, true), to: SystemAddress.shards),
        ] {
            #expect(try succeeds(call, from: ShardCast.operatorKey.address, on: 0))
            #expect(try !succeeds(call, from: stranger, on: 0))
        }
    }

    @Test func `a vote needs a ranger and the root's era`() throws {
        let (id, ranger) = (run.cast.rules.chainID(ofShard: 1), ShardCast.rangerKeys[0][0].address)
        let era = run.worlds[0].oracle.eras.latest?.era ?? 0
        func vote(in era: UInt64) -> ContractCall {
            ContractCall(ShardRegistryABI.attest, (id, era, [.zero], [], [], []), to: SystemAddress.chainRegistry)
        }
        #expect(try succeeds(vote(in: era), from: ranger, on: 0))
        #expect(try !succeeds(vote(in: era + 1), from: ranger, on: 0))
        #expect(try !succeeds(vote(in: era), from: stranger, on: 0))
    }

    @Test func `a live shard cannot be replaced, closed, held up, or left without rangers`() throws {
        let (id, registry) = (run.cast.rules.chainID(ofShard: 1), SystemAddress.chainRegistry)
        let owner = ShardCast.operatorKey.address
        #expect(try succeeds(ContractCall(RegistryABI.setRangers, (id, [stranger]), to: registry), from: owner, on: 0))
        for call in [
            ContractCall(ShardRegistryABI.replaceCommittee, id, to: registry),
            ContractCall(RegistryABI.forceClose, (id, .max), to: registry),
            ContractCall(RegistryABI.setRangers, (id, []), to: registry),
            ContractCall(to: registry, data: RegistryABI.demand.data((id, 1)), value: RegistryCall.demandPrice),
        ] {
            #expect(try !succeeds(call, from: owner, on: 0))
        }
    }

    @Test func `nobody but the chain forwards, settles or begins a move`() throws {
        let wallet = ShardCast.wallets[1].address
        let level = Int(run.audit.index.placement.home(of: wallet).shard)
        func send(to target: Address) -> Bytes { ShardABI.send.data((target, 0, [], 0)) }
        #expect(try succeeds(ContractCall(to: SystemAddress.shards, data: send(to: stranger)), from: wallet, on: level))
        for data in [
            ShardHooks.forward.data((wallet, stranger, 1, 0, [])),
            ShardHooks.settle.data(([], [stranger], [wallet], [])),
            send(to: SystemAddress.mailbox), ShardABI.advanceMove.data((stranger, stranger, [])),
        ] {
            #expect(try !succeeds(ContractCall(to: SystemAddress.shards, data: data), from: wallet, on: level))
        }
    }

    @Test func `a shard includes only the transactions of its own accounts`() throws {
        let (rules, key) = (run.cast.rules, ShardCast.wallets[1])
        let content = Transaction.Content(chainID: rules.chainID, nonce: 0, maxFeePerGas: 0, to: stranger)
        let candidate = SentTransaction(.signed(content, by: key), from: key.address)
        for number in rules.numbers {
            let origin = run.worlds[Int(number)].origin
            let ancestry = Ancestry(after: origin.block, council: origin.spec.genesis.council, under: origin.spec.rules)
            let request = BuildRequest(
                ancestry: ancestry, beneficiary: .zero, timestampMilliseconds: World.epoch, candidates: [candidate])
            let built = try build(request, reading: origin.ledger, on: origin.spec)
            #expect(built.block.transactions.count == (number == rules.defaultHome(of: key.address) ? 1 : 0))
        }
    }

    @Test func `a seed determines its run`() async {
        let (first, second) = (await Simulation.runShards(seed: Seed(2)), await Simulation.runShards(seed: Seed(2)))
        #expect(first.violation == nil && first.digest == second.digest)
    }
}
