import Chain
import EthRPC
import JSON
import NodeAPI
import Primitives
import Validation

/// What one request asks of the pinned state.
enum OriginField: Hashable, Sendable {
    case balance(Address), nonce(Address), code(Address), slot(Address, UInt256), blockHash(Height)
    case accountKey(Address)

    /// Its key in the cache. It is part of the cache's format.
    var name: String {
        switch self {
        case .balance(let address): "balance \(address.hex)"
        case .nonce(let address): "nonce \(address.hex)"
        case .code(let address): "code \(address.hex)"
        case .slot(let address, let slot): "slot \(address.hex) \(slot.quantity)"
        case .blockHash(let number): "hash \(number)"
        case .accountKey(let address): "key \(address.hex)"
        }
    }

    /// For messages.
    var text: String {
        switch self {
        case .balance(let address), .nonce(let address), .code(let address): "\(OriginKey.account(address))"
        case .slot(let address, let slot): "\(OriginKey.slot(address, slot))"
        case .blockHash(let number): "\(OriginKey.blockHash(number))"
        case .accountKey(let address): "\(OriginKey.keyWord(address, index: 0))"
        }
    }

    var isState: Bool { if case .blockHash = self { false } else { true } }

    func request(at pin: Origin.Pin, byHash: Bool) -> RawRequest {
        // EIP-1898
        let block: JSONValue = byHash ? ["blockHash": .string(pin.hash.hex)] : .string(pin.number.quantity)
        return switch self {
        case .balance(let address): RawRequest(EthAPI.balance.name, .string(address.hex), block)
        case .nonce(let address): RawRequest(EthAPI.nonce.name, .string(address.hex), block)
        case .code(let address): RawRequest(EthAPI.code.name, .string(address.hex), block)
        case .slot(let address, let slot):
            RawRequest(EthAPI.storage.name, .string(address.hex), .string(slot.hash.hex), block)
        case .blockHash(let number): EthAPI.block(.height(number)).raw
        case .accountKey(let address): RawRequest(KaiaMethod.klay_getAccountKey.rawValue, .string(address.hex), block)
        }
    }

    /// The code, the encoded key, or 32 bytes. Nil if the result is not of this field's kind, as null is not.
    func value(in result: JSONValue) -> Bytes? {
        switch self {
        case .balance: result.word?.hash.bytes
        case .nonce: result.word.flatMap { $0.asUInt64 == nil ? nil : $0.hash.bytes }
        case .code: result.string.flatMap(Bytes.init(hexText:))
        // The client lets this through only from an origin that returns it for an empty slot.
        case .slot: result == .string("0x") ? Hash32.zero.bytes : result.word?.hash.bytes
        case .blockHash(let number): result["number"]?.word == UInt256(number) ? result["hash"]?.word?.hash.bytes : nil
        case .accountKey: Self.validKey(in: result)?.encoding
        }
    }

    private static func validKey(in result: JSONValue) -> KlaytnKey? {
        guard result.object != nil, let key = try? accountKeyArgument(result), (try? key.check()) != nil else {
            return nil
        }
        return key
    }
}

extension RawRequest {
    var asksForNonce: Bool { MethodCatalog.identity(of: method).originalName == EthAPI.nonce.name }
}

extension JSONValue {
    /// A hex number of up to 256 bits, with or without leading zeros.
    var word: UInt256? {
        guard let text = string, text.hasPrefix("0x"), (3...66).contains(text.utf8.count) else { return nil }
        return UInt256(hexText: text)
    }

    /// The form of keys and values in the cache.
    var encoded: Bytes { roundingWideNumbers.json() }

    /// The cache stores a number beyond `Int64` as a floating-point number, whereas `json()` would quote it.
    private var roundingWideNumbers: JSONValue {
        switch self {
        case .number where int64 == nil: double.map(JSONValue.fraction) ?? self
        case .array(let items): .array(items.map(\.roundingWideNumbers))
        case .object(let fields):
            .object(JSONObject(fields.members.map { .init($0.name, $0.value.roundingWideNumbers) }))
        default: self
        }
    }

    init?(encoded: Bytes) {
        var limits: JSONLimits = JSONLimits()
        // It has passed the limits of a response.
        limits.valuesMax = .max
        guard let value = try? JSONParser.parse(encoded, limits: limits) else { return nil }
        self = value
    }
}
