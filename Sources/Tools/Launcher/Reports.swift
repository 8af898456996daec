import Chain
internal import ChainAccess
internal import Configuration
internal import Crypto
internal import NodeAPI
public import Primitives

/// What commands print of a network.
public enum Reports {
    /// The table that `up` ends with: role, address, URL and log of each node.
    public static func nodes(_ network: LocalNetwork) -> [String] {
        var table = Table("NODE", "ROLE", "ADDRESS", "JSON-RPC", "WEBSOCKET", "LOG")
        let (all, record): ([NodeRecord], NetworkRecord) = (network.record.nodes, network.record)
        let shown: [NodeRecord] =
            all.count > NetworkSize.smallMax ? Array(record.council.prefix(2) + record.rangers.prefix(2)) : all
        for node in shown {
            table.add(
                node.name, node.role == .council ? "validator" : node.role.rawValue, node.address.checksummed, node.url,
                node.webSocketURL ?? "-",
                network.folder.logPath(of: node.name))
        }
        return table.lines
            + (shown.count < all.count ? ["\(network.folder.recordPath) lists all \(all.count) nodes"] : [])
    }

    /// The funded accounts, with their keys if those are public.
    public static func accounts(_ network: LocalNetwork) -> [String] {
        guard let first = network.record.accounts.first else { return [] }
        let wealth = first.balance.isZero ? "Accounts (no genesis balance)" : "\(first.balance.formattedKLAY) each"
        guard network.record.mnemonic.isPublic else {
            var table = Table("ACCOUNT", "ADDRESS")
            for (index, account) in network.record.accounts.enumerated() {
                table.add("\(index)", account.address.checksummed)
            }
            return ["\(wealth); the mnemonic and the private keys are in \(network.folder.environmentPath):"]
                + table.lines
        }
        var table = Table("ACCOUNT", "ADDRESS", "PRIVATE KEY")
        for (index, account) in network.record.accounts.enumerated() {
            table.add("\(index)", account.address.checksummed, account.secret.revealed.hex)
        }
        return ["\(wealth), mnemonic \"\(network.record.mnemonic.revealed)\":"] + table.lines
    }

    /// Where the token is, if the network has one.
    package static func token(_ network: LocalNetwork) -> [String] {
        guard network.access.token != nil else { return [] }
        return ["control needs the token: \(RPCToken.variable) in \(network.folder.environmentPath)"]
    }

    /// Snapshots with their last blocks, and when they were saved in seconds since 1970.
    public static func snapshots(_ snapshots: [(name: String, height: Height, savedAt: UInt64)]) -> [String] {
        var table = Table("SNAPSHOT", "BLOCK", "SAVED")
        let now = System.wallMilliseconds() / 1_000
        for snapshot in snapshots {
            let age = ChainCondition.text(ofAge: now - min(now, snapshot.savedAt))
            table.add(snapshot.name, "\(snapshot.height)", "\(age) ago")
        }
        return table.lines
    }

    /// The table of nodes, and below it how the chain does.
    package static func status(
        _ statuses: [NodeStatus], _ condition: ChainCondition, of network: any NetworkView
    ) -> [String] {
        var table = Table("NODE", "STATE", "PID", "HEIGHT", "ROUND", "HEAD", "PEERS", "VALIDATED", "PROOFS", "JSON-RPC")
        for row in statuses.rows(in: condition) {
            let status: NodeStatus = row[0]
            table.add(
                row.map(\.node.name).listing, status.stateText(in: condition),
                row.count > 1 ? "-" : row.cell(\.processID),
                row.cell(\.height), row.cell(\.certificate?.round),
                status.head.map { String($0.summary.hash.hex.prefix(10)) } ?? "-",
                row.cell(\.peers), row.cell(\.ranger?.validatedHeight), row.cell(\.ranger?.faultCount),
                status.node.url + (row.count > 1 ? " and others; see --json" : ""))
        }
        let troubles = statuses.compactMap { status in
            status.trouble.map {
                "\(status.node.name): \($0)" + (network.launched.map { "\n\($0.process(status.node).log)" } ?? "")
            }
        }
        return table.lines + ["", condition.text] + notices(statuses, network) + droppedProofs(statuses) + troubles
    }

    /// What people should not miss: a chain that nodes do not trust any more, and keys in two places.
    private static func notices(_ statuses: [NodeStatus], _ network: any NetworkView) -> [String] {
        var notices: [String] = []
        var advices: [String] = []
        // Of one fault nodes may have different proofs, and one is enough.
        for stopped in statuses.compactMap(\.stopped) where !advices.contains(stopped.advice) {
            advices.append(stopped.advice)
            let proof =
                stopped.fault.map {
                    " \(network.command("faults show \($0.hex.prefix(10))")) explains the fault and how to save the proof."
                } ?? ""
            // Removing the convicted validators must leave a council.
            let hasSurvivor: Bool = statuses.contains {
                $0.hasSeat != false && $0.node.role == .council && !stopped.signers.contains($0.node.address)
            }
            let recover: String = hasSurvivor ? "recover" : "recover --keep-validators"
            let advice = Invocation.pastable(WatchFrame.cut(stopped.advice, 600), in: network.location)
            notices.append(
                !network.hasParent
                    ? "\(advice)\(proof) To roll back this network, run \(network.command(recover))."
                    : "\(proof.dropFirst()) A ranger submits the proof to the parent chain, which decides on "
                        + "the rollback.")
        }
        for address in statuses.flatMap(\.keyClashes) {
            let name = statuses.first { $0.node.address == address }?.node.name ?? address.hex
            let notice =
                "Two processes are using the key of \(WatchFrame.cut(name, 60)). Stop one of them, or they will cast "
                + "conflicting votes."
            if !notices.contains(notice) { notices.append(notice) }
        }
        return notices
    }

    /// An explanation for people, with names in the place of addresses that belong to the network.
    package static func explanation(_ text: [String], _ network: any NetworkView) -> [String] {
        let accounts = network.accountNames
        return text.map { line in
            let named = accounts.reduce(network.record.nodes.naming(line)) { line, account in
                line.replacing(account.address.hex, with: account.name)
            }
            return Invocation.pastable(WatchFrame.cut(named, 1_000), in: network.location)
        }
    }
}
