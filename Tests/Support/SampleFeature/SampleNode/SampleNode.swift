import Commands
import HeartbeatCommands

/// The program with the sample feature in its feature list.
@main
enum SampleNode {
    static func main() async { await RootCommand.main(features: [.heartbeat]) }
}
