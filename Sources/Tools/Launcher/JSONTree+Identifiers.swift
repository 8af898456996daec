package import JSON
package import Primitives

// For status displays and the lab's observers, which treat a malformed field as unknown.
extension JSONTree {
    package var hash: Hash32? { text.flatMap { try? Hash32(hex: $0) } }
    package var address: Address? { text.flatMap { try? Address(hex: $0) } }
}
