import Commands

/// The executable, built as `node` and installed as `firetower`.
@main
enum NodeCommand {
    static func main() async { await RootCommand.main(features: features) }
}
