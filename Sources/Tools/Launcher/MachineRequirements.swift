internal import Platform
internal import Primitives

/// What a large network needs of the machine that it runs on.
enum MachineRequirements {
    /// An idle node has at least this many threads.
    private static let threadsPerNode: Int = 10

    static func check(nodes: Int) throws(TestnetError) {
        guard nodes > NetworkSize.smallMax else { return }
        let (files, threads): (Int, Int) = (NetworkSize.openFiles(nodes: nodes), nodes * threadsPerNode)
        let failure: String = "cannot start \(nodes) nodes on this machine"
        if let limit = ThisMachine.openFilesMax, limit < files {
            throw .operation(
                failure,
                reason:
                    "each needs \(files) open files, and the limit is \(limit). Raise the hard limit (`ulimit -Hn`), "
                    + "or use fewer nodes")
        }
        if let limit = ThisMachine.threadsMax, limit < threads {
            throw .operation(
                failure,
                reason:
                    "they need at least \(threads.grouped) threads, and the limit is \(limit.grouped). Raise `ulimit -u` "
                    + "or the container's limit on processes, or use fewer nodes")
        }
    }
}
