import Chain
import Primitives
import Testing

struct `Amounts for people` {
    @Test(arguments: [
        ("0", "0 KLAY"), ("1", "1 peb"), ("99999999999999", "99,999,999,999,999 peb"),
        ("100000000000000", "0.0001 KLAY"), ("3264084000000000000", "3.264 KLAY"),
        ("999999999999999999999", "999.9999 KLAY"), ("1234567500000000000000000", "1,234,567.5 KLAY"),
    ])
    func `have four decimals at most, and a comma between thousands`(peb: String, text: String) throws {
        #expect(try UInt256(decimal: peb).formattedKLAY == text)
    }

    @Test
    func `that differ never look the same in a comparison`() {
        let one = UInt64(1).klay
        #expect(
            one.formattedKLAY(versus: one + 1) == ("1,000,000,000,000,000,000 peb", "1,000,000,000,000,000,001 peb"))
        #expect(one.formattedKLAY(versus: one + one) == ("1 KLAY", "2 KLAY"))
    }

    @Test(arguments: [
        "1500", "1,500", "1,500 KLAY", "1500klay", "1,500.0", "1500ether", "1500000000000 Gwei",
        "1500000000000000000000 peb",
    ])
    func `are read as they are printed`(text: String) {
        #expect(UInt256(typedKLAY: text) == UInt64(1_500).klay)
    }

    @Test(arguments: ["1,5", "0,500", "15,00", ",500", "1.500,0", "", "KLAY", "-1", "0.5 peb", "1 mpeb"])
    func `are refused if a comma or a unit could be misread`(text: String) {
        #expect(UInt256(typedKLAY: text) == nil)
    }

    @Test
    func `agree with their nouns`() {
        #expect([0, 1, 1_000].map { $0.counted("validator") } == ["0 validators", "1 validator", "1,000 validators"])
        #expect(2.counted("child", "children") == "2 children")
        #expect((-123_456).grouped == "-123,456")
    }
}
