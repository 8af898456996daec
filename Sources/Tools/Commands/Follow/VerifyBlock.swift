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
            return [
                "success": true, "rule": .string(verdict.fault.rule.rawValue), "height": .integer(verdict.height),
                "block": .string("\(verdict.hash)"), "signers": .texts(verdict.sealers),
                "genesisSigners": .texts(verdict.sealers.filter(verdict.known.contains)),
            ]
        } catch .doubtful(let doubt) {
            say("\(doubt)")
            throw ExitCode(2)
        } catch {
            say("refused: \(error)")
            return try verdict(false, ["reason": .string("\(error)")])
        }
    }

    /// The bundle, and the network under the profile of `--client`, of the bundle, or of the genesis.
    private func readBlock(_ input: Bytes) throws(ExitCode) -> (BlockBundle, EthereumNetwork) {
        guard let genesis else {
            say("unreadable: the bundle is about another client's network; give its genesis with --genesis FILE")
            throw ExitCode(2)
        }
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
