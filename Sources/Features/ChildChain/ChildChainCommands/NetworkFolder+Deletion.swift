import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainService
import Launcher
import Primitives

extension NetworkFolder {
    /// The chains of this tree whose funds were withdrawn before they were deleted.
    func deletedChainIDs() throws(ChainError) -> Set<UInt64> {
        Set(try DeletedChain.all(in: top.deletedChainsPath).map(\.chainID))
    }

    /// Records which rollbacks of the root would put funds back on this chain, whose funds were just withdrawn.
    ///
    /// - Parameter ancestors: From the root to the parent.
    func recordDeletion(of id: UInt64, below ancestors: [ChainClient]) async throws {
        // A root that runs elsewhere does not read this folder.
        guard try top.record().chainID == ancestors[0].chainID,
            let name = top.descendants.first(where: { $0.folder == self })?.name
        else { return }
        let (parent, frozen) = (ancestors[ancestors.count - 1], try await ancestors.firstFrozenChain())
        let registered = try await parent.firstBlock(through: parent.height()) { block throws(ChainError) in
            try await parent.registration(of: id, at: block) != nil
        }
        let first = try await ancestors.rootHeight(keeping: registered)
        // The last of these has paid the withdrawals.
        let live = Array(ancestors.prefix { $0.chainID != frozen })
        let end = try await live.rootHeight(keeping: live[live.count - 1].height())
        guard first < end, let hash = try await ancestors[0].summary(of: .height(end))?.hash else { return }
        try await top.exclusively(Self.deletedChainsName) {
            try DeletedChain(name: name, chainID: id, heights: first..<end, endHash: hash)
                .append(to: top.deletedChainsPath)
        }
    }
}
