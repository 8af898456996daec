import Crypto
import Primitives
import Testing

@Suite struct AddressChecksumTests {
    /// EIP-55's own examples.
    static let examples = [
        "0x52908400098527886E0F7030069857D2E4169EE7", "0x8617E340B3D01FA5F11F306F4090FD50E238070D",
        "0xde709f2102306220921060314715629080e2fb77", "0x27b1fdb04752bbc536007a920d24acb045561c26",
        "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed", "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359",
        "0xdbF03B407c01E7cD3CBea99509d93f8DDDC8C6FB", "0xD1220A0cf47c7B9Be7A2E6BA89F429762e7b9aDb",
    ]

    @Test(arguments: examples)
    func `an address is written with its checksum`(text: String) throws {
        #expect(try Address(hex: text).checksummed == text)
        #expect(text.lowercased().withChecksummedAddresses == text)
    }

    @Test(arguments: [
        "", "0x", "nothing here", "0x5aaeb6053f3e94c9b9a09f33669435e7ef1beae",
        "0x5aaeb6053f3e94c9b9a09f33669435e7ef1beaed00", "ends in 0", "0x0x",
    ])
    func `text without an address stays as it is`(text: String) {
        #expect(text.withChecksummedAddresses == text)
    }

    @Test func `every address in a text gets its checksum`() {
        let (first, second) = (Self.examples[4], Self.examples[5])
        let text = "from \(first), to 0x\(second.dropFirst(2)): ü"
        #expect(text.lowercased().withChecksummedAddresses == text)
    }
}
