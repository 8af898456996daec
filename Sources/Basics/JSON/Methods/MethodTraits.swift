/// What a method does and what it is about. Access rules, retries, faults and forks follow from this.
package struct MethodTraits: Sendable {
    package enum Effect: Sendable {
        /// Changes nothing but the caller's own filters and subscriptions.
        case read
        /// Submits transactions that the client has signed, or a proof.
        case submit
        /// Uses a key of the node, and sends nothing.
        case sign
        /// Makes and sends a new transaction with each call.
        case send
        /// Changes the network outside the rules for transactions, or is otherwise only for its operator.
        case control

        package var needsToken: Bool {
            switch self {
            case .read, .submit: false
            case .sign, .send, .control: true
            }
        }

        /// Whether a call may be repeated although it may have run already.
        package var isRepeatable: Bool {
            switch self {
            case .read, .submit, .sign: true
            case .send, .control: false
            }
        }
    }

    /// The part of the chain that a call is about. Numbers are positions of arguments.
    package enum Subject: Equatable, Sendable {
        /// The number of the latest block.
        case head
        /// The content of the block that this argument names by tag, number or hash.
        case block(Int)
        /// The content of the block whose hash is the first argument.
        case blockHash
        /// The state after the block in this argument, or in that field of it.
        case state(Int, field: String? = nil)
        /// The transaction whose hash is the first argument.
        case transaction
        /// The blocks of the filter in the first argument: `fromBlock` and `toBlock`, or `blockHash`.
        case range
        /// Transactions in blocks that only the result tells.
        case search
        /// The changes of a filter or subscription, in the order of their blocks.
        case stream
    }

    /// What the result consists of.
    package enum Content: Sendable {
        case block, transaction, receipt, blockReceipts, rawReceipts, logs, blobs, traces
        /// The hash of a transaction, or an object that has it as `hash`.
        case transactionHash
        /// A page of Otterscan's search, with transactions of many blocks.
        case searchPage
    }

    /// The form of the first argument of a method that sends.
    package enum Submission: Equatable, Sendable {
        case signed, signedList, fields, replacement, feePayerFields, unsignedFields
        /// The fields of a Klaytn transaction, without its type.
        case klaytnFields(typeInt: Int)
    }

    package enum Flag: Sendable {
        /// A server that lacks the subject returns an error instead of null. A subject of `state` implies this.
        case failsIfMissing
        /// A null can only come from a server that lacks the subject.
        case neverNull
        /// It returns something for every mined transaction, or for every block with transactions.
        case neverEmpty
        /// The result is RLP, so some servers return `0x` instead of null.
        case encoded
        /// The last argument is a position in that list of the block.
        case indexesTransactions, indexesUncles
        /// On a fork, its own body also answers for the origin's blocks.
        case notForwarded
        /// A fork refuses it for the origin's blocks, because the origin lacks the format.
        case ownFormat
        /// `council_relay` refuses it, because it would relay again or start a process.
        case notRelayed
        /// While the chain is being replaced, a call waits for the new one. The replacement must not depend on it.
        case awaitsNewChain
    }

    package let effect: Effect
    package let subject: Subject?
    package let content: Content?
    package let submission: Submission?
    package var flags: [Flag]
    /// Its other names, which have the same traits. Kaia's names for `eth_` and `klay_` methods need no entry.
    package let aliases: [String]

    package init(
        _ effect: Effect, _ subject: Subject? = nil, returns content: Content? = nil,
        takes submission: Submission? = nil, flags: [Flag] = [], aliases: [String] = []
    ) {
        (self.effect, self.subject, self.content) = (effect, subject, content)
        (self.submission, self.flags, self.aliases) = (submission, flags, aliases)
    }

    package func has(_ flag: Flag) -> Bool { flags.contains(flag) }
}
