internal import Configuration

// A chain tree has one `rpcToken`, because a rollback of the root pauses the agents in the nodes of its descendants.
extension NetworkFolder {
    package var rpcToken: String? { RPCToken.stored(inNetwork: path) }

    /// The token that this network gets if its manifest has `requested`.
    func rpcToken(requested: String?) throws(TestnetError) -> String? {
        guard let enclosing else { return requested }
        let inherited: String? = enclosing.rpcToken
        guard requested == nil || requested == inherited else {
            throw .operation(
                "a child chain cannot have an rpcToken of its own", reason: "set it in the root chain's manifest")
        }
        return inherited
    }
}

extension LocalNetwork {
    func token(of node: NodeRecord) -> String? { RPCToken.stored(inConfiguration: folder.configPath(of: node.name)) }

    /// Makes an existing child chain follow a change of its parent's token.
    func inheritingToken(_ wishes: Up.Wishes) throws(TestnetError) -> Up.Wishes {
        guard folder.enclosing != nil else { return wishes }
        let token: String? = try folder.rpcToken(requested: wishes.merged.rpcToken)
        var wishes: Up.Wishes = wishes
        if token != nil || folder.rpcToken != nil { wishes.options[given: \.rpcToken] = .some(token) }
        return wishes
    }
}
