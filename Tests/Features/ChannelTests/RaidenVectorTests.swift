import Crypto
import Fixtures
import Foundation
import OffChain
import Primitives
import Testing

@testable import ChannelAgents

/// The messages in fixtures/raiden that channel nodes sign.
@Suite(.enabled(if: Fixtures.arePresent)) struct RaidenVectorTests {
    private struct Fields {
        let values: [String: Any]

        func text(_ key: String) throws -> String { try #require(values[key] as? String, "\(key)") }
        func number(_ key: String) throws -> UInt256 { try UInt256(decimal: text(key)) }
        func small(_ key: String) throws -> UInt64 { try #require(try number(key).asUInt64) }
        func hash(_ key: String) throws -> Hash32 { try Hash32(hex: text(key)) }
        func address(_ key: String) throws -> Address { try Address(hex: text(key)) }
        func bytes(_ key: String) throws -> Bytes { try Bytes(hex: text(key)) }
        func object(_ key: String) throws -> Fields { Fields(values: try #require(values[key] as? [String: Any])) }
        func list(_ key: String) throws -> [Fields] { try #require(values[key] as? [[String: Any]]).map(Fields.init) }
    }

    private func additionalHash(of message: Fields) throws -> Hash32 {
        let id = try message.small("message_identifier")
        switch try message.text("type") {
        case "Unlock":
            return try RaidenFormat.additionalHash(
                message: id, unlocking: message.small("payment_identifier"), secret: message.hash("secret"))
        case "LockExpired":
            return try RaidenFormat.additionalHash(
                message: id, expiring: message.hash("secrethash"), recipient: message.address("recipient"))
        default:
            let lock = try message.object("lock")
            let routes = try message.object("metadata").list("routes").map { route in
                try #require(route.values["route"] as? [String]).map { try Address(hex: $0) }
            }
            let transfer = try RaidenFormat.Transfer(
                payment: message.small("payment_identifier"), expiration: lock.number("expiration"),
                amount: lock.number("amount"),
                secrethash: lock.hash("secrethash"), token: message.address("token"),
                recipient: message.address("recipient"),
                target: message.address("target"), initiator: message.address("initiator"), routes: routes)
            return RaidenFormat.additionalHash(message: id, lockedTransfer: transfer)
        }
    }

    private func packed(_ message: Fields) throws -> Bytes {
        let format = try RaidenFormat(
            network: message.address("token_network_address"), chainID: message.small("chain_id"))
        let channel = ChannelID(try message.number("channel_identifier"))
        switch try message.text("type") {
        case "WithdrawRequest", "WithdrawConfirmation":
            return try format.withdrawal(
                channel, participant: message.address("participant"), total: message.number("total_withdraw"),
                expiration: message.number("expiration"))
        case "BalanceProofUpdate":
            return try format.balanceProof(
                channel, balanceHash: message.hash("balance_hash"), nonce: message.small("nonce"),
                additionalHash: message.hash("additional_hash"), as: .update) + message.bytes("closing_signature")
        default:
            let balance = try ChannelBalance(
                transferred: message.number("transferred_amount"), locked: message.number("locked_amount"),
                locksroot: message.hash("locksroot"))
            return try BalanceProof(
                nonce: message.small("nonce"), balance: balance, additionalHash: additionalHash(of: message)
            )
            .message(in: channel, format)
        }
    }

    @Test(arguments: [
        "LockedTransfer", "Unlock", "LockExpired", "BalanceProofUpdate", "WithdrawRequest", "WithdrawConfirmation",
    ])
    func `a message is packed, hashed and signed as by Raiden`(type: String) throws {
        let all = try #require(try Fixtures.json("raiden/signed.json.gz") as? [[String: Any]]).map(Fields.init)
        let vectors = try all.filter { try $0.object("message").text("type") == type }
        #expect(vectors.count >= 10)
        for vector in vectors {
            let message = try vector.object("message")
            let bytes = try packed(message)
            #expect(try bytes == vector.bytes("packed") && RaidenFormat.digest(of: bytes) == vector.hash("digest"))
            #expect(
                try RaidenFormat.sign(bytes, with: AccountKey(vector.hash("privateKey"))) == message.bytes("signature"))
            #expect(
                try RaidenFormat.signer(of: bytes, signature: message.bytes("signature")) == vector.address("signer"))
            guard vector.values["pendingLocks"] != nil else { continue }
            let locks = try vector.list("pendingLocks").map {
                try HashLock(
                    amount: $0.number("amount"), expiration: ChainInstant(packed: $0.number("expiration")),
                    secrethash: $0.hash("secrethash"))
            }
            let balance = ChannelBalance(transferred: try message.number("transferred_amount"), locks: locks)
            #expect(try balance.locksroot == message.hash("locksroot") && balance.hash == vector.hash("balanceHash"))
        }
    }

    @Test(arguments: ["Unlock", "LockExpired", "WithdrawConfirmation"])
    func `a message that Raiden has recorded gets the same signature`(type: String) throws {
        let message = Fields(values: try Fixtures.object("raiden/serialized_messages/\(type).json"))
        let key = try AccountKey(Hash32(Bytes(0..<32)))
        #expect(try RaidenFormat.sign(packed(message), with: key) == message.bytes("signature"))
    }
}
