import Compression
import Configuration
import JSON
public import Primitives

/// Reads files as people have them.
public enum ImportedFile {
    /// All of the file, unpacked where gzip has packed it; at most `limit` bytes.
    public static func content(of file: String, limit: Int) throws(ImportProblem) -> Bytes {
        let bytes: Bytes
        do throws(ConfigurationError) {
            bytes = try SettingsFile.read(file, bytesMax: limit)
        } catch {
            guard case .inaccessible(_, let reason) = error else { throw .unreadable(file: file, reason: "\(error)") }
            throw .unreadable(file: file, reason: reason)
        }
        guard isGzip(bytes) else { return bytes }
        do throws(GunzipError) {
            return try gunzipped(bytes, limit: limit)
        } catch {
            throw .malformed(file: file, reason: "\(error)")
        }
    }

    /// The same of a text that begins with ASCII, in UTF-8 whatever it was saved in.
    static func text(of file: String, limit: Int) throws(ImportProblem) -> Bytes {
        text(try content(of: file, limit: limit))
    }

    public static func text(_ content: Bytes) -> Bytes { TextEncoding.utf8(content) }
}
