internal import Crypto
internal import Primitives

/// Supplies the node keys and the recovery key of a new network.
struct ProvisionKeys {
    /// Nil if the keys are random.
    private let seed: Hash32?

    /// - Parameter wallet: Nil for random keys. Otherwise they are as secret as its mnemonic.
    init(derivedFrom wallet: HDWallet?) throws(TestnetError) {
        guard let wallet else {
            seed = nil
            return
        }
        seed = try Provision.account(0, of: wallet).secret
    }

    /// - Parameter purpose: Differs for each key of a network.
    func key(for purpose: String) throws(TestnetError) -> NodeKey {
        guard let seed else { return NodeKey() }
        do throws(KeyError) {
            return try NodeKey(keccak256(Bytes("firetower/node-key/\(purpose)".utf8) + seed.bytes))
        } catch {
            throw .operation("cannot derive the key of \(purpose) from the mnemonic", reason: error.description)
        }
    }

    /// The council's keys in ascending order of address, which is the council's own order, so that cn1 proposes first,
    /// then cn2, and so on. The rangers' keys follow.
    func nodeKeys(council: Int, rangers: Int) throws(TestnetError) -> [NodeKey] {
        let keys: [NodeKey] = try (0..<council + rangers).map { index throws(TestnetError) in
            try key(for: "node \(index)")
        }
        return keys.prefix(council).sorted { $0.publicKey.address < $1.publicKey.address } + keys.dropFirst(council)
    }
}
