import ChainAccess
import ChainClient
import Commands
import Configuration
import CourtAgents
import CourtCommands
import Crypto
import Examples
import Launcher
import Primitives

/// A payment and a forgery, from the files of `example dogecoin`.
struct DogecoinDemo {
    private let network: LocalNetwork
    private let narrator: DemoNarrator
    private let payer: AccountKey

    private static let payee: String = "neofi1wcdMutakbqrUob1ydpXAfQU8K4H1"
    private static let paid: UInt256 = 4_200_000_000
    private static let challengePeriod: UInt64 = 8
    private static let timeout: Duration = .seconds(180)

    init(_ stage: Demo.Stage) async throws {
        var wishes = Up.Wishes()
        (wishes.rangers, wishes.blockTime, wishes.basePort) = (1, .milliseconds(250), stage.basePort)
        network = try await Up(stage.folder, executable: stage.executable).run(wishes) { _ in }.0
        (narrator, payer) = (stage.narrator, try network.signer(account: 0, keyFile: nil))
    }

    func run() async throws {
        narrator.showDashboard(of: network)
        try await narrator.step("A bridge starts from a trusted Dogecoin block")
        let bridge: DogecoinBridge = try await deploy()
        narrator.say(
            "The bridge is at \(bridge.address). It mints for payments to \(Self.payee) that have "
                + "\(bridge.confirmationsMin) confirmations. The blocks of this demo are made up, with a low difficulty."
        )
        try await narrator.step("The court verifies the next three headers")
        let honest: [DogecoinHeaderResult] = try await submit("headers.hex", to: bridge, cheats: false)
        try check(honest.map(\.state) == [.accepted, .accepted, .accepted], "the bridge accepts three headers")
        narrator.say("A solver ran scrypt off chain for each header, and a challenger found nothing to dispute.")
        try await narrator.step("The bridge mints for a payment in the first block, once")
        try check(try await mint("block.hex", on: bridge) == [.minted], "the payment is minted")
        try check(try await mint("block.hex", on: bridge) == [.alreadyMinted], "it is not minted again")
        try await narrator.step("A cheating solver vouches for a forged block that pays 1,000,000 DOGE")
        let forged: [DogecoinHeaderResult] = try await submit("forged.hex", to: bridge, cheats: true)
        try check(forged.map(\.hasRefutedClaim) == [true], "the false result is refuted")
        try check(forged.map(\.state) == [.rejected], "the forged header is rejected")
        narrator.say(
            "The court replayed the disputed steps. The cheating solver lost its deposit, and an honest one took over.")
        try await narrator.step("The forged payment mints nothing")
        _ = try await mint("forged.hex", on: bridge)
        let status = try await DogecoinStatus(of: bridge)
        try check(status.supply == Self.paid && status.tip == honest.last?.hash, "the forgery has changed nothing")
        try await ChainClient.requireSoundChain(at: bridge.chain.addresses)
        narrator.say(status.text)
    }

    private func sample(_ name: String) throws(TestnetError) -> DogecoinFile {
        let files: [Example.File] = Example.singleFiles.filter { $0.name == name }.flatMap(\.files)
        return try DogecoinFile(files.flatMap(\.text.utf8), named: name)
    }

    private func deploy() async throws -> DogecoinBridge {
        var terms = TaskTerms()
        terms.window = Self.challengePeriod
        let start: DogecoinHeader = try sample("checkpoint.hex").headers()[0].header
        return try await DogecoinDeployment(
            checkpoint: start.hash, payee: DogecoinPayee(parsing: Self.payee), workMin: start.work, confirmations: 3,
            terms: terms
        ).run(with: MarketClient(network.chainClient(), payer: payer)).bridge
    }

    private func submit(_ name: String, to bridge: DogecoinBridge, cheats: Bool) async throws -> [DogecoinHeaderResult]
    {
        let results: [DogecoinHeaderResult] = try await DogecoinSubmission(
            bridge: bridge, payer: payer, wallet: network.wallet(), cheats: cheats, timeout: Self.timeout,
            progress: { [narrator] in narrator.say($0) }
        ).run(sample(name).headers().map(\.header))
        narrator.say(results.map(\.text).joined(separator: "\n"))
        return results
    }

    private func mint(_ name: String, on bridge: DogecoinBridge) async throws -> [DogecoinPayment.Outcome] {
        var outcomes: [DogecoinPayment.Outcome] = []
        for payment in try DogecoinPayment.find(in: sample(name).blocks(), to: bridge.payee) {
            let outcome: DogecoinPayment.Outcome = try await payment.mint(on: bridge, from: payer)
            narrator.say(payment.text(outcome))
            outcomes.append(outcome)
        }
        return outcomes
    }
}
