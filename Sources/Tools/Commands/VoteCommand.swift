import ArgumentParser
import Chain
import Configuration
import Governance
import Incidents
import JSON
import Lab
import Launcher
import Primitives

struct VoteCommand: ActionCommand, ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "vote", abstract: "Change a chain parameter or the service partners by a council vote.",
        discussion: ChainParameter.allCases.map { "\($0.name): \($0.meaning)." }.joined(separator: "\n\n")
            + PartnerChange.Kind.allCases.map { "\n\n\($0.rawValue): \($0.meaning)." }.joined()
            + "\n\nExample: vote block.gaslimit 90000000 --height +10")

    @Argument(help: "The name of the parameter, from the list above.")
    var parameter: String
    @Argument(help: "The new value. For a reward split, give all three shares, such as 34/54/12.")
    var value: String
    @Option(
        help: ArgumentHelp(
            "The first block that uses the new value: a block number, or +N for the Nth block from now.",
            valueName: "height"))
    var height: HeightArgument?
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    private var known: ChainParameter? { ChainParameter(name: parameter) }

    /// Nil for a vote on a parameter.
    private func partnerChange() throws -> PartnerChange? {
        guard let kind = PartnerChange.Kind(name: parameter) else { return nil }
        guard let change = PartnerChange(kind, value: value) else {
            throw ValidationError("\(kind.rawValue) takes \(kind.meaning); found \"\(value)\"")
        }
        guard height == nil else {
            throw ValidationError("\(kind.rawValue) takes no --height, because it applies at once")
        }
        return change
    }

    func validate() throws {
        guard try partnerChange() == nil else { return }
        guard let known else {
            let names = (ChainParameter.allCases.map(\.name) + PartnerChange.Kind.allCases.map(\.rawValue)).joined(
                separator: ", ")
            throw ValidationError("unknown parameter \"\(parameter)\"; the parameters are \(names)")
        }
        guard known.values(named: value) != nil else {
            throw ValidationError("\(known.name) is \(known.meaning); found \"\(value)\"")
        }
    }

    private func result(of change: PartnerChange) async throws -> JSONValue {
        let network: any NetworkView = try await options.open()
        let payee: Address? = try await interruptible { () throws(TestnetError) in try await network.vote(for: change) }
        say("\(change.service) is " + (payee.map { "a partner; its rewards go to \($0)" } ?? "no longer a partner"))
        return [
            "parameter": .string(change.kind.rawValue), "values": .texts(change.values), "height": .null,
            "payee": payee.map { .string($0.hex) } ?? .null,
        ]
    }

    func result() async throws -> JSONValue {
        if let change = try partnerChange() { return try await result(of: change) }
        guard let known, let values = known.values(named: value) else {
            preconditionFailure("`validate` has checked them")
        }
        let network: any NetworkView = try await options.open()
        guard try !known.needsEconomy || network.rules().economy != nil else {
            throw TestnetError.operation(
                "the council cannot vote on \(known.name)",
                reason: "this chain was created without an economy (`up --economy`)")
        }
        let first: Height = try await interruptible { () throws(TestnetError) in
            try await network.vote(on: known, for: values, from: height?.wish)
        }
        say(
            "\(known.name) is \(values.map(\.description).joined(separator: "/")) from "
                + (first == 0 ? "now on" : "block \(first) on"))
        return [
            "parameter": .string(known.name), "values": .texts(values), "height": first == 0 ? .null : .integer(first),
        ]
    }
}
