import Chain
import Crypto
import Primitives
import Ranger
import Testing

/// Validator 3 proposes the blocks 3, 7, 11 and 15, and leaves one transaction out of each.
struct CensorshipWatchTests {
    enum Answer { case admitted, omitted, refused, noReport }

    private let council: Council
    private let account = Address(word0: 1, word1: 2, word2: 3)
    private let transaction = keccak256([7])

    init() throws {
        council = try Council(
            (0..<4).map {
                CouncilMember(publicKey: try NodeKey(keccak256([UInt8($0)])).publicKey, rewardAddress: .zero)
            })
    }

    private func score(
        _ answer: Answer, from witnesses: [Int] = [3], isLate: Bool = false, round: UInt64 = 0, isSealed: Bool = true,
        isIncluded: Bool = false
    )
        -> ValidatorScore
    {
        var state = RangerState()
        let members = council.members.map(\.address)
        for height in [3, 7, 11, 15].map({ Height($0) - round }) {
            var report = AdmissionReport(by: members[3], height: height, round: round)
            report.block = keccak256(height.rlp)
            if answer == .admitted || answer == .omitted { report.admitted = [transaction] }
            if answer == .omitted { report.omitted = [transaction] }
            if answer == .refused { report.refusals = [.init(of: transaction, because: "too\u{1b} cheap".utf8)] }
            let senders = answer == .noReport || height < 4 ? [] : witnesses
            for witness in senders where !isLate { state.censorship.receive(report, from: members[witness]) }
            state.censorship.sealed(
                isSealed ? report.block : .zero, at: height, round: isSealed ? round : round + 1, by: council.whole,
                senders: [], validators: 4)
            if isIncluded {
                state.censorship.addDelayed(transaction, from: account, waited: .seconds(1), at: height)
            } else {
                _ = state.censorship.add(.init(of: transaction, from: account, waited: .seconds(1)), at: height)
            }
            for witness in senders where isLate { state.censorship.receive(report, from: members[witness]) }
        }
        return state.scores(of: members, at: .zero) { _, _ in council.whole }[3]
    }

    @Test(arguments: [false, true], [UInt64(0), 1])
    func `an admitted transaction counts, whenever the report arrives and in any round`(isLate: Bool, round: UInt64) {
        let score = score(.admitted, isLate: isLate, round: round)
        #expect(
            score.observed.map(\.kind) == [.censorship] && score.observed.map(\.blocks) == [3] && score.refusals == [])
    }

    @Test func `a proposal of a failed round counts only if its builder says that it had room`() {
        #expect(score(.admitted, isSealed: false).observed == [])
        #expect(score(.omitted, isSealed: false).observed.map(\.kind) == [.censorship])
    }

    @Test func `a censor whose rounds always fail is reported, and the validator that includes the transaction is not`()
    {
        #expect(score(.omitted, isSealed: false, isIncluded: true).observed.map(\.kind) == [.censorship])
        #expect(score(.admitted, isSealed: false, isIncluded: true).observed == [])
        #expect(score(.admitted, round: 1, isIncluded: true).observed == [])
    }

    @Test func `a refusal is shown with its reason, and is no censorship`() {
        let score = score(.refused)
        #expect(score.observed == [] && score.refusals.map(\.reason) == ["too? cheap"])
    }

    @Test func `a validator whose report is lost is not reported`() {
        #expect(score(.noReport).observed == [] && score(.noReport).refusals == [])
    }

    @Test func `one relay cannot accuse a validator, but two can`() {
        #expect(score(.admitted, from: [0]).observed == [] && score(.admitted, from: [0, 0]).observed == [])
        #expect(score(.admitted, from: [0, 1]).observed.map(\.kind) == [.censorship])
    }
}
