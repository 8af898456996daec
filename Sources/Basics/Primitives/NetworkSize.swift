/// The largest network that Firetower runs. The limits on links, ports and open files follow from it.
public enum NetworkSize {
    public static let councilMax: Int = 100
    public static let rangersMax: Int = 100
    public static let nodesMax: Int = councilMax + rangersMax
    /// Peers that a node admits beyond those, such as rangers that other people run.
    public static let guestsMax: Int = 42
    /// The peers that a node can know and dial, with room for stale addresses.
    public static let peersMax: Int = nodesMax + guestsMax + 14

    /// Above this many nodes, each pair takes turns at dialing, and commands summarize their output.
    public static let smallMax: Int = 32

    /// A node has a link to each other one, and may also be its JSON-RPC client. Its database and its clients need the rest.
    public static func openFiles(nodes: Int) -> Int { 2 * nodes + 128 }
}
