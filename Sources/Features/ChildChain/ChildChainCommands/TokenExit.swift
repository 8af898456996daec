import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Crypto
import NativeCalls
import Primitives

/// Withdraws one token from the last chain of an `ExitLine`. It reads what `exitTokens` of contracts/TokenBridge.vy
/// reads, so that the proof is complete.
struct TokenExit {
    private enum Kind: UInt8 { case balance, item, deposit, withdrawal }

    private struct Claim {
        let kind: Kind
        let subject: UInt256
        let owner: Address
        let valueOrID: UInt256
    }

    /// The storage layout of the bridge and the wrapped tokens.
    private enum Slot {
        static let (neighbour, partner, twins): (UInt256, UInt256, UInt256) = (0, 1, 3)
        static let (hasLeft, exited): (UInt256, UInt256) = (8, 9)
        static let (balances, owners): (UInt256, UInt256) = (1, 2)

        static func entry(_ mapping: UInt256, _ key: UInt256) -> UInt256 { TokenExit.hash(mapping, key) }
    }

    private let line: ExitLine
    private let isERC721: Bool
    /// Has proven the route.
    private var route: ExitProver
    /// The token on the payer and on each chain of the line.
    private var tokens: [Address]
    /// The bridge that has locked it on the payer, and on each chain but the last.
    private var escrows: [Address] = []
    /// The bridge on the last chain.
    private var partner = Address.zero
    /// Holders that no log names, because the end of a block has paid them.
    private var earners: [Address] = []
    /// Holders that are nobody's, and are not paid.
    private var ownerless: [Address] = []

    static let transferTopic = keccak256(Bytes("Transfer(address,address,uint256)".utf8))

    private static func hash(_ words: UInt256...) -> UInt256 { UInt256(keccak256(words.flatMap(\.hash.bytes))) }

    /// One for each route by which a token of the payer has reached the last chain.
    static func all(on line: ExitLine) async throws(ChainError) -> [TokenExit] {
        var exits: [TokenExit] = []
        for away in try await line.payer.tokensAway(on: line.ids[0]) {
            let start = TokenExit(line: line, isERC721: away.isERC721, route: ExitProver(line), tokens: [away.token])
            exits.append(try await start.passing(away.bridge))
        }
        if let rewards = try await line.payer.rewardContracts(of: line.ids[0]) {
            var start = TokenExit(line: line, isERC721: false, route: ExitProver(line), tokens: [rewards.token])
            if line.last == 0 {
                start.ownerless = rewards.ownerless
                start.earners = try await line.client(0).earners(of: rewards.token, at: .height(line.height(0)))
            }
            exits.append(try await start.passing(rewards.bridge))
        }
        for index in 0..<line.last where !exits.isEmpty {
            let requests = try await line.client(index).bridgeRequests(
                to: line.ids[index + 1], through: line.height(index))
            var next: [TokenExit] = []
            for exit in exits {
                for bridge in Set(requests.filter { $0.token == exit.tokens.last }.map(\.bridge)).sorted() {
                    next.append(try await exit.passing(bridge))
                }
            }
            exits = next
        }
        return exits
    }

    /// The route one chain further down.
    private func passing(_ escrow: Address) async throws(ChainError) -> TokenExit {
        var next = self
        let index = escrows.count - 1
        if index >= 0 { try await next.route.word(ExitProof.beneficiarySlot(of: escrow), on: index) }
        let words = try await next.route.words([Slot.partner, Slot.neighbour], of: escrow, on: index)
        next.partner = Address(lastBytesOf: words[0].hash)
        let slot = Slot.entry(Slot.twins, UInt256(tokens[index + 1]))
        let wrapped = try await next.route.word(slot, of: next.partner, on: index + 1)
        next.tokens.append(Address(lastBytesOf: wrapped.hash))
        next.escrows.append(escrow)
        return next
    }

    /// Pays the balances and the transfers in transit of the wanted owners.
    func withdraw(where isWanted: (Address) -> Bool, paidBy key: AccountKey) async throws(ChainError) -> ExitResult {
        var result = ExitResult()
        for (claim, prover) in try await holdings(where: isWanted) + refunds(toParent: true) + refunds(toParent: false)
        where isWanted(claim.owner) && !ownerless.contains(claim.owner) {
            result += try await pay(claim, prover, paidBy: key)
        }
        return result
    }

    // MARK: Claims

    private func holdings(where isWanted: (Address) -> Bool) async throws(ChainError) -> [(Claim, ExitProver)] {
        let (wrapped, index) = (tokens[line.last + 1], line.last)
        let query = LogQuery(contract: wrapped, topics: [[Self.transferTopic]])
        let logs = try await line.client(index).allLogs(matching: query, in: 0...line.height(index))
            .filter { $0.topics.count == (isERC721 ? 4 : 3) && isWanted(Address(lastBytesOf: $0.topics[2])) }
        var claims: [(Claim, ExitProver)] = []
        let logged: [UInt256] = logs.map { UInt256($0.topics[isERC721 ? 3 : 2]) }
        for subject in Set(logged + earners.filter(isWanted).map { UInt256($0) }).sorted() {
            var prover = route
            let slot = Slot.entry(isERC721 ? Slot.owners : Slot.balances, subject)
            let word = try await prover.word(slot, of: wrapped, on: index)
            guard !word.isZero else { continue }
            let (owner, value) = isERC721 ? (word, subject) : (subject, word)
            let claim = Claim(
                kind: isERC721 ? .item : .balance, subject: subject, owner: Address(lastBytesOf: owner.hash),
                valueOrID: value)
            claims.append((claim, prover))
        }
        return claims
    }

