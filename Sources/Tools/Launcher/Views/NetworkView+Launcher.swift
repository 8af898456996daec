extension NetworkView {
    /// The directory of a network whose processes this command may start and stop.
    ///
    /// - Parameters:
    ///   - doing: Completes "cannot …", such as "stop cn1".
    ///   - arguments: This program's arguments for it. The refusal has the supervisor's equivalent.
    package func requireLauncher(to doing: String, instead arguments: String) throws(TestnetError) -> LocalNetwork {
        if let launched { return launched }
        throw .operation("cannot \(doing)", reason: "this command does not run the nodes; use \(command(arguments))")
    }
}
