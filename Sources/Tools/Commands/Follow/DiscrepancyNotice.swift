import ChainClient
import Launcher
import Primitives

/// Whom to tell what does not agree, beside the log: programs of the user.
struct DiscrepancyNotice: Sendable {
    private let webhook: RPCClient?
    private let command: UserCommand?

    /// - Parameter log: Where the command's words go.
    init(webhook: String?, command: String?, log: String) throws(RPCAddressError) {
        self.webhook = try webhook.map { url throws(RPCAddressError) in RPCClient(try RPCAddress(parsing: url)) }
        self.command = command.map { UserCommand($0, log: log) }
    }

    /// - Returns: What went wrong with it, one line each.
    func send(_ finding: Bytes) async -> [String] {
        var troubles: [String] = []
        if let webhook {
            do throws(RPCClientError) {
                _ = try await webhook.post(finding)
            } catch {
                troubles.append("the webhook: \(error)")
            }
        }
        if let command {
            do throws(TestnetError) {
                try await command.run(String(decoding: finding, as: UTF8.self))
            } catch {
                troubles.append("the command: \(error)")
            }
        }
        return troubles
    }
}
