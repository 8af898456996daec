package import JSON
import Platform

/// Where a channel or Plasma node listens. The launcher's services write this file, and those in containers obey it.
package struct ServicePorts: JSONDocument {
    package static let fileName: String = "ports.json"

    /// The real path of the service's configuration. Without a host, the file does not count in a copy of the network.
    package var owner: String = ""
    /// The host name of its container.
    package var host: String?
    package var api: Int
    /// For its peers, if they do not use the API.
    package var link: Int?

    package init(api: Int, link: Int?) { (self.api, self.link) = (api, link) }

    package static func owner(configuredBy path: String) -> String {
        URL(filePath: path).resolvingSymlinksInPath().path
    }

    package static let format: JSONFormat<Self> = .object("ServicePorts", blank: Self(api: 0, link: nil)) { fields in
        fields.required("of", \.owner, .string)
        fields.optional("host", \.host, .string)
        fields.required("api", \.api, .integer(in: 1...65_535))
        fields.optional("link", \.link, .integer(in: 1...65_535))
    }
}
