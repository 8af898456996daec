import JSON
import Synchronization

/// Holds back the JSON document of an action until `RootCommand` knows the outcome, so that there is only one.
enum ActionOutput {
    private static let state: Mutex<(isHolding: Bool, document: JSONValue?)> = .init((false, nil))

    static func begin() { state.withLock { $0 = (true, nil) } }

    /// - Returns: False if no action is running.
    static func hold(_ document: JSONValue) -> Bool {
        state.withLock { state in
            if state.isHolding { state.document = document }
            return state.isHolding
        }
    }

    static func end() -> JSONValue? {
        state.withLock { state in
            defer { state = (false, nil) }
            return state.document
        }
    }
}
