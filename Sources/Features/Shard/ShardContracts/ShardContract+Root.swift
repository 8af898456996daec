import ABI
import Chain
import ChildChainContracts
import EVM
import NativeCalls
import Primitives
import Validation

// Contracts on a shard see the height, the time and the block hashes of the root.

extension ShardContract {
    typealias RootInstant = (height: Height, timestamp: UInt64)

    /// For each block hash that is cleared, or looked for in a witness.
    private static let hashGas: Gas = 500

    func rootFunctions<State: StateReader>() -> [SystemFunction<State>] {
        let plain: SystemFunction<State> = SystemFunction(ShardABI.noteRootHeader) {
            (call: inout SystemCall<State>, header: Bytes, council: Bytes) throws(NativeFailure<State.Failure>) in
            _ = try follow(lanes.rootHeader(header, council: council, &call), [], &call)
        }
        let withHashes: SystemFunction<State> = SystemFunction(ShardABI.noteRootHashes) {
            (call: inout SystemCall<State>, header: Bytes, council: Bytes, witness: [Bytes]) throws(NativeFailure<
                State.Failure
            >) in
            try call.charge(SystemGas.hashing(witness.reduce(0) { $0 + $1.count }))
            _ = try follow(lanes.rootHeader(header, council: council, &call), witness, &call)
        }
        return shard.hasIsolatedMessages ? [plain, withHashes] : [plain]
    }

    /// Takes in a sealed header of the root, which may be older than the newest known one.
    ///
    /// - Parameter witness: It may prove slots of the root's history contract.
    func follow<State: StateReader>(_ header: Header, _ witness: [Bytes], _ call: inout SystemCall<State>)
        throws(NativeFailure<State.Failure>) -> RootInstant
    {
        let known: Height = try call.storage(DirectoryEntry.rootHeightSlot).truncatedToUInt64
        let newest: Height = max(header.number, known)
        try call.setStorage(DirectoryEntry.rootHeightSlot, to: UInt256(newest))
        guard shard.hasIsolatedMessages else { return (newest, call.block.timestamp) }
        // `call.block` has the offset of the transaction's start, so a second call would add the same jump again.
        try call.require(call.caller == call.origin, "a contract cannot submit headers of the root")
        let now: UInt64 = max(header.timestamp, call.block.timestamp)
        try call.setStorage(
            RootSlots.clockOffset, to: call.storage(RootSlots.clockOffset) &+ UInt256(now - call.block.timestamp))
        let first: Height = max(
            try call.storage(RootSlots.firstMissingHash).truncatedToUInt64, newest - min(newest, RootSlots.hashesMax))
        try call.charge(Self.hashGas * (newest + 1 - first))
        let state: WitnessLedger = WitnessLedger(
            root: header.stateRoot, witness: first + 1 < header.number ? witness : [])
        try call.unmetered { (call) throws(NativeFailure<State.Failure>) in
            var missing: Height = newest + 1
            // The slot of a new height still has the hash of an old one.
            for height in first..<newest + 1 where try call.storage(RootSlots.hash(of: height)).isZero || height > known
            {
                let hash: UInt256 = Self.hash(of: height, by: header, state)
                try call.setStorage(RootSlots.hash(of: height), to: hash)
                if hash.isZero { missing = min(missing, height) }
            }
            try call.setStorage(RootSlots.firstMissingHash, to: UInt256(missing))
        }
        return (newest, now)
    }

    /// Zero unless the header or the witness of its state shows it.
    private static func hash(of height: Height, by header: Header, _ state: WitnessLedger) -> UInt256 {
        guard height < header.number else { return height == header.number ? UInt256(header.hash) : 0 }
        if height + 1 == header.number { return UInt256(header.parentHash) }
        return (try? state.storage(SystemAddress.history, Predeploys.historySlot(of: height))) ?? 0
    }
}
