import ABI
import Chain
import ChainAccess
import ChildChainContracts
import Crypto
import EVM
import FaultCatalog
import Misconduct
import Primitives
import ShardAgents
import ShardContracts
import Simulator

// The operator, the users, the attackers and the accidents of a run with shards.
extension ShardSimulation {
    private static let attackTime: Duration = .seconds(7)
    private static let outageMilliseconds: ClosedRange<UInt64> = 200...2_500
    /// Longer than the root waits before the reserve may be called.
    private static let stallTime: Duration = .seconds(120)

    /// Registers what the root lacks, also after a rollback, and orders moves.
    mutating func operate() {
        let root: Sight = worlds[0].sight()
        var calls: [ContractCall] = []
        for number in cast.rules.numbers where !root.isRegistered(cast.rules.chainID(ofShard: number)) {
            let rangers: [Address] = ShardCast.rangerKeys[Int(number) - 1].map(\.address)
            let data: Bytes = ShardRegistryABI.register.data((worlds[Int(number)].genesis.rlp, rangers))
            calls.append(ContractCall(to: SystemAddress.chainRegistry, data: data, value: TreeAccounts.childStake))
        }
        let (first, reserve) = (cast.rules.chainID(ofShard: 1), ShardCast.reserveCouncil)
        let standing = root.read(ShardRegistryABI.shard, first, of: SystemAddress.chainRegistry)
        if standing?.2 != reserve.hash, standing?.3 != reserve.hash {
            calls.append(
                ContractCall(ShardRegistryABI.setReserve, (first, reserve.rlp), to: SystemAddress.chainRegistry))
        }
        if calls.isEmpty, now < Self.busyPhase, generator.chance(15) {
            let owner: Address = ShardCast.wallets[generator.chance(40) ? 0 : Int(generator.pick(1...7))].address
            let (from, to) = (audit.index.placement.home(of: owner).shard, generator.oneOf(Array(cast.rules.numbers)))
            calls.append(ContractCall(ShardOrdersABI.move, (owner, from, to), to: SystemAddress.shards))
        }
        for (index, call) in calls.enumerated() {
            worlds[0].send(call, gas: 4_000_000, from: ShardCast.operatorKey, skipping: UInt64(index))
        }
    }

    mutating func disturb() {
        for wallet in ShardCast.wallets.indices where generator.chance(40) { transact(from: wallet) }
        if now >= Self.attackTime { misbehave() }
        if hasFullBlocks, now >= Self.attackTime - .seconds(1) { fillRootBlocks() }
        let level: Int = generator.oneOf(Array(worlds.indices.dropFirst(ownsRoot ? 0 : 1)))
        let (machines, lasting) = (
            Array(worlds[level].machines.indices), Duration.milliseconds(generator.pick(Self.outageMilliseconds))
        )
        switch generator.pick(0...99) {
        case 0..<10:
            let machine: Int = generator.oneOf(machines)
            if worlds[level].machines[machine].isOn {
                worlds[level].befall(.powerCut(machine: machine, lasting: lasting))
            }
        case 10..<14:
            let side = Array(generator.shuffled(machines).prefix(Int(generator.pick(1...UInt64(machines.count - 1)))))
            worlds[level].befall(.partition(side: side, lasting: lasting))
        case 14: worlds[level].befall(.blackout(lasting: lasting))
        case 15 where ownsRoot:
            // Two records for the same era would compete.
            let eras: Set<Hash32> = Set(worlds[0].machines.map(\.disk.eras.identity.genesis))
            guard eras.count == 1, let machine = worlds[0].operatorMachine else { return }
            worlds[0].decide(at: machine, back: generator.pick(0...12), keepsTransactions: generator.chance(30))
        default: return
        }
    }

    package mutating func restartShards(after outage: Duration) {
        for level in worlds.indices.dropFirst() { worlds[level].befall(.blackout(lasting: outage)) }
    }

