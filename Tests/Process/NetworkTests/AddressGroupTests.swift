import NIOCore
import Testing

@testable import Network

@Suite struct AddressGroupTests {
    private func group(_ address: String) throws -> AddressGroup? {
        AddressGroup(try SocketAddress(ipAddress: address, port: 1))
    }

    @Test func `an IPv4 address stands for itself, an IPv6 address for its network of 64 bits`() throws {
        #expect(try group("10.0.0.1") != group("10.0.0.2"))
        #expect(try group("10.0.0.1") == group("::ffff:10.0.0.1"))
        #expect(try group("2001:db8:1:2::3") == group("2001:db8:1:2:ffff::4"))
        #expect(try group("2001:db8:1:2::3") != group("2001:db8:1:3::3"))
    }

    @Test func `loopback is recognised in both families`() throws {
        for address in ["127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1"] {
            #expect(try group(address)?.isLoopback == true)
        }
        for address in ["128.0.0.1", "10.0.0.127", "::2", "2001:db8::1"] {
            #expect(try group(address)?.isLoopback == false)
        }
    }
}
