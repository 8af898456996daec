/// The path of BIP-32 below which a wallet's accounts are numbered, such as m/44'/60'/0'/0.
public struct DerivationPath: Hashable, Sendable, CustomStringConvertible {
    /// Steps from here up derive from the secret alone, so that a leaked child does not lead to its siblings.
    static let hardened: UInt32 = 1 << 31
    /// BIP-32 stores the depth in one byte, and the account's number is a step too.
    private static let stepsMax: Int = 254

    public static let ethereum: DerivationPath = .init(steps: [44 | hardened, 60 | hardened, hardened, 0])

    let steps: [UInt32]

    private init(steps: [UInt32]) { self.steps = steps }

    /// A hardened step ends in ' or h. The path may end in a slash.
    public init?(_ text: String) {
        let parts: [Substring] = text.lowercased().dropLast(text.last == "/" ? 1 : 0)
            .split(separator: "/", omittingEmptySubsequences: false)
        guard parts.first == "m", parts.count - 1 <= Self.stepsMax else { return nil }
        var steps: [UInt32] = []
        for part in parts.dropFirst() {
            let isHardened: Bool = part.last == "'" || part.last == "h"
            guard let number = UInt32(part.dropLast(isHardened ? 1 : 0)), number < Self.hardened else { return nil }
            steps.append(isHardened ? number | Self.hardened : number)
        }
        self.steps = steps
    }

    /// Splits the text of a wallet, which is its words and optionally a path, with spaces between them.
    public static func split(_ wallet: String) -> (words: String, path: DerivationPath) {
        guard let space = wallet.lastIndex(of: " "), let path = DerivationPath(String(wallet[space...].dropFirst()))
        else { return (wallet, .ethereum) }
        return (String(wallet[..<space]), path)
    }

    /// The text of the wallet with these words and this path. The default path is left out.
    public func wallet(of words: String) -> String { self == .ethereum ? words : "\(words) \(self)" }

    public var description: String {
        "m" + steps.map { $0 < Self.hardened ? "/\($0)" : "/\($0 - Self.hardened)'" }.joined()
    }
}