    /// Sends a few transactions to the shard on which the wallet is active, if there is one.
    private mutating func transact(from wallet: Int) {
        let key: AccountKey = ShardCast.wallets[wallet]
        guard
            let level = worlds.indices.dropFirst().first(where: {
                worlds[$0].sight().read(ShardABI.home, key.address, of: SystemAddress.shards)?.1 == true
            })
        else { return }
        let first: UInt64 = worlds[level].sight().account(key.address).nonce
        // Only a receipt says that every shard knows the contract.
        let hasCounter: Bool = audit.index.blocks.contains { $0.transactions.contains { $0.hash == creation.hash } }
        for nonce in first..<first + generator.pick(1...8) {
            guard wallet != 0 || nonce != 0 else {
                worlds[level].offerToSome(creation)
                continue
            }
            var call = ContractCall(
                to: generator.oneOf(ShardCast.wallets).address, value: UInt256(generator.pick(1...1_000_000)))
            if hasCounter, generator.chance(30) {
                // With data, the counter reverts.
                (call.to, call.data) = (ShardCast.counter, generator.chance(25) ? [1] : [])
                if generator.chance(30) {
                    call = ContractCall(
                        to: SystemAddress.shards, data: ShardABI.send.data((ShardCast.counter, 80_000, call.data, 0)),
                        value: call.value)
                }
            }
            worlds[level].offerToSome(signed(call, nonce: nonce, by: key))
        }
    }

    private var creation: Transaction {
        // PUSH1 length, DUP1, PUSH1 9, PUSH0, CODECOPY, PUSH0, RETURN
        let code: Bytes = SimulatedNetwork.counterCode
        let data: Bytes = [0x60, UInt8(code.count), 0x80, 0x60, 0x09, 0x5f, 0x39, 0x5f, 0xf3] + code
        return signed(ContractCall(to: nil, data: data), nonce: 0, by: ShardCast.wallets[0])
    }

    private func signed(_ call: ContractCall, nonce: UInt64, by key: AccountKey) -> Transaction {
        let content = Transaction.Content(
            chainID: cast.rules.chainID, nonce: nonce, maxFeePerGas: 0, gasLimit: 300_000, to: call.to,
            value: call.value, data: call.data)
        return .signed(content, by: key)
    }

    /// Once, and again if a rollback of the root has come between the order and the block.
    private mutating func misbehave() {
        let (era, height) = (worlds[1].oracle.eras.identity.genesis, worlds[1].sight().height + 2)
        guard attack != .none, worlds[1].oracle.wrongHeight == nil,
            attacked.map({ attack == .forgery && ($0.era != era || $0.height + 4 < height) }) ?? true
        else { return }
        attacked = (height, era)
        guard attack == .forgery else {
            for machine in ShardCast.validators where worlds[1].machines[machine].isOn {
                worlds[1].befall(.powerCut(machine: machine, lasting: Self.stallTime))
            }
            return
        }
        let faults = FaultKind.withoutBlobs.filter {
            $0.levels.contains(.sealed) && $0 != .wrongReward && $0.row.requires != .feePayer
        }
        let injection = Injection(
            fault: generator.oneOf(faults), level: .sealed, height: height, seed: generator.next())
        guard let liars = InjectionCast(injection, in: worlds[1].genesis.council.whole)?.liars else { return }
        worlds[1].order(injection, to: liars)
        worlds[1].record("\(injection.fault.rawValue) is ordered for block \(height)")
    }

    /// Creations that halt at once use all their gas, and outbid everybody until the base fee has risen above their cap.
    private mutating func fillRootBlocks() {
        let (key, price): (AccountKey, UInt256) = (TreeAccounts.bulkSender, 50_000_000_000)
        let (first, share) = (worlds[0].sight().account(key.address).nonce, worlds[0].genesis.gasLimit / 4)
        for nonce in first..<first + 8 {
            let content = Transaction.Content(
                chainID: cast.root.rules.chainID, nonce: nonce, maxPriorityFeePerGas: price, maxFeePerGas: price,
                gasLimit: share, to: nil,
                data: [0xfe])
            worlds[0].offerToSome(.signed(content, by: key))
        }
    }
}
