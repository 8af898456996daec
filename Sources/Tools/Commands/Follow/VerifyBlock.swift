import ArgumentParser
import ClientProfiles
import EthereumChain
import Follower
import JSON
import Primitives

extension VerifyFaultCommand {
    /// Checks what `node follow` saved about a block of another network.
    func verifyBlock(_ input: Bytes) throws -> JSONValue {
        let (bundle, network) = try readBlock(input)
        let (isVouched, fields): (Bool, [String: JSONValue])
        do throws(BundleRejection) {
            let verdict = try bundle.verify(of: network)
            say("proven: re-executing block \(verdict.height) contradicts its sealed header")
            say("block:    \(verdict.hash)")
            if let profile = network.profile { say("client:   \(profile)") }
            say("rule:     \(verdict.fault.rule.rawValue)")
            for sealer in verdict.sealers {
                say("sealed:   \(sealer)\(verdict.known.contains(sealer) ? ", a validator of the genesis" : "")")
            }
            say("expected: \(verdict.fault.expected)")
            say("found:    \(verdict.fault.found)")
            if verdict.known.isEmpty {
                say("*** The genesis lists none of these signers. Check that they were validators at this height. ***")
            }
            isVouched = verdict.sealers.allSatisfy(verdict.known.contains)
            fields = [
                "rule": .string(verdict.fault.rule.rawValue), "height": .integer(verdict.height),
                "block": .string("\(verdict.hash)"), "signers": .texts(verdict.sealers),
                "genesisSigners": .texts(verdict.sealers.filter(verdict.known.contains)),
            ]
        } catch {
            return try refuse(error)
        }
        return try proven(isVouched: isVouched, fields)
    }

    /// The same for a Klaytn or Kaia network.
    func verifyKaiaHeaders(_ input: Bytes) throws -> JSONValue {
        let path: String = try requiredGenesis()
        let (bundle, genesis) = try Self.reading {
            (try KaiaBundle(rlp: input), try GenesisDocument(file: path).kaiaGenesis())
        }
        let proven: KaiaBundle.Verdict
        do { proven = try bundle.verify(of: genesis) } catch { return try refuse(error) }
        say("proven: block \(proven.height) was sealed, but \(proven.reason)")
        say("block:    \(proven.hash)")
        say("rule:     \(proven.rule)")
        for signer in proven.signers { say("sealed:   \(signer)") }
        if !proven.provesCouncil {
            say(
                "*** Only the signatures are proven. Check that the parent is in your chain, and who its validators were. ***"
            )
        }
        say("parent:   \(proven.parent)")
        return try self.proven(
            isVouched: proven.provesCouncil,
            [
                "rule": .string(proven.rule), "height": .integer(proven.height),
                "block": .string("\(proven.hash)"), "parent": .string("\(proven.parent)"),
                "signers": .texts(proven.signers),
                "councilProven": .bool(proven.provesCouncil),
            ])
    }

    private func refuse(_ rejection: BundleRejection) throws -> JSONValue {
        if case .doubtful(let doubt) = rejection {
            say("\(doubt)")
            throw ExitCode(2)
        }
        say("refused: \(rejection)")
        return try verdict(false, ["reason": .string("\(rejection)")])
    }

    private func requiredGenesis() throws(ExitCode) -> String {
        guard let genesis else {
            say("unreadable: the bundle is about another client's network; give its genesis with --genesis FILE")
            throw ExitCode(2)
        }
        return genesis
    }

    /// The bundle, and the network under the profile of `--client`, of the bundle, or of the genesis.
    private func readBlock(_ input: Bytes) throws(ExitCode) -> (BlockBundle, EthereumNetwork) {
        let genesis: String = try requiredGenesis()
        return try Self.reading {
            let bundle = try BlockBundle(rlp: input)
            let profile = client.profile ?? bundle.profile.flatMap(ClientProfile.init)
            guard profile != nil || bundle.profile == nil else {
                throw ImportProblem.malformed(
                    file: file, reason: "this version does not know the bundle's client profile")
            }
            return (bundle, try GenesisDocument(file: genesis).network(as: profile).network)
        }
    }
}
