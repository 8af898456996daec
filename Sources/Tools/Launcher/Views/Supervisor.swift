package import JSON

/// Who starts and stops the processes of a network.
package struct Supervisor: Hashable, JSONDocument {
    package enum Kind: String, CaseIterable, Sendable {
        /// `firetower up`.
        case launcher
        case compose, kubernetes
        /// Anything else that runs `firetower run`, such as systemd.
        case other
    }

    package var kind: Kind
    /// The Compose or Kubernetes file, as it was given to `prepare`.
    package var file: String?
    /// The Kubernetes namespace.
    package var namespace: String?

    package init(_ kind: Kind, file: String? = nil, namespace: String? = nil) {
        (self.kind, self.file, self.namespace) = (kind, file, namespace)
    }

    package static let format: JSONFormat<Self> = .object("Supervisor", blank: Self(.other)) { fields in
        fields.required("kind", \.kind, .choice)
        fields.optional("file", \.file, .string)
        fields.optional("namespace", \.namespace, .string)
    }
}
