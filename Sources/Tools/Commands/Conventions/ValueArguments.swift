import ArgumentParser
import Chain
import Configuration
import Crypto
package import Launcher
package import Primitives
import Waiting

/// A duration on the command line: "1s", "250ms", "0".
package struct DurationArgument: ExpressibleByArgument, CustomStringConvertible {
    package let duration: Duration

    package init?(argument: String) {
        guard let duration = Duration(text: argument) else { return nil }
        self.duration = duration
    }

    package init(_ duration: Duration) {
        self.duration = duration
    }

    /// What `--wait` means without a time.
    package static let defaultWait: DurationArgument = DurationArgument(.seconds(60))
    /// The same for a command that has a timeout for each of its steps.
    package static let longestWait: DurationArgument = DurationArgument(.settingMax)

    package var description: String { duration.text }

    /// Cancels `work`, and throws, if it takes longer than this.
    package func limit<Value: Sendable>(_ work: @escaping @Sendable () async throws -> Value) async throws -> Value {
        try await withThrowingTaskGroup(of: Value?.self) { [duration] group in
            group.addTask { try await work() }
            group.addTask {
                await ChangeSignal().wait(beyond: 0, atMost: duration)
                return nil
            }
            defer { group.cancelAll() }
            guard case let value?? = try await group.next() else {
                throw TestnetError.operation("there is no verdict", reason: "--wait timed out after \(duration.text)")
            }
            return value
        }
    }
}

/// An amount on the command line: "500", "0.25 KLAY", "1ether", "5 peb".
package struct KLAYArgument: ExpressibleByArgument {
    package let peb: UInt256

    package init(_ peb: UInt256) { self.peb = peb }

    package init?(argument: String) {
        guard let peb = UInt256(typedKLAY: argument) else { return nil }
        self.peb = peb
    }

    package var defaultValueDescription: String { peb.formattedKLAY }
}

/// An account on the command line: an address, or the number of a development account.
package enum AccountArgument: ExpressibleByArgument, Sendable {
    case address(Address)
    case numbered(UInt16)

    package init?(argument: String) {
        guard let account = (try? Address(hex: argument)).map(Self.address) ?? UInt16(argument).map(Self.numbered)
        else { return nil }
        self = account
    }

    package func address(in network: any NetworkView) throws -> Address {
        switch self {
        case .address(let address): address
        case .numbered(let number) where number < network.record.accounts.count:
            network.record.accounts[Int(number)].address
        case .numbered(let number): try network.signer(account: number, keyFile: nil).address
        }
    }
}

/// The argument parser calls a value invalid without a reason. This adds one, by the name of the value.
enum ValueHint {
    private static let time: String = "a time with its unit, such as 2s or 250ms (ms, s, m, h or d; at most 1d)"
    private static let expectations: [String: String] = [
        "time": time, "KLAY": "an amount, such as 500, 0.25, 1ether or '5 peb'",
        "seconds": "a number of seconds without a unit, such as 2",
        "account": "an address (0x and 40 hex digits), or the number of a development account",
    ]

    static func added(to message: String, about arguments: [String]) -> String {
        let first: Substring = message.prefix { $0 != "\n" }
        var hint: String? = expectations.first { first.contains("is invalid for") && first.hasSuffix("<\($0.key)>'") }
            .map { "expected \($0.value)" }
        // The parser takes what is no time for the next argument.
        if zip(arguments, arguments.dropFirst()).contains(where: { $0 == "--wait" && Double($1) ?? 0 != 0 }) {
            hint = "--wait takes \(time)"
        }
        return hint.map { "\(first): \($0)\(message.dropFirst(first.count))" } ?? message
    }

    /// The parser would drop an invalid time after an equals sign, and wait for the default.
    static func checkWait(in arguments: [String]) throws(ValidationError) {
        for word in arguments.prefix(while: { $0 != "--" }) where word.hasPrefix("--wait=") {
            guard Duration(text: String(word.dropFirst("--wait=".count))) != nil else {
                throw ValidationError("\(word): expected \(time)")
            }
        }
    }
}
