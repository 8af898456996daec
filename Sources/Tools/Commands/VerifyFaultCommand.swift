import ArgumentParser
import Chain
import ChainClient
import Configuration
import Crypto
import FaultProofs
import Follower
import JSON
import Launcher
import Platform
import Primitives
import SystemContracts
import Validation

/// `node verify-fault FILE [--genesis FILE | --genesis-hash 0x…]`: checks a fault proof with nothing but the genesis.
struct VerifyFaultCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify-fault", abstract: "Verify a fault proof offline, on any machine.",
        discussion: """
            The file contains either a bare proof, which needs --genesis, or a bundle that includes the genesis. The \
            author of a bundle also chose that genesis, so give your own with --genesis or --genesis-hash. A bundle that \
            `follow` saved about another client's network is verified under the client profile that it names.
            Exits with 0 if the proof is valid, 1 if it is not, and 2 if a file cannot be read, no genesis is given, or \
            the block could not be verified.
            """)

    @Argument(help: "The file that `\(Invocation.testnet("faults save"))` writes: raw bytes, or hex with 0x.")
    var file: String

    @Option(help: ArgumentHelp("The genesis file of the chain that the proof is about.", valueName: "file"))
    var genesis: String?

    @Option(help: "The hash of block 0 of that chain, if the file includes its genesis.")
    var genesisHash: String?

    @Flag(help: "Exit with 1 unless the genesis, or sealed changes since, show that the signers are validators.")
    var requireTrustedCouncil: Bool = false

    @OptionGroup var client: ClientOption
    @OptionGroup var format: FormatOptions

    func validate() throws {
        guard genesis == nil || genesisHash == nil else {
            throw ValidationError("give --genesis or --genesis-hash, not both")
        }
    }

    func result() async throws -> JSONValue {
        let input = try Self.reading { try Self.content(of: file) }
        if KaiaBundle.isBundle(input) { return try verifyKaiaHeaders(input) }
        if BlockBundle.isBundle(input) { return try verifyBlock(input) }
        let known = try Self.reading { try genesis.map { try GenesisFile(file: $0).genesis } }
        let expectedHash = try Self.reading { try genesisHash.map { try Hash32(hex: $0) } }
        let clock = ContinuousClock()
        let start = clock.now
        do {
            let bundle = try FaultBundle(checking: input)
            let source = try source(of: known, bundle, expectedHash)
            guard let genesis = known ?? bundle.genesis else { throw ProofRejection.noGenesis }
            let chain = try Self.reading { try genesis.spec(features: InstalledFeatures.all) }
            let fault = try verify(bundle, genesis: known, spec: { _ in chain }, scheme: P256())
            report(fault, bundle.proof, input, took: clock.now - start)
            say("genesis:  \(source)")
            let isVouched: Bool = fault.isVouchedFor(by: genesis)
            reportCouncil(of: fault, isVouched: isVouched)
            let trusted: Int = bundle.proof.originValueCount
            if let origin = genesis.origin { say("trusts:   \(Self.trust(in: origin, values: trusted))") }
            return try proven(
                isVouched: isVouched,
                [
                    "kind": .string(fault.kind.name), "rule": .string("\(fault.rule)"),
                    "height": .integer(fault.height),
                    "block": .string("\(fault.block)"), "sealed": .bool(fault.isSealed), "guilty": .texts(fault.guilty),
                    "genesisHash": .string(genesis.hash.hex),
                    "genesisTrusted": .bool(known != nil || expectedHash != nil),
                    "councilSource": .string(fault.councilSource.rawValue), "guiltyInTrustedCouncil": .bool(isVouched),
                    "origin": genesis.origin.map {
                        [
                            "chainId": .integer($0.chainID), "number": .integer($0.pin.number),
                            "hash": .string($0.pin.hash.hex), "signer": .string($0.signer.hex),
                            "trustedValues": .integer(trusted),
                        ]
                    } ?? .null,
                ])
        } catch let rejection as ProofRejection {
            say("refused: \(rejection)")
            return try verdict(false, ["reason": .string("\(rejection)")])
        }
    }

    private func reportCouncil(of fault: ProvenFault, isVouched: Bool) {
        let record: String = "the proof's own recovery record of era \(fault.era), which is not signed"
        let source: String =
            switch fault.councilSource {
            case .genesis: "the genesis"
            case .history: "sealed changes since the genesis"
            case .recoveryRecord: record + (isVouched ? "; the guilty are validators of the genesis" : "")
            }
        say("council:  from \(source)")
        guard !isVouched else { return }
        say("*** THE GENESIS DOES NOT SHOW THAT THE SIGNERS ARE VALIDATORS, AND ANYBODY CAN WRITE SUCH A RECORD. ***")
        say("*** A node of the chain knows its eras: see whether `faults` lists this proof. ***")
    }

    /// The result for a valid proof of any kind.
    func proven(isVouched: Bool, _ fields: [String: JSONValue]) throws(FailedResult) -> JSONValue {
        let isAccepted: Bool = isVouched || !requireTrustedCouncil
        if !isAccepted {
            say("refused: the genesis does not vouch for the signers, and --require-trusted-council is set")
        }
        return try verdict(isAccepted, fields)
    }

    private static func trust(in origin: Origin, values: Int) -> String {
        guard values > 0 else { return "nothing from the origin of this fork" }
        return "the fork's key \(origin.signer), which the genesis names and all its nodes hold, for "
            + "\(values.counted("value")) of chain \(origin.chainID) at block \(origin.pin.number) (\(origin.pin.hash)). "
            + "They are signed, not proven against that block's state root"
    }

    /// Ends the command with exit code 2 if an input cannot be read.
    static func reading<Value>(_ read: () throws -> Value) throws(ExitCode) -> Value {
        do {
            return try read()
        } catch {
            say("unreadable: \(error.readableDescription)")
            throw ExitCode(2)
        }
    }

    /// Which chain the proof is checked against, and on whose word.
    private func source(of known: Genesis?, _ bundle: FaultBundle, _ expectedHash: Hash32?) throws -> String {
        if let known, let path = genesis { return "\(known.hash), from \(path)" }
        guard let found = bundle.genesis?.hash else {
            say("unreadable: the file contains a proof without a genesis; give one with --genesis FILE")
            throw ExitCode(2)
        }
        if let expectedHash {
            guard found == expectedHash else { throw ProofRejection.wrongGenesis(expected: expectedHash, found: found) }
            return "\(found), as given by --genesis-hash"
        }
        say("*** THE GENESIS COMES FROM THE FILE ITSELF, SO THE FILE'S AUTHOR CHOSE IT: \(found) ***")
        say("*** Compare it with the genesis of your chain, or give that with --genesis or --genesis-hash. ***")
        return "\(found), from the file itself"
    }

    private func report(_ fault: ProvenFault, _ proof: FaultProof, _ input: Bytes, took time: Duration) {
        say("proven: \(fault)")
        say("kind:     \(fault.kind.name), \(proof.rlp.count.counted("byte"))")
        say("rule:     \(fault.rule)")
        say("height:   \(fault.height)\(fault.round.map { ", round \($0)" } ?? "")")
        say("block:    \(fault.block)\(fault.isSealed ? " (sealed)" : "")")
        for guilty in fault.guilty { say("guilty:   \(guilty)") }
        say("expected: \(fault.expected)")
        say("found:    \(fault.found)")
        let microseconds = time.microseconds
        say("checked:  \(input.count.counted("byte")) in \(microseconds / 1_000).\(microseconds % 1_000 / 100) ms")
    }

    private static func content(of file: String) throws -> Bytes {
        let data = try SettingsFile.read(file, bytesMax: BlockBundle.encodedBytesMax)
        guard data.starts(with: "0x".utf8) else { return data }
        let digits = data.prefix { $0 != 10 && $0 != 13 }
        return try Bytes(hex: String(decoding: digits, as: UTF8.self))
    }
}

extension FaultProof {
    /// How many values of a fork's origin its witness has.
    fileprivate var originValueCount: Int {
        switch evidence {
        case .transaction(let evidence): OriginRecord.count(in: evidence.execution?.witness.preimages ?? [])
        case .execution(let evidence): OriginRecord.count(in: evidence.witness)
        case .pair, .header, .body, .justification, .fork, .blob: 0
        }
    }
}
