package import JSON
package import Primitives

// For status displays and the lab's observers, which treat a malformed field as unknown.
extension JSONValue {
    package var hash: Hash32? { string.flatMap { try? Hash32(hex: $0) } }
    package var address: Address? { string.flatMap { try? Address(hex: $0) } }
}
