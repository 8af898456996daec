import Testing

@testable import ArgumentParser
@testable import Commands
@testable import NodeCommand

private protocol AnyOptionGroup {
    var declarations: any ParsableArguments.Type { get }
}

extension OptionGroup: AnyOptionGroup {
    fileprivate var declarations: any ParsableArguments.Type { Value.self }
}

/// The scripts compile ArgumentParser without its checks of declarations, so these tests run them.
struct DeclarationTests {
    private struct Clashing: ParsableCommand {
        @Flag(name: .customLong("same")) var one = false
        @Flag(name: .customLong("same")) var other = false
    }

    private struct Parent: ParsableCommand {
        static let configuration = CommandConfiguration(subcommands: [Clashing.self])
    }

    private static func validate(_ type: any ParsableArguments.Type) throws {
        try type._validate(parent: nil)
        for case (_, let group as any AnyOptionGroup) in Mirror(reflecting: type.init()).children {
            try validate(group.declarations)
        }
        for command in (type as? any ParsableCommand.Type)?.configuration.subcommands ?? [] { try validate(command) }
    }

    /// Features are installed once for a whole process.
    @Test func `every command declares its arguments correctly`() async {
        await #expect(processExitsWith: .success) {
            Feature.install(features)
            try DeclarationTests.validate(RootCommand.self)
        }
    }

    @Test func `an option that a subcommand declares twice is found`() {
        #expect(throws: (any Error).self) { try Self.validate(Parent.self) }
    }
}
