import ABI
import Chain
import Crypto
import EVM
import NativeCalls
import Primitives
import Validation

/// Calls and value to the chains above and below this one, and from them.
///
/// Letters of one chain to another arrive in their order, each once. Whoever brings them shows by a header that is final
/// there what they hash to; so anybody can, and nobody has to be trusted. A letter whose call fails goes back, with its value
/// and the reason.
///
/// All KLAY is that of the chain at the top: what goes down stays here in the meantime.
struct Mailbox: SystemContract {
    static let name = "Mailbox"
    static let address = SystemAddress.mailbox
    static let events = [
        sent.declaration, delivered.declaration, returned.declaration, followed.declaration, left.declaration,
    ]

    static let sent = ContractEvent<UInt64, Address, UInt64, Address, UInt256, UInt64, Bytes, UInt64>(
        "Sent", .indexed("chain"), .indexed("from"), .plain("number"), .plain("to"), .plain("value"), .plain("gas"),
        .plain("data"), .plain("answers"))
    static let delivered = ContractEvent<UInt64, Address, UInt64, Bool, Bytes>(
        "Delivered", .indexed("chain"), .indexed("to"), .plain("number"), .plain("succeeded"), .plain("output"))
    static let returned = ContractEvent<UInt64, Address, UInt64, UInt256, Bytes>(
        "Returned", .indexed("chain"), .indexed("from"), .plain("number"), .plain("value"), .plain("reason"))
    private static let followed = ContractEvent<UInt64, Hash32>("Followed", .plain("height"), .plain("council"))

    static let left = ContractEvent<UInt64, Address, UInt256>(
        "Left", .indexed("chain"), .indexed("account"), .plain("value"))

    /// Letters that one call may bring.
    static let deliveredMax = 256
    /// What it takes beside a letter's own gas to note how it ended, and to send it back.
    static let frameGas: Gas = 60_000
    /// What a contract may spend that is told that its letter has failed.
    static let returnGas: Gas = 200_000
    /// Who has sent the letter that is being delivered.
    static let senderSlot: UInt256 = 1
    /// The hash of the council at the top, where it is not the one that the genesis names any more.
    static let councilSlot: UInt256 = 2
    static let followedSlot: UInt256 = 3

    let rules: ChainRules
    let scheme: any SignatureScheme
    let tree: ChainTreeRules?
    let shards: ShardRules?
    let policy: TransactionPolicy

    init(_ rules: ChainRules, verifying scheme: any SignatureScheme) {
        (self.rules, self.scheme, tree, shards) = (rules, scheme, rules.tree, rules.shards)
        policy = TransactionPolicy(rules)
    }

