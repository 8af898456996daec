import Testing

@testable import Network

struct SystemBundleTests {
    @Test(arguments: WebTLS.systemBundles)
    func `The system's CA bundle is used if OpenSSL's default paths are missing`(bundle: String) {
        #expect(WebTLS.fallbackBundle(environment: [:], exists: { $0 == bundle }) == bundle)
    }

    @Test(arguments: ["SSL_CERT_FILE", "SSL_CERT_DIR"])
    func `The environment takes precedence over the system's CA bundle`(variable: String) {
        let bundle: String? = WebTLS.fallbackBundle(environment: [variable: "own"]) {
            WebTLS.systemBundles.contains($0)
        }
        #expect(bundle == nil)
    }

    @Test func `OpenSSL's default paths are used if they exist`() {
        #expect(WebTLS.fallbackBundle(environment: [:], exists: { _ in true }) == nil)
    }
}
