package import Chain
package import ChainAccess
package import Crypto
import EVM
import Lab
package import Misconduct
import Node
package import Primitives
import Ranger

// What users, agents and the operator of a chain tree do with one of its chains.
extension World {
    /// The first ranger. It is always honest.
    package var ranger: Int { scenario.council }

    /// Hands a transaction to two machines that are up.
    package mutating func offerToSome(_ transaction: Transaction) {
        let running = machines.indices.filter { machines[$0].isOn }
        guard !running.isEmpty else { return }
        for _ in 0..<2 { offer(transaction.envelope, at: generator.oneOf(running)) }
    }

    /// Sends `call` without following it. Nothing happens if an earlier transaction of the account is still pending.
    package mutating func send(_ call: ContractCall, gas: Gas, from key: AccountKey, skipping nonces: UInt64 = 0) {
        let nonce = sight().account(key.address).nonce + nonces
        offerToSome(.signed(SimulatedNetwork.content(of: call, nonce: nonce, gas: gas, under: genesis.rules), by: key))
    }

    private var currentMachines: [Int] {
        machines.indices.filter { machines[$0].isOn && machines[$0].disk.eras.identity == oracle.eras.identity }
    }

    /// The honest machines of the latest era that have stopped at a fault.
    package var stoppedMachines: [Int] {
        currentMachines.filter { machines[$0].node?.standstill?.1.fault ?? .zero != .zero && isHonest($0) }
    }

    private func isHonest(_ index: Int) -> Bool { !oracle.liars.contains(machines[index].address) }

    /// The node that a client with failover uses: one that has stopped at a fault, and otherwise the furthest.
    package func clientView() -> SimulatedChainView? {
        view(ofFurthest: stoppedMachines) ?? view(ofFurthest: Array(machines.indices))
    }

    /// An honest machine of the latest era, which can decide a rollback.
    package var operatorMachine: Int? {
        currentMachines.filter(isHonest).max { machines[$0].chain.lastHeight < machines[$1].chain.lastHeight }
    }

    /// Calls cheat codes at the operator's machine.
    ///
    /// - Returns: Whether a block has applied them. Nil if no node takes them.
    @discardableResult
    package mutating func cheat(_ changes: [Override.Change]) -> (@Sendable (World) -> Bool)? {
        guard let machine = operatorMachine, let overrides = submit(changes, to: machine) else { return nil }
        return {
            $0.oracle.sealedBlocks.contains { $0.block.extension.cheats.overrides.contains(where: overrides.contains) }
        }
    }

    /// Calls cheat codes at one machine. Nil if its node does not take them.
    @discardableResult
    mutating func submit(_ changes: [Override.Change], to machine: Int) -> [Override]? {
        guard let overrides = machines[machine].node?.numbered(changes) else { return nil }
        deliver(.overridden(overrides), to: machine)
        return overrides
    }

    /// Orders a fault. Only `offenders` get the order, so nobody else can become guilty if the council changes first.
    package mutating func order(_ injection: Injection, to offenders: [Address]) {
        // Slashing may leave a faulty proposer alone in the council, and then it seals its own proposal.
        oracle.laxHeights.insert(injection.height)
        oracle.liars.formUnion(offenders)
        for index in machines.indices where machines[index].isOn && offenders.contains(machines[index].address) {
            if injection.isDurable { machines[index].disk.injections.append(injection) }
            agenda.plan(.order(injection, machine: index, life: machines[index].life), at: now)
        }
    }

    /// Replaces the chain by an earlier copy, and starts it in a new era as `snapshot restore` does.
    package mutating func restore(_ saved: World, at time: Duration) {
        let history = (trace, digest, reached, generator)
        self = saved
        ((trace, digest, reached, generator), now, partition) = (history, time, nil)
        for index in machines.indices { powerOff(index) }
        let current = machines.indices.filter { machines[$0].disk.eras.identity == oracle.eras.identity }
        let heads = current.map {
            (height: machines[$0].disk.store.tail.height, isHalted: machines[$0].disk.frozen != nil)
        }
        let source = current[RestorePoint.node(among: heads) ?? 0]
        var eras = machines[source].disk.eras
        let height = machines[source].chain.lastHeight
        eras.begin(
            signed(
                eras.next(
                    from: height, hash(at: height, of: source), council(at: height + 1, of: source),
                    decidedAt: wallClock, keepsTransactions: false)))
        for index in machines.indices { rollBack(by: eras, at: index) }
        for index in machines.indices { boot(index) }
    }
}
