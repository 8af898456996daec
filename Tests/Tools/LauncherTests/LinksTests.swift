import LinkModel
import Testing

@testable import Launcher

struct LinksTests {
    @Test(
        arguments: [
            ("all", LinkChoice.all), ("cn1", .of("cn1")), ("cn1-rn2", .between("cn1", "rn2")), ("", nil),
            ("cn1-", nil), ("-cn1", nil), ("cn1-cn1", nil), ("cn1-cn2-cn3", nil),
        ] as [(String, LinkChoice?)])
    func `links are named by their ends, by one end, or all together`(text: String, choice: LinkChoice?) {
        #expect(LinkChoice(text: text) == choice)
    }

    @Test func `a link has no direction`() {
        #expect(LinkEdge("cn2", "cn1") == LinkEdge("cn1", "cn2") && "\(LinkEdge("rn1", "cn3"))" == "cn3-rn1")
    }
}
