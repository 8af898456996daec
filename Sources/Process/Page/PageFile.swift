import EmbeddedFiles
import Synchronization

/// One file of the dashboard, from the folder `Files` or from a feature.
public struct PageFile: Sendable {
    /// As the dashboard names it: "main.js".
    public let name: String
    public let contentType: String
    public let bytes: [UInt8]

    /// The core's files and the features'. "features.js" imports the features' modules, so that each can register its
    /// views, and "diagrams.css" ends with their styles.
    public static var all: [PageFile] {
        let added: [PageFile] = featureFiles.withLock { $0 }
        let modules: [PageFile] = added.filter { !$0.name.hasSuffix(".css") }
        let styles: [PageFile] = added.filter { $0.name.hasSuffix(".css") }
        let endings: [String: String] = [
            "features.js": modules.map { "import \"./\($0.name)\";\n" }.joined(),
            "diagrams.css": String(decoding: styles.flatMap(\.bytes), as: UTF8.self),
        ]
        return embeddedFiles(in: "Sources/Process/Page/Files")
            .map { PageFile(name: $0.path, text: $0.text + endings[$0.path, default: ""]) } + modules
    }

    /// Sets the features' JavaScript modules and style sheets, whose names must be unique. Call it before a server starts.
    public static func install(_ modules: [(path: String, text: String)]) {
        let files: [PageFile] = modules.map { PageFile(name: $0.path, text: $0.text) }
        featureFiles.withLock { $0 = files }
    }

    private static let featureFiles = Mutex<[PageFile]>([])

    private static let contentTypes: [Substring: String] = [
        "html": "text/html", "css": "text/css", "js": "text/javascript",
    ]

    private init(name: String, text: String) {
        let ending = name.split(separator: ".").last ?? ""
        self.name = name
        contentType = "\(Self.contentTypes[ending] ?? "text/plain"); charset=utf-8"
        bytes = Array(text.utf8)
    }
}
