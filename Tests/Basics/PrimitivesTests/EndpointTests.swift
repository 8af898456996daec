import Primitives
import Testing

@Suite struct EndpointTests {
    @Test(arguments: [
        ("127.0.0.1:8545", "127.0.0.1", 8545), ("localhost:0", "localhost", 0), ("cn1:65535", "cn1", 65535),
        ("[::1]:30303", "::1", 30303), ("[fe80::1%eth0]:1", "fe80::1%eth0", 1),
    ])
    func `an endpoint is read and written back`(text: String, host: String, port: Int) throws {
        let endpoint = try Endpoint(parsing: text)
        #expect(endpoint == Endpoint(host: host, port: port))
        #expect(endpoint.description == text)
    }

    @Test(arguments: [
        ("localhost", EndpointError.missingPort("localhost")), ("", .missingPort("")),
        ("localhost:", .badPort("localhost:")), ("localhost:65536", .badPort("localhost:65536")),
        ("localhost:-1", .badPort("localhost:-1")), ("localhost:+1", .badPort("localhost:+1")),
        ("localhost:9999999999999999999999", .badPort("localhost:9999999999999999999999")),
        (":1", .badHost(":1")), ("[]:1", .badHost("[]:1")), ("a b:1", .badHost("a b:1")),
        ("host/path:1", .badHost("host/path:1")), ("http://host:80", .unbracketedAddress("http://host:80")),
        ("[::1:80", .unbracketedAddress("[::1:80")),
        ("::1:30303", .unbracketedAddress("::1:30303")),
    ])
    func `what is no endpoint is refused with the text`(text: String, error: EndpointError) {
        #expect(throws: error) { try Endpoint(parsing: text) }
        #expect(error.description.contains(text))
    }
}
