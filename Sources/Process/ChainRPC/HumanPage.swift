import JSON
import Markup
import RPCServer

/// What the server answers, in words: for whoever opens its address without asking for HTML, and at /methods.
struct HumanPage {
    let clientVersion: String
    let chainID: UInt64
    let headHeight: UInt64
    /// The name and port by which the person has reached us.
    let host: String
    /// Another port for WebSocket; nil where there is none.
    let webSocketPort: Int?
    let methods: [RPCMethod]
}

func humanPage(_ page: HumanPage) -> String {
    let rows: [Markup] = page.methods.map { method in
        let parameters = method.parameters.map { $0.isRequired ? $0.name : "\($0.name)?" }.joined(separator: ", ")
        return "<li><code>\(method.name)(\(parameters))</code> \(method.summary)</li>\n"
    }
    let other: Markup = page.webSocketPort.map { " or <code>ws://\(hostName(page.host)):\($0)</code>" } ?? ""
    let document: Markup = """
        <!doctype html><html lang="en"><meta charset="utf-8"><title>Firetower</title>
        <style>body{font:16px/1.5 system-ui;max-width:46rem;margin:3rem auto;padding:0 1rem}code{font-size:.9em}</style>
        <h1>Firetower</h1>
        <p>A node of a local, Klaytn-like network: <code>\(page.clientVersion)</code>,
        chain \(page.chainID), block \(page.headHeight).</p>
        <p>This endpoint serves Ethereum JSON-RPC 2.0 over HTTP POST. Point web3.py, ethers, viem,
        cast or MetaMask at it, or:</p>
        <pre>curl -H 'content-type: application/json' \\
          -d '{"jsonrpc":"2.0","id":1,"method":"eth_blockNumber"}' http://\(page.host)</pre>
        <p>WebSocket, which also supports subscriptions: <code>ws://\(page.host)</code>\(other).</p>
        <p>Monitoring: <a href="/health">health</a>, <a href="/ready">ready</a>,
        <a href="/metrics">metrics</a> (Prometheus). <code>rpc.discover</code> returns all methods as an OpenRPC document.</p>
        <p>Methods:</p><ul>
        \(rows)</ul></html>

        """
    return document.source
}

/// `host` without its port.
private func hostName(_ host: String) -> String {
    guard let colon = host.lastIndex(of: ":"), host[host.index(after: colon)...].allSatisfy(\.isNumber) else {
        return host
    }
    return String(host[..<colon])
}