    /// The transfers that were never delivered, or whose refund was not.
    private func refunds(toParent: Bool) async throws(ChainError) -> [(Claim, ExitProver)] {
        // The payer's own transfers are refunded with its messages.
        guard toParent || line.last > 0 else { return [] }
        let (source, bridge) = (line.ends(toParent: toParent).source, toParent ? partner : escrows[line.last])
        var start = route
        try await start.received(toParent: toParent)
        var due: [(UInt64, ExitProver)] = []
        if line.last > 0 {
            due = try await line.messagesInTransit(toParent: toParent).filter { $0.message.from == bridge }
                .map { ($0.number, start) }
        }
        for (number, answer) in try await line.messagesInTransit(toParent: !toParent)
        where answer.answers > 0 && answer.to == bridge {
            var prover = start
            try await prover.prove(answer, number: number, toParent: !toParent)
            due.append((answer.answers, prover))
        }
        var claims: [(Claim, ExitProver)] = []
        for (number, proven) in due {
            var prover = proven
            let slots = (UInt64(0)..<5).map { EscrowRequest.slot(number: number) &+ UInt256($0) }
            let words = try await prover.words(slots, of: bridge, on: source)
            guard !words[0].isZero, words[2] == UInt256(tokens[source + 1]) else { continue }
            let claim = Claim(
                kind: toParent ? .withdrawal : .deposit, subject: UInt256(number),
                owner: Address(lastBytesOf: words[1].hash), valueOrID: words[3])
            claims.append((claim, prover))
        }
        return claims
    }

    /// Whether no bridge has paid the claim yet. This also proves what each escrow holds.
    private func isOpen(_ claim: Claim, _ prover: inout ExitProver) async throws(ChainError) -> Bool {
        var (mapping, key) =
            claim.kind == .balance
            ? (Slot.hasLeft, claim.subject)
            : (Slot.exited, Self.hash(UInt256(UInt64(claim.kind.rawValue)), claim.subject))
        for (position, escrow) in escrows.enumerated().reversed() {
            let (token, index) = (tokens[position], position - 1)
            let slot = Slot.entry(Slot.entry(mapping, UInt256(token)), key)
            guard try await prover.word(slot, of: escrow, on: index).isZero else { return false }
            (mapping, key) = (Slot.exited, Self.hash(mapping, key, UInt256(escrow)))
            guard index >= 0 else { break }
            let entry = isERC721 ? Slot.entry(Slot.owners, claim.valueOrID) : Slot.entry(Slot.balances, UInt256(escrow))
            let held = try await prover.word(entry, of: token, on: index)
            // `leaveERC721` keeps no record but the token's new owner.
            guard !isERC721 || held == UInt256(escrow) else { return false }
        }
        guard isERC721 else { return true }
        return try await line.payer.read(TokenEscrowABI.isKept, (tokens[0], claim.valueOrID), of: escrows[0])
    }

    // MARK: Paying

    private func pay(_ claim: Claim, _ prover: ExitProver, paidBy key: AccountKey) async throws(ChainError)
        -> ExitResult
    {
        var prover = prover
        guard try await isOpen(claim, &prover) else { return ExitResult() }
        let token = tokens[0]
        let funds =
            isERC721 ? "id \(claim.valueOrID) of token \(token)" : "\(claim.valueOrID) base units of token \(token)"
        let index = claim.kind == .deposit ? line.last - 1 : line.last
        guard let payee = try await prover.payee(of: claim.owner, on: index) else {
            return .lacksPayee(funds, of: claim.owner)
        }
        // The users of a further descendant withdraw what an escrow holds.
        guard payee != SystemAddress.mailbox else { return ExitResult() }
        var data = TokenEscrowABI.exitTokens.data(
            (token, Array(escrows.dropFirst()), claim.kind.rawValue, claim.subject, prover.proof.encoded))
        // These two also work with older bridges and chains.
        if line.last == 0, claim.kind != .withdrawal, try await prover.code(of: claim.owner, on: 0).isEmpty {
            let (header, witness) = (line.headers[0], prover.proof.witness)
            data =
                isERC721
                ? TokenEscrowABI.leaveERC721.data((token, claim.subject, header, witness))
                : TokenEscrowABI.leaveERC20.data((token, claim.owner, header, witness))
        }
        do throws(ChainError) {
            try await line.payer.send(ContractCall(to: escrows[0], data: data), from: key)
        } catch {
            // A token that refuses must not hold up the others.
            guard error.rejection == .reverted else { throw error }
            return ExitResult(failures: ["\(funds) of \(claim.owner): \(error)"])
        }
        return .paid(funds, of: claim.owner, to: payee, by: line)
    }
}
