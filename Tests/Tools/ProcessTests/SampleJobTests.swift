import Fixtures
import Foundation
import Launcher
import Testing

extension Processes {
    /// The job for a CI service in docs/guides/ci.md.
    @Suite(.timeLimit(.minutes(3)))
    struct `The sample job of the manual` {
        /// The words of each command in the page's job, in their order.
        private static func commands() throws -> [[String]] {
            let page = Fixtures.checkout.appending(path: "docs/guides/ci.md")
            let text = try String(contentsOf: page, encoding: .utf8)
            let job = try #require(text.split(separator: "```yaml").last).prefix { $0 != "`" }
            var commands: [[String]] = []
            for line in job.split(separator: "\n") {
                guard let run = line.firstRange(of: "run: ") else { continue }
                for command in line[run.upperBound...].split(separator: " && ") {
                    commands.append(command.split(separator: " ").map(String.init))
                }
            }
            return commands.filter { $0.first == "firetower" }
        }

        /// All of them here, also those that are for failures only. The network gets ports that are free.
        @Test
        func `runs from its first command to its last`() async throws {
            let commands = try Self.commands()
            #expect(commands.first?[1] == "up" && commands.last?[1] == "reset" && commands.count > 4)
            let folder = try TemporaryFolder()
            let place = NetworkFolder("\(folder.path)/\(Invocation.usualDirectory)")
            do {
                for words in commands {
                    let ports = words[1] == "up" ? ["--base-port", "\(try FreePorts.base(nodes: 6))"] : []
                    let job = try NodeProgram.Job(Array(words.dropFirst()) + ports, in: folder.path)
                    let run = try await job.end(within: .seconds(60))
                    #expect(run.succeeded, "\(run.testDescription)")
                }
            } catch {
                await TestNetwork.remove(place)
                throw error
            }
            #expect(!FileManager.default.fileExists(atPath: place.path))
        }
    }
}
