import Launcher
import Platform

/// This program as the first process of a container.
package enum Container {
    /// Loopback ends at a container's wall: clients come from outside.
    package static let rpcHost = "0.0.0.0"

    /// Whether the container ends with this process, and all others in it.
    static var isOurs: Bool { ProcessInfo.processInfo.processIdentifier == 1 }

    /// Files by which Docker and Podman mark a container.
    private static let markers: [String] = ["/.dockerenv", "/run/.containerenv"]

    /// Whether the first process of a container has started this one, as with `docker run --init`.
    static var isParent: Bool { getppid() == 1 && markers.contains(where: System.exists) }
}
