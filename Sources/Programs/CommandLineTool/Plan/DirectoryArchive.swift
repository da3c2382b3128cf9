internal import Platform
internal import ProgramKit
internal import Configuration

/// A tar archive of a directory tree. Its files belong to the user who unpacks them, and only that
/// user may read them.
///
/// Equal directories yield identical archives. `node.json` is the last file of a directory, so that
/// a partly unpacked one is not mistaken for a node directory.
struct DirectoryArchive {
  /// The modification time of all files: the year 2000, since tar warns about much older ones.
  private static let modifiedSeconds: UInt64 = 946_684_800

  private let output: ByteStream

  /// Packs `directory` under its own name into a new file that only its owner may read.
  static func write(_ directory: String, to path: String) throws {
    let file = try DiskFile(creating: path)
    let archive = DirectoryArchive(output: file.stream)
    let parent = Files.parent(of: directory)
    try archive.add(directory, as: String(directory.dropFirst(parent.count + 1)))
    try archive.output.write(TarArchive.trailer)
    try file.sync()
  }

  private func add(_ path: String, as name: String) throws {
    guard Files.isDirectory(path) else { return try addFile(path, as: name) }
    try output.write(
      TarArchive.header(
        "\(name)/", byteCount: 0, isDirectory: true, seconds: DirectoryArchive.modifiedSeconds))
    let names = try Files.names(in: path)
    let last = NodeSettings.fileName
    for entry in names.filter({ $0 != last }) + names.filter({ $0 == last }) {
      try add(Files.resolve(entry, in: path), as: "\(name)/\(entry)")
    }
  }

  private func addFile(_ path: String, as name: String) throws {
    let source = try DiskFile(reading: path)
    let byteCount = try source.byteCount()
    try output.write(
      TarArchive.header(name, byteCount: UInt64(byteCount), seconds: Self.modifiedSeconds))
    var remaining = byteCount
    while remaining > 0 {
      guard let chunk = try source.stream.read()?.prefix(remaining) else {
        throw WorkFailure("\(path) was truncated while it was archived")
      }
      try output.write(Array(chunk))
      remaining -= chunk.count
    }
    try output.write(TarArchive.padding(UInt64(byteCount)))
  }

}
