import ArgumentParser
import Chain
import Configuration
import Crypto
import FaultProofs
import JSON
import Launcher
import Node
import NodeHost
import Primitives
import Storage
import Validation

/// `firetower apply-recovery --record FILE`: a chain goes on from a block of its past where no launcher commands all its nodes.
struct ContinueCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "apply-recovery",
        abstract: "Roll back one stopped node to an earlier block, using a signed recovery record.",
        discussion: """
            Use this instead of `recover` if the nodes run on separate machines. One operator creates the recovery \
            record with --from. The other operators review it and add their signatures with --sign. Each operator then \
            applies it, by running this command with neither option, and starts the node.

            Running nodes adopt the record from their peers if it is signed by a quorum of the council or by a key \
            that they trust. Otherwise each operator must apply it with this command, which accepts it regardless of \
            its signatures.
            """)

    @OptionGroup var configuration: ConfigurationOption
    @Option(
        name: .customLong("record"),
        help: ArgumentHelp("The recovery record, a JSON file created by --from.", valueName: "file"))
    var decision: String
    @Option(help: ArgumentHelp("Create a recovery record that keeps the chain up to this block.", valueName: "height"))
    var from: UInt64?
    @Option(
        name: .customLong("exclude"),
        help: ArgumentHelp("With --from: a validator to remove from the council.", valueName: "address"))
    var without: [String] = []
    @Flag(help: "Sign the recovery record with this node's key.")
    var sign = false
    @OptionGroup var format: FormatOptions

    private var leaving: [Address] { without.compactMap { try? Address(hex: $0) } }

    func validate() throws {
        guard from == nil || !sign else { throw ValidationError("--from already signs the record: omit --sign") }
        guard from != nil || without.isEmpty else { throw ValidationError("--exclude requires --from") }
        guard leaving.count == without.count else {
            throw ValidationError("--exclude: expected an address (0x followed by 40 hex digits)")
        }
    }

    func result() async throws -> JSONValue {
        let record: Decision = try perform()
        return [
            "height": .integer(record.recovery.height), "era": .integer(record.recovery.era),
            "signers": .texts(record.seals.map(\.validator)), "applied": .bool(!sign && from == nil),
        ]
    }

    private func perform() throws -> Decision {
        let settings = try configuration.settings()
        let key = try NodeKeyFile.read(settings.keyPath)
        let genesis = try GenesisSummary.genesis(in: settings.genesisPath)
        let file = DecisionFile(path: decision)
        if sign {
            let signed = try file.read().signed(by: key, of: genesis.identity)
            try file.write(signed)
            say("signed as \(key.publicKey.address); the record now has \(signed.seals.count.counted("signature"))")
            return signed
        }
        let disk = try NodeDisk.open(stopped: settings, of: genesis, key: key)
        defer { try? disk.store.close() }
        if let from {
            let made: Decision = try record(of: recovery(from: from, on: disk), replacing: file.existing(), as: key)
                .signed(by: key, of: genesis.identity)
            try file.write(made)
            let validators = made.recovery.council.members.count.counted("validator")
            say("wrote \(decision): the chain continues from block \(from) with \(validators)")
            return made
        }
        let record: Decision = try file.read()
        try take(record, on: disk, of: genesis)
        return record
    }

    /// The file's record if it has the same terms, because its signatures also cover the time of the decision.
    private func record(of wanted: RecoveryRecord, replacing old: Decision?, as key: NodeKey) throws -> Decision {
        guard let old else { return Decision(wanted, seals: []) }
        let known: RecoveryRecord = old.recovery
        if (known.era, known.block, known.council, known.previous) == (
            wanted.era, wanted.block, wanted.council, wanted.previous
        ) {
            return old
        }
        guard old.seals.allSatisfy({ $0.validator == key.publicKey.address }) else {
            throw TestnetError.operation(
                "cannot replace \(decision)",
                reason: "others have signed the different record in it; delete it, or choose another file name")
        }
        return Decision(wanted, seals: [])
    }

    private func recovery(from height: Height, on disk: NodeDisk) throws -> RecoveryRecord {
        guard let head = try disk.store.view.head(endingAt: height) else {
            throw ValidationError(
                "--from: this node has no block \(height), or it is inside a run of derived blocks;"
                    + " its head is block \(disk.store.head.height)")
        }
        try disk.store.history.check(height)
        let council = disk.memory.councils?.council(at: height + 1) ?? disk.chain.genesis.council
        let staying = council.members.filter { !leaving.contains($0.address) }
        guard let next = try? Council(staying, committeeSize: council.committeeSize) else {
            throw ValidationError("--exclude: no validator would be left in the council")
        }
        let refuted: [Height] = disk.memory.faults.map(\.fault).filter {
            $0.isSealed && $0.kind.refutesBlock && $0.recovery == disk.chain.eras.recovery(at: $0.height)
        }.map(\.height)
        return disk.chain.eras.next(
            from: height, head.hash, next, decidedAt: WallClock.milliseconds, keepsTransactions: true,
            invalidHeight: refuted.min() ?? disk.memory.frozen?.height)
    }

    private func take(_ decision: Decision, on disk: NodeDisk, of genesis: Genesis) throws {
        let recovery = decision.recovery
        var eras = disk.chain.eras
        guard eras.latest != recovery else { return say("this node has already applied the recovery record") }
        guard eras.isOutdated(by: recovery), recovery.previous == eras.identity.genesis else {
            throw ValidationError("--record: the record does not follow the last one that this node applied")
        }
        guard try disk.store.view.head(endingAt: recovery.height)?.hash == recovery.block else {
            throw ValidationError(
                "--record: this node does not have the block that the record names: block \(recovery.height), "
                    + "\(recovery.block)")
        }
        eras.begin(decision)
        try disk.rollBack(by: eras)
        let council = disk.memory.councils?.council(at: recovery.height + 1) ?? genesis.council
        let isSigned = decision.isSigned(byOneOf: [], orBy: council, of: genesis.identity, scheme: P256())
        say(
            "rolled back to block \(recovery.height); now start the node. "
                + (isSigned
                    ? "A quorum of the council has signed the record, so running nodes will adopt it."
                    : "The record is not signed by a quorum of the council, so it must be applied to each node."))
    }
}

extension Decision {
    /// With the signature of `key`, once.
    fileprivate func signed(by key: NodeKey, of chain: ChainIdentity) -> Decision {
        let own = Decision(recovery, of: chain, by: [key]).seals
        return Decision(recovery, seals: seals.filter { $0.validator != key.publicKey.address } + own)
    }
}
