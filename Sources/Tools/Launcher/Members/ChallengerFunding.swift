internal import Configuration
internal import CourtAgents
internal import Crypto
internal import Primitives

extension LocalNetwork {
    /// Gives the challenger of a new ranger the balance that those in the genesis have.
    ///
    /// A fallback challenger is a default that the user did not ask for. If it cannot be funded, the ranger is still
    /// added, and `report` receives the command that funds it later.
    func fundChallenger(of ranger: NodeRecord, _ report: (String) -> Void) async throws(TestnetError) {
        let (settings, key) = try configured { () throws(ConfigurationError) in
            let settings = try NodeConfiguration(file: folder.configPath(of: ranger.name))
            return (settings, try NodeKeyFile.read(settings.keyPath))
        }
        guard settings.rangersChallenge != .never, settings.parentNode == nil else { return }
        let (address, amount) = (try Provision.challengerAddress(of: key), RangerChallenger.startingBalance)
        do throws(TestnetError) {
            if settings.rangersChallenge == .fallback { try await requireNewBlocks() }
            _ = try await fund(address, with: amount)
        } catch {
            guard settings.rangersChallenge == .fallback, !Task.isCancelled else { throw error }
            report(
                "\(ranger.name) cannot challenge false claims until you run "
                    + "\(command("fund \(address.hex) \(RangerChallenger.startingKLAY)")) (\(error))")
        }
    }

    /// Funding waits for a block that honest nodes accept.
    private func requireNewBlocks() async throws(TestnetError) {
        let condition = await ChainCondition(of: self)
        guard condition.goesOn, condition.cause != .fault else {
            throw .operation("cannot fund its account now", reason: condition.text)
        }
    }
}
