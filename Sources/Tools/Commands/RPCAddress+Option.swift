import ArgumentParser
package import ChainClient

extension RPCAddress {
    /// The address that an option holds.
    package init(option: String, _ text: String) throws {
        do throws(RPCAddressError) {
            try self.init(parsing: text)
        } catch {
            throw ValidationError("--\(option): \(error)")
        }
    }
}
