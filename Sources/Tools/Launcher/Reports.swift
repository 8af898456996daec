import Chain
internal import ChainAccess
internal import Configuration
internal import Crypto
internal import Incidents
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
            let age = Diagnosis.text(ofAge: now - min(now, snapshot.savedAt))
            table.add(snapshot.name, "\(snapshot.height)", "\(age) ago")
        }
        return table.lines
    }

    /// The table of nodes, and below it how the chain does.
    package static func status(_ all: NetworkStatus, of network: any NetworkView) -> [String] {
        var table = Table("NODE", "STATE", "PID", "HEIGHT", "ROUND", "HEAD", "PEERS", "VALIDATED", "PROOFS", "JSON-RPC")
        for row in all.rows {
            let status: NodeStatus = row[0]
            table.add(
                row.map(\.node.name).listing, all.state(of: status),
                row.count > 1 ? "-" : row.cell(\.processID),
                row.cell(\.height), row.cell(\.certificate?.round),
                status.head.map { String($0.summary.hash.hex.prefix(10)) } ?? "-",
                row.cell(\.peers), row.cell(\.ranger?.validatedHeight), row.cell(\.ranger?.faultCount),
                status.node.url + (row.count > 1 ? " and others; see --json" : ""))
        }
        let troubles = all.nodes.compactMap { status in
            status.surveyed.failure.map {
                "\(status.node.name): \($0)" + (network.launched.map { "\n\($0.process(status.node).log)" } ?? "")
            }
        }
        let text: [String] = [all.diagnosis.text, all.diagnosis.faultAdvice].compactMap(\.self).map(network.pastable)
        return table.lines + [""] + text + droppedProofs(all.nodes) + troubles
    }

    /// An explanation for people, with names in the place of addresses that belong to the network.
    package static func explanation(_ text: [String], _ network: any NetworkView) -> [String] {
        var names: AddressNames = network.record.nodes.addressNames
        for (address, name) in network.accountNames { names.add(account: address, as: name) }
        return text.map { Invocation.pastable(WatchFrame.cut(names.naming($0), 1_000), in: network.location) }
    }
}
