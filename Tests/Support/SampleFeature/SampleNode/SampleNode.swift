import Commands
import DropInCommands
import HeartbeatCommands

/// The program with the sample feature in its feature list.
@main
enum SampleNode {
    static func main() async { await RootCommand.main(features: [.dropIn(forks: nil), .heartbeat]) }
}
