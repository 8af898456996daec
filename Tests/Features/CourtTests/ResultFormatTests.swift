import Primitives
import Testing

@testable import CourtAgents

struct `The output of a task as text` {
    @Test(arguments: [
        ("", #""""#), ("héllo, 世界 🔥", #""héllo, 世界 🔥""#), ("a\r\n\tb", #""a\r\n\tb""#), (#"\n""#, #""\\n\"""#),
        ("\0\u{1b}[2J\u{7f}", #""\u{0}\u{1b}[2J\u{7f}""#), ("\u{9b}\u{202e}\u{2028}", #""\u{9b}\u{202e}\u{2028}""#),
    ])
    func `keeps printable characters and escapes all others`(output: String, expected: String) {
        #expect(ResultFormat.text.string(for: Bytes(output.utf8)) == expected)
    }

    @Test func `shows each byte that is not valid UTF-8`() {
        // A lone C1 control, an overlong ESC, and a truncated character.
        let output: Bytes = [0x9b, 0x61, 0xc0, 0x9b, 0xe4, 0xb8]
        #expect(ResultFormat.text.string(for: output) == #""\x9ba\xc0\x9b\xe4\xb8""#)
    }
}
