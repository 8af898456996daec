/// What a node's refusal of a transaction means for the load: the texts are geth's, as nodes say them.
enum LoadRefusal: Sendable {
    /// The node has the transaction, or a block has.
    case none
    /// There is no room now. Sent again later, the same transaction is taken.
    case forNow
    /// This node takes nothing at all, but another one may.
    case byNode
    /// The transaction is at fault, so no later one of its sender can ever run.
    case forGood

    init(_ text: String) {
        if ["already known", "nonce too low"].contains(where: text.contains) {
            self = .none
        } else if ["node has stopped", "catching up"].contains(where: text.contains) {
            self = .byNode
        } else if Self.wholeTexts.contains(text) || Self.parts.contains(where: text.contains) {
            self = .forNow
        } else {
            self = .forGood
        }
    }

    /// A full pool says so in these words where all that it holds pay as much. With more behind the first, they
    /// speak of a tip that is too low for good.
    private static let wholeTexts: Set<String> = [
        "transaction underpriced", "future transaction tries to replace pending",
    ]
    private static let parts = ["txpool is full", "account limit exceeded", "nonce too high", "try again"]
}
