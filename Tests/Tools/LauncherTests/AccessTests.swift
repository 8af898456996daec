import Configuration
import Primitives
import Testing

struct AccessTests {
    static let random = Access(token: "random-token", mnemonic: "random words")
    static let open = Access(token: nil, mnemonic: Access.publicMnemonic)
    static let closed = Access(token: "old-token", mnemonic: "own words")
    static let weak = Access(token: "old-token", mnemonic: Access.publicMnemonic)

    struct Case: Sendable {
        var request: Access.Request = .init()
        var existing: Access?
        var parent: Access?
        let expected: Result<Access, Access.Refusal>
    }

    static let cases: [Case] = [
        Case(expected: .success(open)),
        Case(request: .init(isExposed: true), expected: .success(random)),
        Case(request: .init(token: .random), expected: .success(random)),
        Case(request: .init(token: .omitted, isExposed: true), expected: .success(open)),
        Case(request: .init(token: .given("t")), expected: .success(Access(token: "t", mnemonic: random.mnemonic))),
        Case(request: .init(token: .given("old-token"), mnemonic: Access.publicMnemonic), expected: .success(weak)),
        Case(existing: closed, expected: .success(closed)),
        Case(request: .init(token: .random, isExposed: true), existing: closed, expected: .success(closed)),
        Case(
            request: .init(token: .omitted), existing: closed,
            expected: .success(Access(token: nil, mnemonic: closed.mnemonic))),
        Case(request: .init(token: .given("old-token")), existing: open, expected: .failure(.publicVoters)),
        Case(request: .init(isExposed: true), existing: open, expected: .failure(.publicVoters)),
        Case(
            request: .init(token: .given("old-token"), mnemonic: Access.publicMnemonic), existing: open,
            expected: .success(weak)),
        Case(existing: weak, expected: .success(weak)),
        Case(parent: closed, expected: .success(closed)),
        Case(existing: open, parent: closed, expected: .failure(.publicVoters)),
        Case(existing: open, parent: weak, expected: .success(weak)),
        Case(existing: weak, parent: open, expected: .success(open)),
        Case(request: .init(token: .omitted), parent: closed, expected: .failure(.childWithOwnToken)),
        Case(request: .init(token: .given("t")), parent: closed, expected: .failure(.childWithOwnToken)),
        Case(request: .init(isExposed: true), parent: open, expected: .failure(.childWithOwnToken)),
    ]

    @Test(arguments: cases)
    func `the token and the mnemonic follow from the request and from what exists`(sample: Case) {
        let decided = Result { () throws(Access.Refusal) in
            try Access.decide(sample.request, existing: sample.existing, parent: sample.parent, random: Self.random)
        }
        #expect(decided == sample.expected)
    }

    @Test func `the public mnemonic is recognized in any spelling and with any path`() {
        let words = Access.publicMnemonic.revealed
        for text in [words, " \(words.uppercased())\n", "\(words) m/44'/8217'/0'/0"] { #expect(Secret(text).isPublic) }
        #expect(!Access.random().mnemonic.isPublic)
    }

    @Test func `a secret is not printed, also as part of another value`() {
        var dumped = ""
        dump(Self.closed, to: &dumped)
        for text in ["\(Self.closed)", String(reflecting: Self.closed), dumped] {
            #expect(!text.contains("old-token") && !text.contains("own words"))
        }
    }
}
