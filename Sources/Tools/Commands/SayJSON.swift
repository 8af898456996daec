import Configuration
package import JSON

/// Prints `document` over several lines.
package func sayJSON(_ document: JSONTree) {
    say(String(decoding: document.json(pretty: true).dropLast(), as: UTF8.self))
}
