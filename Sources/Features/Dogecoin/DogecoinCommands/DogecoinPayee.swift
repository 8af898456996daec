import Primitives

/// The output script that receives a bridge's payments.
struct DogecoinPayee: Sendable {
    let script: Bytes

    /// The contract's limit.
    private static let scriptBytesMax: Int = 67
    private static let alphabet: Bytes = .init("123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz".utf8)
    private static let addressLengths: ClosedRange<Int> = 26...35
    /// The first byte of an address on mainnet, testnet and regtest.
    private static let keyHashVersions: Bytes = [0x1e, 0x71, 0x6f]
    private static let scriptHashVersions: Bytes = [0x16, 0xc4]

    init(script: Bytes) { self.script = script }

    /// - Parameter text: A Dogecoin address, or a script in hex.
    init(parsing text: String) throws(DogecoinFormatError) {
        if let script = try? Bytes(dogecoinHex: text) {
            guard script.count != 20 else { throw .init("expected a Dogecoin address, found an EVM address") }
            guard (1...Self.scriptBytesMax).contains(script.count) else {
                throw .init("expected a script of 1 to \(Self.scriptBytesMax) bytes, found \(script.count)")
            }
            self.script = script
            return
        }
        let digits: [Int] = text.utf8.compactMap(Self.alphabet.firstIndex)
        guard digits.count == text.utf8.count, Self.addressLengths.contains(digits.count) else {
            throw .init("expected a Dogecoin address, or an output script in hex")
        }
        // Base58Check: a version, a hash of 20 bytes and a checksum of 4.
        let number: Bytes = digits.reduce(UInt256(0)) { $0 * 58 + UInt256(UInt64($1)) }.hash.bytes
        let (version, hash) = (number[7], Bytes(number[8..<28]))
        guard number[6] == 0, doubleSHA256([version] + hash).bytes.starts(with: number[28...]) else {
            throw .init("the address has a wrong checksum")
        }
        if Self.keyHashVersions.contains(version) {
            script = [0x76, 0xa9, 0x14] + hash + [0x88, 0xac]
        } else if Self.scriptHashVersions.contains(version) {
            script = [0xa9, 0x14] + hash + [0x87]
        } else {
            throw .init("the address belongs to another coin than Dogecoin")
        }
    }
}
