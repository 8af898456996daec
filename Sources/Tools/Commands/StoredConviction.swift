import Chain
import ChainClient
import JSON
import Launcher
import NodeAPI
import Primitives
import Storage

/// A fault in the database of a node that cannot be asked.
struct StoredConviction: JSONDocument {
    var height: Height = 0
    var guilty: [Address] = []
    var rule: String = ""

    static let format: JSONFormat<Self> = .object("StoredConviction", blank: Self()) { fields in
        fields.required("height", \.height, .quantity)
        fields.required("guilty", \.guilty, .array(.address))
        fields.required("rule", \.rule, .string)
    }

    static let method: MethodDeclaration<String, [StoredConviction]?> = .init(
        NetworkMethod.council_storedFaults,
        "Returns the faults that another node of this chain has stored, or null if the nodes share no directory.",
        .required("node", .textArgument), result: "array of objects or null", .nullable(.array(format)))
}

extension NetworkView {
    /// Nil if neither this process nor a running node has the node's database.
    func storedConvictions(of node: NodeRecord) async throws -> [StoredConviction]? {
        if let found = try local?.convictions(inDatabaseOf: node) { return found }
        return launched != nil ? [] : try await chainClient().request(StoredConviction.method(node.name))
    }
}

extension LocalNetwork {
    func convictions(inDatabaseOf node: NodeRecord) throws -> [StoredConviction]? {
        try reader(of: node)?.read { view throws(StorageError) in try view.newestFaults(countMax: .max) }
            .map { StoredConviction(height: $0.height, guilty: $0.guilty, rule: $0.rule) }
    }
}
