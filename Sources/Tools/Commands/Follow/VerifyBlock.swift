import ArgumentParser
import ClientProfiles
import EthereumChain
import Follower
import JSON
import Launcher
import Primitives

extension VerifyFaultCommand {
    /// Checks what `node follow` saved about a block of another network.
    func verifyBlock(_ input: Bytes) throws -> Verdict {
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
            isVouched = verdict.sealers.allSatisfy(verdict.known.contains)
            fields = [
                "rule": .string(verdict.fault.rule.rawValue), "height": .integer(verdict.height),
                "block": .string("\(verdict.hash)"), "signers": .texts(verdict.sealers),
                "genesisSigners": .texts(verdict.sealers.filter(verdict.known.contains)),
            ]
        } catch {
            return refuse(error)
        }
        return proven(isVouched: isVouched, fields)
    }

    /// The same for a Klaytn or Kaia network.
    func verifyKaiaHeaders(_ input: Bytes) throws -> Verdict {
        let path: String = try requiredGenesis()
        let (bundle, genesis) = (try KaiaBundle(rlp: input), try GenesisDocument(file: path).kaiaGenesis())
        let proven: KaiaBundle.Verdict
        do { proven = try bundle.verify(of: genesis) } catch { return refuse(error) }
        say("proven: block \(proven.height) was sealed, but \(proven.reason)")
        say("block:    \(proven.hash)")
        say("rule:     \(proven.rule)")
        for signer in proven.signers { say("sealed:   \(signer)") }
        say("parent:   \(proven.parent)")
        return self.proven(
            isVouched: proven.provesCouncil,
            [
                "rule": .string(proven.rule), "height": .integer(proven.height),
                "block": .string("\(proven.hash)"), "parent": .string("\(proven.parent)"),
                "signers": .texts(proven.signers),
                "councilProven": .bool(proven.provesCouncil),
            ])
    }

    private func refuse(_ rejection: BundleRejection) -> Verdict {
        if case .doubtful(let doubt) = rejection {
            say("\(doubt)")
            return .unknown
        }
        say("refused: \(rejection)")
        return Verdict(.no, ["reason": .string("\(rejection)")])
    }

    private func requiredGenesis() throws(TestnetError) -> String {
        guard let genesis else {
            throw .operation(
                "the bundle is about another client's network", reason: "give its genesis with --genesis FILE")
        }
        return genesis
    }

    /// The bundle, and the network under the profile of `--client`, of the bundle, or of the genesis.
    private func readBlock(_ input: Bytes) throws -> (BlockBundle, EthereumNetwork) {
        let (genesis, bundle): (String, BlockBundle) = (try requiredGenesis(), try BlockBundle(rlp: input))
        let profile = client.profile ?? bundle.profile.flatMap(ClientProfile.init)
        guard profile != nil || bundle.profile == nil else {
            throw ImportProblem.malformed(file: file, reason: "this version does not know the bundle's client profile")
        }
        return (bundle, try GenesisDocument(file: genesis).network(as: profile).network)
    }
}
