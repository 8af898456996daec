internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import CourtAgents
internal import Crypto
internal import Incidents
package import Primitives

extension NetworkView {
    /// Gives the challenger of a new ranger the balance that those in the genesis have.
    ///
    /// A fallback challenger is a default that the user did not ask for. If it cannot be funded, the ranger is still
    /// added, and `report` receives the command that funds it later.
    func fundChallenger(of ranger: NodeRecord, _ report: (String) -> Void) async throws(TestnetError) {
        guard let (address, settings) = try challenger(of: ranger) else { return }
        let amount = RangerChallenger.startingBalance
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

    /// Funds the challengers of added rangers again, if a rollback has discarded that.
    package func restoreChallengerFunds(_ report: (String) -> Void) async throws(TestnetError) {
        for ranger in record.rangers {
            guard let (address, _) = try challenger(of: ranger), try await hasLostFunding(address) else { continue }
            try await fundChallenger(of: ranger, report)
        }
    }

    /// Whether an account that was funded after the genesis is unused and empty, on a root chain that can fund it now.
    package func hasLostFunding(_ address: Address) async throws(TestnetError) -> Bool {
        let genesis = try await loadGenesis()
        guard genesis.rules.parent == nil, !genesis.accounts.contains(where: { $0.address == address }),
            case let diagnosis = await diagnosis(), diagnosis.isLive, diagnosis.fault == nil
        else { return false }
        let chain = chainClient()
        return try await onChain { () throws(ChainError) in
            let balance = try await chain.balance(of: address)
            return try await chain.nonce(of: address, at: .latest) == 0 && balance.isZero
        }
    }

    /// Nil if the ranger does not challenge, or gets its KLAY from a parent chain.
    private func challenger(of ranger: NodeRecord) throws(TestnetError) -> (Address, NodeConfiguration)? {
        guard let folder = local?.folder else {
            throw .operation("cannot fund the challenger of \(ranger.name)", reason: "that needs its key, so use --dir")
        }
        let (settings, key) = try configured { () throws(ConfigurationError) in
            let settings = try NodeConfiguration(file: folder.configPath(of: ranger.name))
            return (settings, try NodeKeyFile.read(settings.keyPath))
        }
        guard settings.rangersChallenge != .never, settings.parentNode == nil else { return nil }
        return (try Provision.challengerAddress(of: key), settings)
    }

    /// Funding waits for a block that honest nodes accept.
    private func requireNewBlocks() async throws(TestnetError) {
        let diagnosis: Diagnosis = await diagnosis()
        guard diagnosis.isLive, diagnosis.fault == nil else {
            throw .operation("cannot fund its account now", reason: pastable(diagnosis.text))
        }
    }
}
