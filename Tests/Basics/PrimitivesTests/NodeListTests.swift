import Primitives
import Testing

@Suite struct NodeListTests {
    @Test func `a long list of nodes is summarized, and accounts for every name`() {
        let council = (1...67).map { "cn\($0)" }
        #expect((council.sorted() + ["rn2", "rn1"]).enumeration == "cn1 to cn67, rn1 and rn2")
        #expect((1...30).map { "cn\(2 * $0)" }.listing == "cn2, cn4, cn6, cn8, cn10, cn12 and 24 more")
    }

    @Test func `short lists and other words stay whole`() {
        #expect(["cn3", "cn1", "cn2"].listing == "cn3, cn1, cn2")
        let words = (1...20).map { "cn\($0)" } + ["router"]
        #expect(words.listing == words.joined(separator: ", "))
    }
}
