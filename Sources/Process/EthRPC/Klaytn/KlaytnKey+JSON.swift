package import Chain
import Crypto
package import JSON
package import Primitives
import RPCServer

extension JSONWriter {
    /// {keyType, key}
    package mutating func accountKey(_ key: KlaytnKey) {
        beginObject()
        name("keyType")
        number(Int(key.typeNumber))
        name("key")
        switch key {
        case .unchanged, .legacy, .fail: object { _ in }
        case .publicKey(let key): publicKey(key)
        case .roles(let keys): array(keys) { $0.accountKey($1) }
        case .multisig(let threshold, let keys):
            beginObject()
            name("threshold")
            number(threshold)
            name("keys")
            array(keys) { writer, member in
                writer.beginObject()
                writer.name("weight")
                writer.number(member.weight)
                writer.name("key")
                writer.publicKey(member.key)
                writer.endObject()
            }
            endObject()
        }
        endObject()
    }

    private mutating func publicKey(_ key: AccountPublicKey) {
        guard let point = key.point else { return null() }
        object { $0.quantities([("x", UInt256(point.x)), ("y", UInt256(point.y))]) }
    }
}

/// An account key: its encoding in hex, or {keyType, key}.
package func accountKeyArgument(_ value: JSONValue) throws(JSONMismatch) -> KlaytnKey {
    guard value.object != nil else {
        let encoding = try dataArgument(value)
        do { return try KlaytnKey(encoding: encoding) } catch { throw JSONMismatch("invalid account key: \(error)") }
    }
    let object: JSONReader = try .init(value)
    switch try object.required("keyType", .countArgument) {
    case 0: return .unchanged
    case 1: return .legacy
    case 2: return .publicKey(try object.required("key", with: publicKeyArgument))
    case 3: return .fail
    case 4: return try object.required("key", with: multisigArgument)
    case 5: return .roles(try object.items("key", accountKeyArgument) ?? [])
    case let type: throw JSONMismatch("keyType: expected 0 to 5, found \(type)")
    }
}

private func multisigArgument(_ value: JSONValue) throws(JSONMismatch) -> KlaytnKey {
    let object: JSONReader = try .init(value)
    let keys = try object.items("keys") { item throws(JSONMismatch) in
        let member: JSONReader = try .init(item)
        return KlaytnKey.Weighted(
            weight: UInt64(try member.required("weight", .countArgument)),
            key: try member.required("key", with: publicKeyArgument))
    }
    return .multisig(threshold: UInt64(try object.required("threshold", .countArgument)), keys ?? [])
}

private func publicKeyArgument(_ value: JSONValue) throws(JSONMismatch) -> AccountPublicKey {
    let object: JSONReader = try .init(value)
    let (x, y) = (try object.required("x", with: paddedArgument), try object.required("y", with: paddedArgument))
    guard let key = AccountPublicKey(x: x, y: y) else { throw JSONMismatch("x and y are not on the curve") }
    return key
}

/// A hex number of 256 bits that may have leading zeros, as libraries write coordinates and signatures.
package func paddedArgument(_ value: JSONValue) throws(JSONMismatch) -> UInt256 {
    let digits = try hexDigitsArgument(value).drop { $0 == UInt8(ascii: "0") }
    return digits.isEmpty ? 0 : try wideQuantityArgument(.string("0x" + String(decoding: digits, as: UTF8.self)))
}
