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
struct VerifyFaultCommand: CheckCommand, FormattedCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify-fault", abstract: "Verify a fault proof offline, on any machine.",
        discussion: """
            The file contains a proof or a bundle. The author of a bundle also chose its genesis, so give your own with \
            --genesis, or its hash with --genesis-hash. A bundle that `follow` saved about another client's network is \
            verified under the client profile that it names.
            Exits with 0 if the proof is valid, and with 1 if it is not. Exits with 2 if a file cannot be read, no \
            genesis is given, or nothing shows that the signers are validators of that chain.
            """)

    @Argument(help: "The file that `\(Invocation.testnet("faults save"))` writes: raw bytes, or hex with 0x.")
    var file: String

    @Option(help: ArgumentHelp("The genesis file of the chain that the proof is about.", valueName: "file"))
    var genesis: String?

    @Option(help: "The genesis hash of that chain, if the file includes its genesis.")
    var genesisHash: String?

    @OptionGroup var client: ClientOption
    @OptionGroup var format: FormatOptions

    func validate() throws {
        guard genesis == nil || genesisHash == nil else {
            throw ValidationError("give --genesis or --genesis-hash, not both")
        }
    }

    func verdict() async throws -> Verdict {
        let input: Bytes = try Self.content(of: file)
        if KaiaBundle.isBundle(input) { return try verifyKaiaHeaders(input) }
        if BlockBundle.isBundle(input) { return try verifyBlock(input) }
        let known: Genesis? = try genesis.map { try GenesisFile(file: $0).genesis }
        let expectedHash: Hash32? = try genesisHash.map { try Hash32(hex: $0) }
        let clock = ContinuousClock()
        let start = clock.now
        do {
            let bundle = try FaultBundle(checking: input)
            let (genesis, source): (Genesis, String) = try trustedGenesis(known, bundle, expectedHash)
            let chain = try genesis.spec(features: InstalledFeatures.all)
            let fault = try verify(bundle, genesis: known, spec: { _ in chain }, scheme: P256())
            let isVouched: Bool = fault.isVouchedFor(by: genesis, authority: bundle.authority, scheme: P256())
            report(fault, bundle.proof, input, isVouched: isVouched, took: clock.now - start)
            say("genesis:  \(genesis.hash), \(source)")
            say("council:  from \(Self.councilSource(of: fault))")
            let trusted: Int = bundle.proof.originValueCount
            if let origin = genesis.origin { say("trusts:   \(Self.trust(in: origin, values: trusted))") }
            return proven(
                isVouched: isVouched,
                [
                    "kind": .string(fault.kind.name), "rule": .string("\(fault.rule)"),
                    "height": .integer(fault.height),
                    "block": .string("\(fault.block)"), "sealed": .bool(fault.isSealed), "guilty": .texts(fault.guilty),
                    "genesisHash": .string(genesis.hash.hex),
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
            return Verdict(.no, ["reason": .string("\(rejection)")])
        }
    }

    private static func councilSource(of fault: ProvenFault) -> String {
        switch fault.councilSource {
        case .genesis: "the genesis"
        case .history: "sealed changes since the genesis"
        case .recoveryRecord: "the recovery record of era \(fault.era)"
        }
    }

    /// The verdict for a valid proof of any kind.
    func proven(isVouched: Bool, _ fields: [String: JSONValue]) -> Verdict {
        if !isVouched {
            say(
                "not verified: nothing shows that the signers are validators of this chain, and anybody can invent a council"
            )
        }
        return Verdict(isVouched ? .yes : .unknown, fields)
    }

    private static func trust(in origin: Origin, values: Int) -> String {
        guard values > 0 else { return "nothing from the origin of this fork" }
        return "the fork's key \(origin.signer), which the genesis names and all its nodes hold, for "
            + "\(values.counted("value")) of chain \(origin.chainID) at block \(origin.pin.number) (\(origin.pin.hash)). "
            + "They are signed, not proven against that block's state root"
    }

    /// The genesis that the user has chosen, and how. Anybody can create a network, and prove faults of its validators.
    private func trustedGenesis(_ known: Genesis?, _ bundle: FaultBundle, _ expectedHash: Hash32?) throws -> (
        Genesis, String
    ) {
        if let known, let path = genesis { return (known, "from \(path)") }
        guard let included = bundle.genesis else {
            throw TestnetError.operation(
                "the file has a proof without a genesis", reason: "give one with --genesis FILE")
        }
        guard let expectedHash else {
            throw TestnetError.operation(
                "the file's author chose its genesis",
                reason: "give that of your chain with --genesis or --genesis-hash")
        }
        guard included.hash == expectedHash else {
            throw ProofRejection.wrongGenesis(expected: expectedHash, found: included.hash)
        }
        return (included, "as given by --genesis-hash")
    }

    private func report(_ fault: ProvenFault, _ proof: FaultProof, _ input: Bytes, isVouched: Bool, took time: Duration)
    {
        say("\(isVouched ? "proven" : "claimed"): \(fault)")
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
