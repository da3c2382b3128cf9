package import Platform

/// Files and paths that users supply.
extension Files {
  /// The maximum size of a configuration file.
  package static let bytesMax = 1 << 20

  /// Reads a whole file of at most `limit` bytes.
  package static func read(_ path: String, limit: Int = bytesMax) throws -> [UInt8] {
    try read(DiskFile(reading: path).stream, limit: limit)
  }

  /// Reads the rest of a stream, which must be at most `limit` bytes.
  package static func read(_ stream: ByteStream, limit: Int) throws -> [UInt8] {
    var result: [UInt8] = []
    while let chunk = try stream.read() {
      result += chunk
      guard result.count <= limit else {
        throw ConfigurationError(
          source: stream.name, reason: "the file is longer than \(limit) bytes")
      }
    }
    return result
  }

  /// Reads a text file of at most `limit` bytes, normalized to UTF-8 with line feeds. Use it for
  /// any file that a user may have edited.
  package static func readText(_ path: String, limit: Int = bytesMax) throws -> [UInt8] {
    TextDecoder.text(try read(path, limit: limit))
  }

  /// Reads the rest of the standard input as `readText` reads a file.
  package static func readInputText(limit: Int = bytesMax) throws -> [UInt8] {
    TextDecoder.text(try read(.standardInput, limit: limit))
  }

  /// Resolves `path` against the working directory and strips trailing slashes. It need not exist.
  package static func absolute(_ path: String) throws -> String {
    var path = path
    while path.utf8.count > 1 && path.hasSuffix("/") { path.removeLast() }
    if path.hasPrefix("/") { return path }
    let current: [UInt8]
    do { current = try System.processes.workingDirectory() } catch {
      throw IOError("resolve", path, code: error.code)
    }
    var rest = path[...]
    while rest.hasPrefix("./") { rest = rest.dropFirst(2) }
    // Replacing invalid UTF-8 would name a different directory.
    guard let start = String(validating: current, as: UTF8.self) else {
      throw ConfigurationError(
        source: String(decoding: current, as: UTF8.self),
        reason: "the directory name is not valid UTF-8; rename it"
      )
    }
    return rest.isEmpty || rest == "." ? start : resolve(String(rest), in: start)
  }
}