    var amendedEvents: [ABIEvent] {
        tree == nil ? [] : [Self.followedRecovery.declaration, MailboxABI.beneficiarySet.declaration]
    }

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(MailboxABI.send, body: send),
            SystemFunction(MailboxABI.deliver, body: deliver),
            SystemFunction(MailboxABI.follow, body: follow),
            SystemFunction(MailboxABI.sender) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                let word = try call.storage(Self.senderSlot)
                return ((word >> 160).asUInt64 ?? 0, Address(lastBytesOf: word.hash))
            },
            SystemFunction(MailboxABI.lane) {
                (call: inout SystemCall<State>, chain: UInt64) throws(NativeFailure<State.Failure>) in
                let lane = Lane(to: chain)
                return (
                    try call.storage(lane.slot(.sent)).asUInt64 ?? 0,
                    try call.storage(lane.slot(.received)).asUInt64 ?? 0,
                    try call.storage(lane.slot(.held))
                )
            },
        ] + leaving() + amendedFunctions()
    }

    private func amendedFunctions<State: StateReader>() -> [SystemFunction<State>] {
        tree == nil ? [] : recoveries() + descendantExits() + contractExits()
    }

    // MARK: Out

    private func send<State: StateReader>(
        _ call: inout SystemCall<State>, _ chain: UInt64, _ to: Address, _ gas: UInt64, _ data: Bytes
    ) throws(NativeFailure<State.Failure>) -> UInt64 {
        try call.require(
            data.count <= Letter.dataMax, "a letter has at most \(Letter.dataMax) bytes, not \(data.count)")
        try call.require(gas <= Letter.gasMax, "a letter has at most \(Letter.gasMax) gas, not \(gas)")
        if chain != rules.parent?.parentID {
            try call.require(rules.canHaveChildren, "chain \(chain) is not above this one, and there is none below")
            let child = try call.inside(ChainRegistry.self) { (call) throws(NativeFailure<State.Failure>) in
                try ChildChain(chain, &call)
            }
            try call.require(!child.terms.isFrozen, "chain \(chain) is frozen, or was closed")
        }
        let letter = Letter(from: call.caller, to: to, value: call.value, gas: gas, data: data)
        try part(with: call.value, to: Lane(to: chain), &call)
        return try post(letter, on: Lane(to: chain), &call)
    }

    func post<State: StateReader>(
        _ letter: Letter, on lane: Lane, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt64 {
        let last = try call.storage(lane.slot(.sent)).asUInt64 ?? 0
        let previous = last == 0 ? Hash32.zero : try call.storage(lane.slot(ofLetter: last)).hash
        try call.charge(SystemGas.hashing(letter.data.count + 160))
        try call.setStorage(lane.slot(ofLetter: last + 1), to: UInt256(letter.hash(after: previous)))
        try call.setStorage(lane.slot(.sent), to: UInt256(last + 1))
        try call.emit(
            Self.sent, lane.chain, letter.from, last + 1, letter.to, letter.value, letter.gas, letter.data,
            letter.answers)
        return last + 1
    }

    // MARK: Money

    /// Peb of this contract leave for a neighbour: those for a child stay here, those for the parent are there already.
    private func part<State: StateReader>(
        with value: UInt256, to lane: Lane, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        guard !value.isZero else { return }
        if lane.chain == rules.parent?.parentID { return try call.burn(value) }
        // KLAY moves between shards without the root, so they have one escrow.
        if shards?.number(ofChain: lane.chain) != nil { return try call.transfer(value, to: SystemAddress.shards) }
        try call.setStorage(lane.slot(.held), to: try call.storage(lane.slot(.held)) &+ value)
    }

    /// Peb from a neighbour become those of this contract. False where a child asks for more than it was given.
    func take<State: StateReader>(
        _ value: UInt256, from lane: Lane, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bool {
        guard !value.isZero else { return true }
        if lane.chain == rules.parent?.parentID {
            try call.mint(value, to: Self.address)
            return true
        }
        if shards?.number(ofChain: lane.chain) != nil {
            guard try value <= call.balance(of: SystemAddress.shards) else { return false }
            try call.amend { (journal) throws(State.Failure) in try journal.debit(SystemAddress.shards, value) }
            try call.mint(value, to: Self.address)
            return true
        }
        let held = try call.storage(lane.slot(.held))
        guard value <= held else { return false }
        try call.setStorage(lane.slot(.held), to: held - value)
        return true
    }

    // MARK: In

    private func deliver<State: StateReader>(
        _ call: inout SystemCall<State>, _ chain: UInt64, _ first: UInt64, _ header: Bytes, _ council: Bytes,
        _ witness: [Bytes], _ encoded: [Bytes]
    ) throws(NativeFailure<State.Failure>) {
        try call.require(try call.storage(Self.senderSlot).isZero, "a letter is being delivered already")
        let batch: ReceivedBatch = try receive(encoded, from: chain, first: first, witness, &call) {
            (known, call) throws(NativeFailure<State.Failure>) in
            try stateRoot(of: chain, header, council, known, &call)
        }
        let lane: Lane = Lane(to: chain)
        try batch.open(under: ReadRules(rules), &call) {
            (letter, number, runner, call) throws(NativeFailure<State.Failure>) in
            try open(letter, number, from: lane, on: runner, &call)
        }
        try call.setStorage(Self.senderSlot, to: 0)
    }

    /// Checks that these are the next messages from `chain`, and counts them as received.
    ///
    /// - Parameter provenRoot: Returns the state root of a final block of that chain.
    func receive<State: StateReader>(
        _ encoded: [Bytes], from chain: UInt64, first: UInt64, _ witness: [Bytes], _ call: inout SystemCall<State>,
        provenRoot: (WitnessLedger, inout SystemCall<State>) throws(NativeFailure<State.Failure>) -> Hash32
    ) throws(NativeFailure<State.Failure>) -> ReceivedBatch {
        try call.require(
            (1...Self.deliveredMax).contains(encoded.count), "one call brings 1 to \(Self.deliveredMax) letters")
        let lane = Lane(to: chain)
        let received = try call.storage(lane.slot(.received)).asUInt64 ?? 0
        try call.require(
            first == received + 1, "\(received) letters of chain \(chain) have come: the next is not \(first)")
        try call.charge(SystemGas.hashing(witness.reduce(0) { $0 + $1.count }))
        let known = WitnessLedger(root: .zero, witness: witness)
        let root = try provenRoot(known, &call)
        let previous: Hash32 = try call.storage(lane.slot(.receivedHash)).hash
        let (letters, hash) = try read(encoded, after: previous, &call)
        let last = first + UInt64(letters.count) - 1
        let shown: UInt256
        do throws(StateGap) {
            shown = try known.state(of: root).storage(Self.address, Lane(to: rules.chainID).slot(ofLetter: last))
        } catch {
            throw call.reverted("the witness does not show what chain \(chain) has sent: \(error)")
        }
        try call.require(
            shown == UInt256(hash), "chain \(chain) has not sent these letters after the \(first - 1) that have come")
        try call.setStorage(lane.slot(.received), to: UInt256(last))
        try call.setStorage(lane.slot(.receivedHash), to: UInt256(hash))
        return ReceivedBatch(lane: lane, first: first, previous: previous, messages: letters)
    }

    /// As Solidity's contracts revert with it, so that clients read each reason in the same way.
    static func reason(_ text: String) -> Bytes { RevertReason.message(text).output }

    func read<State: StateReader>(
        _ encoded: [Bytes], after previous: Hash32, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> ([Letter], Hash32) {
        var (letters, hash): ([Letter], Hash32) = ([], previous)
        for bytes in encoded {
            try call.charge(SystemGas.hashing(bytes.count + 32))
            guard let letter = try? Letter(rlp: bytes) else {
                throw call.reverted("letter \(letters.count + 1) of the call is none")
            }
            letters.append(letter)
            hash = letter.hash(after: hash)
        }
        return (letters, hash)
    }

    private func open<State: StateReader>(
        _ letter: Letter, _ number: UInt64, from lane: Lane, on runner: MessageRunner, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        // Limits of blocks can be voted on. What has no room in any must not keep others from coming.
        let hasRoom = letter.gas <= call.block.gasLimit / 2
        // Whoever brings too little gas must not make a letter fail.
        if hasRoom { try call.reserve(letter.gas + Self.frameGas) }
        let isCovered = try take(letter.value, from: lane, &call)
        if letter.answers > 0 { return isCovered ? try giveBack(letter, from: lane, on: runner, &call) : () }
        try call.setStorage(Self.senderSlot, to: UInt256(lane.chain) << 160 | UInt256(letter.from))
        let (succeeded, output) =
            if !isCovered {
                (false, Self.reason("the chain has less than it sends"))
            } else if !hasRoom {
                (false, Self.reason("\(letter.gas) gas is more than half a block has"))
            } else if letter.to == Self.address {
                // It would send letters in its own name, and those tell contracts that letters of theirs have failed.
                (false, Self.reason("a mailbox gets no letters"))
            } else {
                try run(letter, input: letter.data, on: runner, &call)
            }
        let told = Bytes(output.prefix(Letter.reasonMax))
        try call.emit(Self.delivered, lane.chain, letter.to, number, succeeded, told)
        guard !succeeded else { return }
        if isCovered { try part(with: letter.value, to: lane, &call) }
        let answer = Letter(
            from: Self.address, to: letter.from, value: letter.value, gas: Self.returnGas, data: told, answers: number)
        _ = try post(answer, on: lane, &call)
    }

    /// A letter of this chain has failed: its value comes back. A contract is told by a call, to undo what it has done, such
    /// as to keep somebody's tokens.
    func giveBack<State: StateReader>(
        _ letter: Letter, from lane: Lane, on runner: MessageRunner, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        // So that nobody brings letters in the meantime.
        try call.setStorage(Self.senderSlot, to: UInt256(lane.chain) << 160 | UInt256(Self.address))
        let told = MailboxABI.letterReturned.data((lane.chain, letter.answers, letter.data))
        let (hasTaken, _) = try run(letter, input: told, on: runner, &call)
        // Who does not know that call has the money all the same.
        if !hasTaken { try call.transfer(letter.value, to: letter.to) }
        try call.emit(Self.returned, lane.chain, letter.to, letter.answers, letter.value, letter.data)
    }

    // MARK: Headers

    /// The state root of a block that is final on another chain.
    private func stateRoot<State: StateReader>(
        of chain: UInt64, _ header: Bytes, _ council: Bytes, _ known: WitnessLedger, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Hash32 {
        if let terms = rules.parent, chain == terms.parentID {
            return try stateRoot(ofParentIn: terms, header, council, known, &call)
        }
        try call.charge(SystemGas.hashing(header.count))
        guard rules.canHaveChildren, let found = try? Header(rlp: header) else {
            throw call.reverted("this is no header of a chain below")
        }
        let (hash, now) = (found.hash, call.moment)
        let isFinal = try call.inside(ChainRegistry.self) { (call) throws(NativeFailure<State.Failure>) in
            let child = try ChildChain(chain, &call)
            if tree != nil {
                // The child can no longer roll back below this block.
                let slot = child.slot(.deliveredHeight)
                try call.setStorage(slot, to: max(call.storage(slot), UInt256(found.number)))
            }
            return try child.newest(&call) { $0.block == hash }.map { child.isFinal($0.commitment, at: now) }
                ?? false
        }
        try call.require(isFinal, "block \(found.number) of chain \(chain) is not committed to, or not final yet")
        return found.stateRoot
    }

    /// The council at the top has sealed the first header. Each other one is final by the one above it.
    private func stateRoot<State: StateReader>(
        ofParentIn terms: ParentTerms, _ encoded: Bytes, _ council: Bytes, _ known: WitnessLedger,
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Hash32 {
        guard !terms.line.isEmpty else {
            return try top(&call).check(encoded, by: council, &call).header.stateRoot
        }
        return try headers(in: encoded, down: terms.line, council, known, &call).bottom.stateRoot
    }

    /// The first and the last header of a `HeaderLine` that leads from the root through these chains.
    func headers<State: StateReader>(
        in encoded: Bytes, down chains: [UInt64], _ council: Bytes, _ known: WitnessLedger,
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (top: Header, bottom: Header) {
        guard let line = try? HeaderLine(rlp: encoded), line.below.count == chains.count else {
            throw call.reverted(
                "expected a sealed header of chain \(rules.parent?.chainID ?? 0), and one of each chain down from there"
            )
        }
        var upper = try top(&call).check(line.top.rlp, by: council, &call).header
        for (id, header) in zip(chains, line.below) {
            try call.charge(SystemGas.hashing(header.rlp.count))
            let isFinal: Bool
            do throws(StateGap) {
                isFinal = try ChildChain.isFinal(
                    header.hash, of: id, at: Moment(upper), in: known.state(of: upper.stateRoot), under: rules)
            } catch {
                throw call.reverted("the witness does not show what chain \(id) has committed to: \(error)")
            }
            try call.require(isFinal, "block \(header.number) of chain \(id) is not committed to, or not final yet")
            upper = header
        }
        return (line.top.header, upper)
    }

    /// What is known of the chain at the top.
    func top<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> LightClient {
        guard let terms = rules.parent else { throw call.reverted("there is no chain above this one") }
        let council = try call.storage(Self.councilSlot)
        let identity = tree == nil ? 0 : try call.storage(RootRecoverySlots.identity)
        return LightClient(
            chainID: terms.chainID, identity: identity.isZero ? terms.identity : identity.hash,
            council: council.isZero ? terms.council : council.hash, committeeSizeMax: Int(terms.committeeSizeMax),
            scheme: scheme)
    }

    /// The council at the top has changed with this block.
    private func follow<State: StateReader>(
        _ call: inout SystemCall<State>, _ header: Bytes, _ extensionBytes: Bytes, _ council: Bytes
    ) throws(NativeFailure<State.Failure>) {
        let header = try top(&call).check(header, by: council, &call).header
        let last = try call.storage(Self.followedSlot)
        try call.require(UInt256(header.number) > last, "the council was changed by block \(last) already")
        guard let next = try call.blockExtension(extensionBytes, of: header).nextCouncil else {
            throw call.reverted("block \(header.number) has not changed the council")
        }
        try call.charge(SystemGas.hashing(next.rlp.count))
        try call.setStorage(Self.councilSlot, to: UInt256(next.hash))
        try call.setStorage(Self.followedSlot, to: UInt256(header.number))
        try call.emit(Self.followed, header.number, next.hash)
    }
}
