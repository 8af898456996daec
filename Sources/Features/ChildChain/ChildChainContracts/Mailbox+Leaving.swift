import ABI
import Chain
import Crypto
import EVM
import NativeCalls
import Primitives
import Validation

// A frozen chain sends nothing any more. What people had there by its last good block, they take from here.
extension Mailbox {
    func leaving<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(MailboxABI.leave, body: leave),
            SystemFunction(MailboxABI.takeBack, body: takeBack),
            SystemFunction(MailboxABI.lastWord, body: lastWord),
        ]
    }

    /// Pays an account what it had on a frozen chain. Anybody may call this for anybody.
    private func leave<State: StateReader>(
        _ call: inout SystemCall<State>, _ chain: UInt64, _ account: Address, _ header: Bytes, _ witness: [Bytes]
    ) throws(NativeFailure<State.Failure>) {
        let state = try lastGoodState(of: chain, header, witness, &call)
        let found: Account?
        do throws(StateGap) { found = try state.account(account) } catch {
            throw call.reverted("the witness does not show what \(account) had on chain \(chain): \(error)")
        }
        // The same address need not be anybody's here.
        try call.require(found?.hasCode != true, "\(account) is a contract on chain \(chain): it cannot leave")
        let slot = Self.slot(of: account, leaving: chain)
        try call.require(try call.storage(slot).isZero, "\(account) has left chain \(chain) already")
        let balance = found?.balance ?? 0
        try call.require(!balance.isZero, "\(account) had nothing on chain \(chain)")
        let isCovered = try take(balance, from: Lane(to: chain), &call)
        try call.require(isCovered, "chain \(chain) has less than its people have")
        try call.setStorage(slot, to: 1)
        try call.transfer(balance, to: account)
        try call.emit(Self.left, chain, account, balance)
    }

    /// Where it stands that an account has left a chain.
    static func slot(of account: Address, leaving chain: UInt64) -> UInt256 {
        UInt256(keccak256(Bytes("left".utf8) + UInt256(chain).hash.bytes + account.bytes))
    }

    /// Whether an account was a contract on a frozen chain, and a word of its storage: so contracts here can give people back
    /// what they keep for them.
    private func lastWord<State: StateReader>(
        _ call: inout SystemCall<State>, _ chain: UInt64, _ account: Address, _ slot: UInt256, _ header: Bytes,
        _ witness: [Bytes]
    ) throws(NativeFailure<State.Failure>) -> (Bool, UInt256) {
        let state = try lastGoodState(of: chain, header, witness, &call)
        do throws(StateGap) {
            return (try state.account(account)?.hasCode ?? false, try state.storage(account, slot))
        } catch {
            throw call.reverted("the witness does not show slot \(slot) of \(account) on chain \(chain): \(error)")
        }
    }

    /// Gives back letters that a frozen chain has not taken, in their order.
    private func takeBack<State: StateReader>(
        _ call: inout SystemCall<State>, _ chain: UInt64, _ header: Bytes, _ witness: [Bytes], _ encoded: [Bytes]
    ) throws(NativeFailure<State.Failure>) {
        try call.require(try call.storage(Self.senderSlot).isZero, "a letter is being delivered already")
        let (lane, state) = (Lane(to: chain), try lastGoodState(of: chain, header, witness, &call))
        let received: UInt256
        do throws(StateGap) {
            received = try state.storage(Self.address, Lane(to: rules.chainID).slot(.received))
        } catch {
            throw call.reverted("the witness does not show how many letters chain \(chain) has taken: \(error)")
        }
        // What the chain says may be a lie: it cannot have taken more than were sent.
        let sent = try call.storage(lane.slot(.sent))
        let done = min(max(received, try call.storage(lane.slot(.takenBack))), sent).asUInt64 ?? 0
        let previous = done == 0 ? Hash32.zero : try call.storage(lane.slot(ofLetter: done)).hash
        let (letters, hash) = try read(encoded, after: previous, &call)
        let last = done + UInt64(letters.count)
        let known = try call.storage(lane.slot(ofLetter: last))
        try call.require(
            !letters.isEmpty && known == UInt256(hash), "these are not the letters from number \(done + 1) on")
        try call.setStorage(lane.slot(.takenBack), to: UInt256(last))
        let runner: MessageRunner = MessageRunner(ReadRules(rules))
        for (number, letter) in zip((done + 1)..., letters) {
            guard runner.admitsMessage() else {
                try call.setStorage(lane.slot(.takenBack), to: UInt256(number - 1))
                break
            }
            try call.reserve(Self.returnGas + Self.frameGas)
            if tree != nil, letter.answers > 0, !letter.value.isZero, try call.isContract(letter.to, in: state) {
                try call.setStorage(lane.slot(ofSkipped: number), to: 1)
                continue
            }
            guard try take(letter.value, from: lane, &call) else { continue }
            guard letter.answers == 0 else {
                // It was on its way back to somebody down there, who has sent nothing from here.
                try call.transfer(letter.value, to: letter.to)
                continue
            }
            let answer = Letter(
                from: Self.address, to: letter.from, value: letter.value, gas: Self.returnGas,
                data: Self.reason("chain \(chain) is frozen"), answers: number)
            try giveBack(answer, from: lane, on: runner, &call)
        }
        try call.setStorage(Self.senderSlot, to: 0)
    }

    /// The state after the last commitment of a frozen chain.
    func lastGoodState<State: StateReader>(
        of chain: UInt64, _ encoded: Bytes, _ witness: [Bytes], _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> WitnessLedger {
        try call.require(rules.canHaveChildren, "there is no chain below this one")
        let now = call.moment
        let (last, isFinal) = try call.inside(ChainRegistry.self) { (call) throws(NativeFailure<State.Failure>) in
            let child = try ChildChain(chain, &call)
            try call.require(child.terms.isFrozen, "chain \(chain) is not frozen: send a letter from there")
            let last = try child.commitment(child.terms.count - 1, &call)
            return (last, child.isFinal(last, at: now))
        }
        try call.require(isFinal, "block \(last.height) of chain \(chain) is not final yet")
        try call.charge(SystemGas.hashing(encoded.count + witness.reduce(0) { $0 + $1.count }))
        guard let header = try? Header(rlp: encoded), header.hash == last.block else {
            throw call.reverted("expected the header of block \(last.height), the last good one of chain \(chain)")
        }
        return WitnessLedger(root: header.stateRoot, witness: witness)
    }
}
