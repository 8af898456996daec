import Chain
public import Primitives
public import Ranger
import Validation

/// How a ranger learns which transactions a validator had when it built a block (faults.md).
public enum AdmissionMessage: Sendable, Hashable {
    /// Asks for a report on these accounts with each block that the receiver builds, and replaces the previous request.
    /// The receiver relays it to the `unreached` validators, and their reports back.
    case request(accounts: [Address], unreached: [Address])
    case report(AdmissionReport)
}

extension AdmissionMessage: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            switch self {
            case .request(let accounts, let unreached):
                list.append(UInt64(0))
                list.append(list: accounts)
                list.append(list: unreached)
            case .report(let report):
                list.append(UInt64(1))
                list.append(report)
            }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        switch try list.uint64() {
        case 0:
            self = try .request(
                accounts: list.array(of: Address.self, max: CensorshipWatch.accountsMax),
                unreached: list.array(of: Address.self, max: Council.memberMax))
        case 1: self = .report(try AdmissionReport(from: &list))
        default: throw .invalidValue(at: list.position, "an admission message of an unknown kind")
        }
        try list.finish()
    }
}

/// A peer's request for reports.
struct AdmissionSubscription: Sendable {
    let accounts: [Address]
    let unreached: [Address]
    /// The head when it was made.
    let height: Height
    /// By account, the latest transaction that the pool has refused.
    var refusals: [Address: AdmissionReport.Refusal]
    /// On the block that is being built.
    var draft: AdmissionReport?
}

extension Node {
    /// The peers whose requests have not expired.
    private var subscribers: [(number: PeerNumber, subscription: AdmissionSubscription)] {
        let lifetime: Height = CensorshipWatch.reportBlocks(validators: council(at: tail.height + 1).members.count)
        return table.peers.compactMap { peer in
            peer.admissions.flatMap { $0.height + lifetime >= tail.height ? (peer.number, $0) : nil }
        }
    }

    mutating func receive(_ message: AdmissionMessage, from peer: Peer) {
        switch message {
        case .request(let accounts, let unreached): if !isRanger { subscribe(peer, to: accounts, unreached: unreached) }
        case .report(let report):
            guard peer.isCouncil else { return }
            guard !isRanger else { return ranger.censorship.receive(report, from: peer.address) }
            guard report.validator == peer.address else { return }
            send(.admission(message), to: subscribers.filter { $1.unreached.contains(peer.address) }.map(\.number))
        }
    }

    private mutating func subscribe(_ peer: Peer, to accounts: [Address], unreached: [Address]) {
        let subscription: AdmissionSubscription = .init(
            accounts: accounts, unreached: peer.isCouncil ? [] : unreached, height: tail.height,
            refusals: peer.admissions?.refusals.filter { accounts.contains($0.key) } ?? [:],
            draft: peer.admissions?.draft)
        table.update(peer.number) { $0.admissions = subscription }
        // One request for each block is relayed, so that a peer cannot multiply its traffic.
        guard peer.admissions?.height != tail.height else { return }
        for validator in table.peers where validator.isCouncil && subscription.unreached.contains(validator.address) {
            let all: [Address] = subscribers.filter { $1.unreached.contains(validator.address) }
                .flatMap(\.subscription.accounts)
            let wanted: [Address] = Array(Set(all).sorted().prefix(CensorshipWatch.accountsMax))
            send(.admission(.request(accounts: wanted, unreached: [])), to: [validator.number])
        }
    }

    mutating func recordRefusal(of sent: SentTransaction, because refusal: PoolRefusal) {
        guard refusal != .alreadyKnown else { return }
        for peer in table.peers where peer.admissions?.accounts.contains(sent.sender) == true {
            table.update(peer.number) {
                $0.admissions?.refusals[sent.sender] = .init(of: sent.transaction.hash, because: "\(refusal)".utf8)
            }
        }
    }

    /// A validator that repeats discarded blocks takes nothing from its pool, and reports nothing.
    mutating func draftAdmissionReports(for request: BuildRequest, round: UInt64) {
        for (number, subscription) in subscribers {
            var report: AdmissionReport = .init(by: address, height: request.ancestry.height, round: round)
            for account in subscription.accounts {
                report.admitted += request.candidates.first { $0.sender == account }.map { [$0.transaction.hash] } ?? []
                report.refusals += subscription.refusals[account].map { [$0] } ?? []
            }
            table.update(number) { [isReplaying = nextReplay != nil] in
                $0.admissions?.draft = isReplaying ? nil : report
            }
        }
    }

    mutating func sendAdmissionReports(on block: ValidatedBlock, round: UInt64) {
        for (number, subscription) in subscribers {
            guard var report = subscription.draft, (report.height, report.round) == (block.number, round) else {
                continue
            }
            let header: Header = block.block.header
            let room: Gas = takesWholePool(block.block) ? header.gasLimit - min(header.gasLimit, header.gasUsed) : 0
            report.block = block.hash
            report.omitted = subscription.accounts.compactMap { account in
                guard let next = pool.senders[account]?.pending.first?.transaction, next.gasLimit <= room,
                    report.admitted.contains(next.hash), !block.senders.contains(account)
                else { return nil }
                return next.hash
            }
            send(.admission(.report(report)), to: [number])
        }
    }
}
