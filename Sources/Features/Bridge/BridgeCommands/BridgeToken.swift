import ABI
import Chain
import ChainAccess
import Crypto
import Primitives

/// A token contract on one chain, as it describes itself.
struct BridgeToken: Sendable {
    enum Standard: String, Sendable {
        case erc20 = "ERC-20"
        case erc721 = "ERC-721"
        /// Contracts can send KLAY through the bridge too. Its address is zero.
        case klay = "KLAY"
    }

    let address: Address
    let standard: Standard
    /// Empty if the token has none.
    let symbol: String
    let decimals: Int

    private static let symbolLengthMax = 64
    private static let decimalsShown = 4
    /// The interface id by which ERC-165 identifies ERC-721. The bridge contract makes the same test.
    private static let erc721Interface = Bytes4(0x80ac_58cd)

    init(address: Address, standard: Standard, symbol: String, decimals: Int) {
        (self.address, self.standard, self.decimals) = (address, standard, decimals)
        self.symbol = String(symbol.printable.prefix(Self.symbolLengthMax))
    }

    init(at address: Address, on side: BridgeSide) async throws(ChainError) {
        guard address != .zero else {
            self.init(address: address, standard: .klay, symbol: "KLAY", decimals: 18)
            return
        }
        let isERC721 = try await side.view(BridgedTokenABI.supportsInterface, Self.erc721Interface, of: address) == true
        let symbol = try await side.view(BridgedTokenABI.symbol, (), of: address)
        let decimals = isERC721 ? nil : try await side.view(BridgedTokenABI.decimals, (), of: address)
        self.init(
            address: address, standard: isERC721 ? .erc721 : .erc20, symbol: symbol ?? "", decimals: Int(decimals ?? 0))
    }

    /// The symbol, or the address if there is none.
    var name: String { symbol.isEmpty ? address.checksummed : symbol }

    /// An amount in base units, or a token id, for people: "1,000.25 GOLD", "ART #7". Amounts are rounded down to four
    /// decimals, and given in base units if they would round to zero.
    func formatted(_ valueOrID: UInt256) -> String {
        guard standard != .erc721 else { return "\(name) #\(valueOrID)" }
        guard standard != .klay else { return valueOrID.formattedKLAY }
        let digits = String(repeating: "0", count: decimals) + valueOrID.description
        let whole = (try? UInt256(decimal: String(digits.dropLast(decimals).drop { $0 == "0" }))) ?? 0
        var fraction = digits.suffix(decimals).prefix(Self.decimalsShown)
        while fraction.last == "0" { fraction.removeLast() }
        if whole.isZero, fraction.isEmpty, !valueOrID.isZero { return inBaseUnits(valueOrID) }
        return "\(whole.grouped)\(fraction.isEmpty ? "" : ".")\(fraction) \(name)"
    }

    /// Two amounts that a sentence compares. Both are given in base units if rounding would hide their difference.
    func formatted(_ own: UInt256, versus other: UInt256) -> (own: String, other: String) {
        guard formatted(own) == formatted(other) else { return (formatted(own), formatted(other)) }
        return (inBaseUnits(own), inBaseUnits(other))
    }

    private func inBaseUnits(_ amount: UInt256) -> String {
        "\(amount.grouped) base \(amount == 1 ? "unit" : "units") of \(name)"
    }
}

extension String {
    /// Without control characters: text that comes from a contract must not steer the terminal.
    var printable: String {
        String(String.UnicodeScalarView(unicodeScalars.filter { !$0.isControl }))
    }
}
