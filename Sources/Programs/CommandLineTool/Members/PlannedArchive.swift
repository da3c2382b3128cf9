internal import Configuration
internal import Platform
internal import Primitives
internal import ProgramKit

/// A reader of the tar archive of a node's directory, from `cluster plan --archives` or from `tar`.
struct PlannedArchive {
  /// A file or a directory, with its path below the archive's top directory.
  private struct Entry {
    let path: String
    let isDirectory: Bool
    let content: Range<Int>
  }

  private static let blockBytes = 512
  private static let chunkBytes = 1 << 20
  private static let entriesMax = 1 << 16

  private let source: String
  private let read: (_ offset: Int, _ count: Int) throws -> [UInt8]
  private var entries: [Entry] = []

  /// Opens a file; `nil` if it is not a tar archive.
  init?(path: String) throws {
    // A pipe can be read only once.
    guard try Files.status(of: path).isRegular else { return nil }
    let file = try DiskFile(reading: path)
    try self.init(source: path) { try file.read(at: $0, upTo: $1) }
  }

  /// Opens bytes from standard input; `nil` if they are not a tar archive.
  init?(_ bytes: [UInt8]) throws {
    try self.init(source: "-") { Array(bytes.dropFirst($0).prefix($1)) }
  }

  private init?(source: String, read: @escaping (Int, Int) throws -> [UInt8]) throws {
    guard try read(257, 5) == Array("ustar".utf8) else { return nil }
    self.source = source
    self.read = read
    var offset = 0
    while case let header = try block(at: offset), header.contains(where: { $0 != 0 }) {
      let start = offset + Self.blockBytes
      guard let byteCount = Self.size(in: header) else { throw fault("a header is corrupt") }
      guard entries.count < Self.entriesMax else { throw fault("it has too many files") }
      if let entry = try entry(header, content: start..<start + byteCount) { entries.append(entry) }
      offset = start + byteCount + TarArchive.padding(UInt64(byteCount)).count
    }
  }

  func settings() throws -> NodeSettings {
    try NodeSettings(json: contents(of: NodeSettings.fileName), source: source)
  }

  /// Returns a small file.
  func contents(of path: String) throws -> [UInt8] {
    let matches = entries.filter { $0.path == path }
    guard let entry = matches.first, matches.count == 1 else {
      throw fault(
        "expected one node, with \(path) in the top directory, as from 'tar -C plan -c node-1'")
    }
    return try read(entry.content.lowerBound, min(entry.content.count, Self.chunkBytes))
  }

  /// Writes everything durably into a directory, except for `node.json` and the names in `skipped`.
  func unpack(into directory: String, skipping skipped: [String]) throws {
    let skipped = skipped + [NodeSettings.fileName]
    for entry in entries where !skipped.contains(String(entry.path.prefix { $0 != "/" })) {
      let path = "\(directory)/\(entry.path)"
      try Files.makeDirectory(entry.isDirectory ? path : Files.parent(of: path), mode: 0o700)
      guard !entry.isDirectory else { continue }
      // An interrupted run may have left it.
      try Files.removeIfPresent(path)
      let file = try DiskFile(creating: path)
      let end = entry.content.upperBound
      for offset in stride(from: entry.content.lowerBound, to: end, by: Self.chunkBytes) {
        try file.stream.write(read(offset, min(Self.chunkBytes, end - offset)))
      }
      try file.sync()
      try Files.syncName(path)
    }
  }

  private func block(at offset: Int) throws -> [UInt8] {
    let block = try read(offset, Self.blockBytes)
    guard block.count == Self.blockBytes else { throw fault("it is truncated") }
    return block
  }

  /// Returns `nil` for the top directory, and for metadata that a node does not need.
  private func entry(_ header: [UInt8], content: Range<Int>) throws -> Entry? {
    func text(_ range: Range<Int>) -> String {
      String(decoding: header[range].prefix { $0 != 0 }, as: UTF8.self)
    }
    let type = Unicode.Scalar(header[156])
    guard type != "x", type != "g" else { return nil }
    // GNU tar has other fields where POSIX has the prefix.
    let prefix = header[262] == 0 ? text(345..<500) : ""
    let parts = "\(prefix)/\(text(0..<100))".split(separator: "/")
    guard ["0", "\0", "5"].contains(type), !parts.contains("..") else {
      throw fault("it has an entry that is not a plain file or directory below its top")
    }
    guard parts.count > 1 else { return nil }
    return Entry(
      path: parts.dropFirst().joined(separator: "/"), isDirectory: type == "5", content: content)
  }

  /// Reads the octal size, or that in GNU tar's base-256 encoding.
  private static func size(in header: [UInt8]) -> Int? {
    guard header[124] != 0x80 else {
      return header[125..<130].allSatisfy { $0 == 0 }
        ? header[130..<136].reduce(0) { $0 << 8 | Int($1) } : nil
    }
    let digits = String(decoding: header[124..<136].prefix { $0 != 0 }, as: UTF8.self).trimmed
    return UInt(digits, radix: 8).map { Int($0) }
  }

  private func fault(_ reason: String) -> ConfigurationError {
    ConfigurationError(source: source, reason: "not an archive from cluster plan: \(reason)")
  }
}
