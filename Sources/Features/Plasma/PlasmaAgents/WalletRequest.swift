import OffChain
package import Primitives

/// A deposit or a payment with an id. It is stored with its coins, so that a repetition changes nothing.
package struct WalletRequest: Sendable {
    private let id: UInt64
    private let terms: Bytes

    package init(id: UInt64, depositing amount: UInt256, coins count: Int) {
        var encoder: RLPEncoder = .init()
        encoder.fields(amount, UInt64(count))
        (self.id, terms) = (id, encoder.bytes)
    }

    package init(id: UInt64, paying target: Address, amount: UInt256?, coins: [CoinID]?) {
        var encoder: RLPEncoder = .init()
        encoder.fields(target, amount ?? 0, CodedList(coins ?? []))
        (self.id, terms) = (id, encoder.bytes)
    }

    private struct Record: RLPCodable {
        let terms: Bytes
        let coins: [WalletCoin]

        init(terms: Bytes, coins: [WalletCoin]) { (self.terms, self.coins) = (terms, coins) }

        func encode(into encoder: inout RLPEncoder) {
            encoder.list { list in
                list.append(terms)
                list.append(list: coins)
            }
        }

        init(from decoder: inout RLPDecoder) throws(RLPError) {
            var list: RLPDecoder = try decoder.list()
            terms = try Bytes(from: &list)
            coins = try list.array(of: WalletCoin.self, max: PlasmaLimits.coinsMax)
            try list.finish()
        }
    }

    func write(_ coins: [WalletCoin]) -> (key: Bytes, value: Bytes?) {
        (PlasmaTable.request.key(id), Record(terms: terms, coins: coins).rlp)
    }

    /// The coins as they were when the wallet accepted this request. Nil if it has not.
    package func earlierCoins(in book: CoinBook) throws -> [WalletCoin]? {
        guard let record: Record = try book.records.value(at: PlasmaTable.request.key(id)) else { return nil }
        guard record.terms == terms else { throw WalletRefusal.conflictingRequest }
        return record.coins
    }
}
