package import Configuration
internal import JSON
package import Primitives

// Gathers the facts for `Access.decide`, and turns its decision into options.
extension NetworkFolder {
    package var rpcToken: Secret<String>? { RPCToken.stored(inNetwork: path) }

    /// The options of a new chain in this directory, with its token and its mnemonic.
    func decidingAccess(_ wishes: Up.Wishes) throws(TestnetError) -> Up.Wishes {
        let access: Access = try decide(wishes.accessRequest, existing: nil)
        var wishes: Up.Wishes = wishes
        (wishes.rpcToken, wishes.mnemonic) = (access.token, access.mnemonic)
        return wishes
    }

    fileprivate func decide(_ request: Access.Request, existing: Access?) throws(TestnetError) -> Access {
        guard let enclosing else { return try decide(request, existing: existing, parent: nil) }
        let parent: LocalNetwork = try .init(enclosing)
        var request: Access.Request = request
        // The root has decided for a tree that is exposed as a whole.
        if parent.record.hosts != nil || parent.record.supervisor != nil { request.isExposed = false }
        return try decide(request, existing: existing, parent: parent.access)
    }

    package func decide(_ request: Access.Request, existing: Access?, parent: Access?) throws(TestnetError) -> Access {
        do throws(Access.Refusal) {
            return try Access.decide(request, existing: existing, parent: parent, random: .random())
        } catch {
            switch error {
            case .childWithOwnToken:
                throw .operation(
                    "a child chain has the rpcToken of its root chain",
                    reason: "set or remove the token in the root chain's manifest. To expose only the child, without a "
                        + "token, set \"rpcToken\": false in its manifest")
            case .publicVoters:
                throw .operation(
                    "a token cannot protect the chain in \(path), because its voters come from the public mnemonic",
                    reason: "create a new network, which gets a private mnemonic. To keep this chain, name the public "
                        + "\"mnemonic\" in its manifest, or set \"rpcToken\": false")
            }
        }
    }

    /// The mnemonic that the last manifest has named.
    package var namedMnemonic: Secret<String>? { Self.mnemonic(namedIn: lastManifest) }

    fileprivate static func mnemonic(namedIn manifest: [String: JSONValue]) -> Secret<String>? {
        manifest[SettingTable.key(\.mnemonic)]?.string.map { Secret($0) }
    }
}

extension LocalNetwork {
    func token(of node: NodeRecord) -> Secret<String>? {
        RPCToken.stored(inConfiguration: folder.configPath(of: node.name))
    }

    package var access: Access {
        Access(token: record.nodes.lazy.compactMap(token).first, mnemonic: record.mnemonic)
    }

    /// The options of this existing chain, with its token if that has to be written.
    ///
    /// - Parameter last: The directory's `lastManifest`.
    /// - Throws: If the change would leave this chain or a descendant unprotected.
    func decidingAccess(_ wishes: Up.Wishes, after last: [String: JSONValue]) throws(TestnetError) -> Up.Wishes {
        let key: String = SettingTable.key(\.rpcToken)
        var request: Access.Request = wishes.accessRequest
        request.mnemonic = request.mnemonic ?? NetworkFolder.mnemonic(namedIn: last)
        if wishes.manifest == nil, last[key] == false { request.isExposed = false }
        let old: Access = access
        let new: Access = try folder.decide(request, existing: old)
        if new != old { try requireDescendants(accept: new) }
        var wishes: Up.Wishes = wishes
        // Otherwise the tokens stay as they are, even if they were set for single nodes.
        if new != old || wishes.manifest?.document[key] != nil || (folder.enclosing != nil && new.token != nil) {
            wishes.options[given: \.rpcToken] = .some(new.token)
        }
        return wishes
    }

    private func requireDescendants(accept access: Access) throws(TestnetError) {
        for (_, folder) in folder.children {
            let child: LocalNetwork = try .init(folder)
            try child.requireDescendants(
                accept: folder.decide(.init(mnemonic: folder.namedMnemonic), existing: child.access, parent: access))
        }
    }
}

extension Up.Wishes {
    fileprivate var accessRequest: Access.Request {
        let (all, document): (TestnetManifest, [String: JSONValue]) = (merged, manifest?.document ?? [:])
        let flag: JSONValue? = document[SettingTable.key(\.rpcToken)]
        let unnamed: Access.Request.Token = flag == true ? .random : flag == false ? .omitted : .unspecified
        // Options set these two for containers, whose ports are published on loopback, and for `anvil --host`.
        let hosts: NodeHosts? = document[SettingTable.key(\.hosts)] == nil ? nil : manifest?.hosts
        let host: String? = document[SettingTable.key(\.rpcHost)] == nil ? nil : manifest?.rpcHost
        return Access.Request(
            token: all.rpcToken.map { .given($0) } ?? unnamed,
            mnemonic: all.isChosen(\.mnemonic) || all.mnemonic != Access.publicMnemonic ? all.mnemonic : nil,
            isExposed: isForCluster || hosts != nil || host.map(Self.isLoopback) == false)
    }

    private static func isLoopback(_ host: String) -> Bool {
        ["localhost", "::1", "[::1]"].contains(host.lowercased())
            || (host.hasPrefix("127.") && host.allSatisfy { $0.isNumber || $0 == "." })
    }
}
