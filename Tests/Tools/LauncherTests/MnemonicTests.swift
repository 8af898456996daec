import Crypto
import Primitives
import Testing

@testable import Configuration

struct `A mnemonic` {
    /// What BIP-39 makes of 16, 20, 24, 28 and 32 bytes that are all 0x00, 0x7f or 0xff.
    private static let vectors: [(words: String, count: Int, last: String)] = [
        ("abandon", 12, "about"), ("abandon", 15, "address"), ("abandon", 18, "agent"), ("abandon", 21, "admit"),
        ("abandon", 24, "art"), ("zoo", 12, "wrong"), ("zoo", 15, "wrist"), ("zoo", 18, "when"), ("zoo", 21, "veteran"),
        ("zoo", 24, "vote"),
    ]

    private static func text(_ word: String, _ count: Int, _ last: String) -> String {
        (Array(repeating: word, count: count - 1) + [last]).joined(separator: " ")
    }

    @Test(arguments: vectors)
    func `of every length is taken, and its last word checks the others`(word: String, count: Int, last: String) throws
    {
        let text = Self.text(word, count, last)
        #expect(try Mnemonic(text).text == text)
        #expect(throws: MnemonicError.checksum) { try Mnemonic(Self.text(word, count, "zone")) }
    }

    @Test
    func `may be typed with any white space and letter case`() throws {
        let usual = "test test test test test test test test test test test junk"
        #expect(try Mnemonic("\n\u{a0}TEST test\ttest  test test test test test test test\r\ntest Junk ").text == usual)
        #expect(
            try Mnemonic("legal winner thank year wave sausage worth useful legal winner thank yellow").text.count == 75
        )
    }

    @Test
    func `that is none says why, and shows no more than the unknown word`() {
        #expect(throws: MnemonicError.unknownWord("junc", position: 12)) {
            try Mnemonic("test test test test test test test test test test test junc")
        }
        #expect(throws: MnemonicError.length(11)) {
            try Mnemonic("test test test test test test test test test test test")
        }
        #expect(throws: MnemonicError.length(0)) { try Mnemonic(" ") }
        #expect(throws: MnemonicError.checksum) {
            try Mnemonic("junk test test test test test test test test test test test")
        }
    }

    /// The digest of the file english.txt, as everybody has it.
    @Test
    func `is made of the words of BIP-39`() {
        let file = MnemonicWords.all.map { $0 + "\n" }.joined()
        #expect(
            sha256(Bytes(file.utf8)).hex == "0x2f5eed53a4727b4bf8880d8f3f199efc90e58503646d9ff8eff3a2ed3b24dbda")
    }
}
