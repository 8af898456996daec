import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Commands
import Configuration
import Coordination
import Crypto
import EVM
import JSON
import Launcher
import Primitives
import ServiceHost
import ShardAgents
import ShardContracts
import ShardService

/// The duties of the shards' operator, which run in the router's process. It reads what is to do from the root, so it
/// also repairs what a rollback has undone.
struct ShardOperator: Sendable {
    private let network: ShardNetwork
    private let router: ShardRouter
    private let key: AccountKey
    private let root: ChainClient
    private let log: @Sendable (String) -> Void

    private static let interval: Duration = .milliseconds(500)
    /// Without a handover, files and balances are looked at only this often.
    private static let maintenanceInterval: Duration = .seconds(4)
    private static let (stake, rangerFunds): (UInt256, UInt256) = (UInt64(400).klay, UInt64(20).klay)
    /// More than any of its calls takes.
    private static let gas: Gas = 4_000_000

    init(_ network: ShardNetwork, router: ShardRouter, log: @escaping @Sendable (String) -> Void) throws {
        (self.network, self.router, self.log) = (network, router, log)
        (key, root) = (try network.operatorKey(), network.root.chainClient())
    }

    func run() async {
        var (reserves, epoch): ([Hash32?], UInt64?) = ([], nil)
        var maintainedAt: ContinuousClock.Instant = .now
        let follower: ChainFollower = ChainFollower(spacing: Self.interval)
        follower.follow([root])
        await follower.run { _ in
            do {
                let current: [Hash32?] = try await registeredReserves()
                if current != reserves || .now - maintainedAt >= Self.maintenanceInterval {
                    maintainedAt = .now
                    try await maintain()
                }
                reserves = current
                if let last = router.lastEpoch(), last.number != epoch {
                    // The first one may have been balanced before a restart.
                    let isNew: Bool = epoch != nil
                    epoch = last.number
                    if isNew, try network.isBalancing() { try await balance(last.groups, except: last.fixed) }
                }
                router.report(operatorProblem: nil)
            } catch {
                reserves = []
                if !Task.isCancelled { router.report(operatorProblem: error.readableDescription) }
            }
            return StepOutcome(
                wakingOn: .state, orAfter: reserves.isEmpty ? Self.interval : Self.maintenanceInterval / 2)
        }
    }

    private func standing(of number: UInt8) async throws(ChainError) -> (council: Hash32, reserve: Hash32)? {
        do throws(ChainError) {
            let (_, _, council, reserve) = try await root.read(
                ShardRegistryABI.shard, network.rules.chainID(ofShard: number), of: SystemAddress.chainRegistry)
            return (council, reserve)
        } catch {
            guard error.rejection == .reverted else { throw error }
            return nil
        }
    }

    private func registeredReserves() async throws(ChainError) -> [Hash32?] {
        var reserves: [Hash32?] = []
        for number in network.rules.numbers { reserves.append(try await standing(of: number)?.reserve) }
        return reserves
    }

    /// Registers the shards with their rangers and reserves, pays the rangers' gas, and starts a reserve that is called.
    private func maintain() async throws {
        var (calls, exhausted): ([ContractCall], [UInt8]) = ([], [])
        for number in network.rules.numbers {
            let (shard, id) = (try network.shard(number), network.rules.chainID(ofShard: number))
            router.setRangers(try network.rangers(of: number), of: number)
            let rangers: [Address] = shard.relayers.filter { $0.node.role == .ranger }.map(\.key.address)
            let standing = try await standing(of: number)
            if standing == nil {
                calls.append(
                    .registry(ShardRegistryABI.register.data((try shard.genesis().rlp, rangers)), value: Self.stake))
            } else if try await root.rangers(of: id) != rangers {
                calls.append(.registry(RegistryABI.setRangers.data((id, rangers))))
            }
            for ranger in rangers where try await root.balance(of: ranger) < Self.rangerFunds / 4 {
                calls.append(ContractCall(to: ranger, value: Self.rangerFunds))
            }
            let reserve = ReserveCommittee(of: number, in: network)
            guard let council = try await reserve.next(after: standing?.council, report: log) else {
                exhausted.append(number)
                continue
            }
            if council.hash != standing?.reserve {
                calls.append(.registry(ShardRegistryABI.setReserve.data((id, council.rlp))))
            }
        }
        if !calls.isEmpty { try await root.sendAll(calls, from: key, gasLimit: Self.gas) }
        if let number = exhausted.first {
            throw TestnetError.operation(
                "shard \(number) has no standby committee", reason: "its standby validators have taken over")
        }
    }

    private func balance(_ groups: [Balancer.Group], except staying: Set<Address>) async throws {
        var (fixed, cleared): (Set<Address>, Set<Address>) = (staying, [])
        while true {
            let moves: [Balancer.Move] = Balancer.plan(groups, shards: network.rules.count, fixed: fixed)
            guard let move = moves.first(where: { !cleared.contains($0.owner) }) else {
                for move in moves { log("moving \(move.owner) from shard \(move.from) to shard \(move.to)") }
                let calls = moves.map {
                    ContractCall(ShardOrdersABI.move, ($0.owner, $0.from, $0.to), to: SystemAddress.shards)
                }
                if !calls.isEmpty { try await root.sendAll(calls, from: key, gasLimit: Self.gas) }
                return
            }
            let isPinned: Bool = try await root.read(ShardOrdersABI.isPinned, move.owner, of: SystemAddress.shards)
            if !isPinned, try await network.obstacle(toMoving: move.owner, from: move.from) == nil {
                cleared.insert(move.owner)
            } else {
                fixed.insert(move.owner)
            }
        }
    }
}

extension ChainClient {
    /// Why a shard has sent back the order that a transaction on the root has given. Nil if it has not, or not yet.
    func refusal(ofOrderIn receipt: ChainReceipt) async throws -> String? {
        guard let sent = receipt.logs.first(where: { $0.address == SystemAddress.mailbox }) else { return nil }
        var number: UInt64 = 0
        _ = Letter(topics: sent.topics, data: sent.data, number: &number)
        let query = LogQuery(contract: SystemAddress.mailbox, topics: [[MailboxABI.returned.topic], [sent.topics[1]]])
        for log in try await allLogs(matching: query, in: receipt.height...max(receipt.height, height())) {
            guard let (_, _, returned, _, reason) = try MailboxABI.returned.decode(topics: log.topics, data: log.data),
                returned == number
            else { continue }
            return RevertReason(reason).map { "\($0)" } ?? reason.hex
        }
        return nil
    }
}
