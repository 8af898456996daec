package import Chain
import JSON
package import Primitives

/// A genesis file that starts with its `alloc`, one account per line. It is ordinary JSON, but in this exact form it is
/// read without building a document, which for the accounts of a state file would take most of a node's start.
package enum AllocationLines {
    private static let opening: StaticString = #"{"alloc":{"#

    /// - Parameter others: The text of an object with the other fields.
    package static func text(of accounts: [GenesisAccount], followedBy others: Bytes) -> Bytes {
        var text: Bytes = Bytes(opening.description.utf8)
        for (index, account) in accounts.enumerated() {
            text += (index == 0 ? "\n\"" : ",\n\"").utf8
            text += account.address.hex.utf8
            text += #"":{"balance":""#.utf8
            text += account.balance.quantity.utf8
            if account.nonce > 0 { text += #"","nonce":"\#(account.nonce.quantity)"#.utf8 }
            if !account.code.isEmpty { text += #"","code":"\#(account.code.hex)"#.utf8 }
            for (place, word) in account.storage.enumerated() {
                text += (place == 0 ? #"","storage":{""# : #"",""#).utf8
                text += word.slot.quantity.utf8
                text += #"":""#.utf8
                text += word.value.quantity.utf8
            }
            text += (account.storage.isEmpty ? #""}"# : #""}}"#).utf8
        }
        text += "\n},".utf8
        text += others.dropFirst()
        return text
    }

    /// - Returns: The accounts, and the file with an empty `alloc`. Nil if the file has any other form.
    package static func read(_ text: Bytes) -> (accounts: [GenesisAccount], rest: Bytes)? {
        var (scanner, accounts): (LineScanner, [GenesisAccount]) = (.init(text: text), [])
        guard scanner.skip(opening) else { return nil }
        repeat {
            guard scanner.skip("\n"), let account = scanner.account() else { return nil }
            accounts.append(account)
        } while scanner.skip(",")
        guard scanner.skip("\n}") else { return nil }
        return (accounts, Bytes("\(opening)}".utf8) + text[scanner.position...])
    }

    private struct LineScanner {
        let text: Bytes
        var position: Int = 0

        mutating func skip(_ literal: StaticString) -> Bool {
            let count: Int = literal.utf8CodeUnitCount
            guard text.count - position >= count else { return false }
            var index: Int = 0
            while index < count, unsafe text[position + index] == literal.utf8Start[index] { index += 1 }
            if index == count { position += count }
            return index == count
        }

        private mutating func hex<Value: HexReadable>() -> Value? {
            guard skip(#""0x"#) else { return nil }
            let (start, quote): (Int, UInt8) = (position, UInt8(ascii: "\""))
            while position < text.count, text[position] != quote { position += 1 }
            let digits: Range<Int> = start..<position
            guard !digits.isEmpty, skip("\"") else { return nil }
            return unsafe text.withUnsafeBufferPointer { unsafe Value(digits: .init(rebasing: $0[digits])) }
        }

        mutating func account() -> GenesisAccount? {
            guard let address: Address = hex(), skip(#":{"balance":"#), let balance: UInt256 = hex(),
                let nonce: UInt64 = skip(#","nonce":"#) ? hex() : 0, let code: Bytes = skip(#","code":"#) ? hex() : []
            else { return nil }
            var account: GenesisAccount = .init(address: address, nonce: nonce, balance: balance, code: code)
            if skip(#","storage":{"#) {
                repeat {
                    guard let slot: UInt256 = hex(), skip(":"), let value: UInt256 = hex() else { return nil }
                    account.storage.append(.init(slot: slot, value: value))
                } while skip(",")
                guard skip("}") else { return nil }
            }
            return skip("}") ? account : nil
        }
    }
}
