import Configuration
import Crypto
import Primitives
import Testing

@testable import Launcher

struct `The names of nodes` {
    @Test
    func `stand in the place of addresses, however those are written`() throws {
        let address = try Address(hex: "0x5aaeb6053f3e94c9b9a09f33669435e7ef1beaed")
        let reward = try Address(hex: "0xfb6916095ca1df60bb79ce92ce3ea74c37c5d359")
        let endpoint = Endpoint(host: "127.0.0.1", port: 1)
        let nodes = [
            NodeRecord(
                name: "cn3", role: .council, address: address, rewardAddress: reward, rpc: endpoint, listen: endpoint)
        ]
        for text in [address.hex, address.checksummed, address.short, "cn3 (\(address.short))"] {
            #expect(nodes.naming("signed by \(text).") == "signed by cn3.")
        }
        for text in [reward.hex, reward.checksummed] { #expect(nodes.naming("to \(text)") == "to cn3's account") }
        #expect(nodes.naming("\(address.short)→\(address.hex),0x") == "cn3→cn3,0x")
        #expect(nodes.naming("cn4 (\(address.short))") == "cn4 (cn3)")
        // A hash or another address that begins with the same digits is not the node.
        let others: [String] = [address.hex + String(repeating: "0", count: 24), address.hex.dropLast() + "0"]
        for text in others + ["", "0", "0x"] { #expect(nodes.naming(text) == text) }
    }
}
