import Archives
import Configuration
import Foundation
import Testing

/// A directory for the files of one test.
final class Folder {
  let path: String

  init() throws {
    let url = FileManager.default.temporaryDirectory.appending(path: "archives-\(UUID())")
    try FileManager.default.createDirectory(at: url, withIntermediateDirectories: true)
    path = url.path
  }

  // A directory that is already gone needs no removal.
  deinit { try? FileManager.default.removeItem(atPath: path) }

  func file(_ name: String) -> String { "\(path)/\(name)" }

  var names: [String] {
    get throws { try FileManager.default.contentsOfDirectory(atPath: path).sorted() }
  }

  /// Writes an archive.
  func write(
    _ records: [ArchiveRecord], _ header: ArchiveHeader, to recipients: [ArchiveRecipient] = []
  ) throws -> ArchiveSummary {
    let writer = try ArchiveWriter(directory: path, header: header, recipients: recipients)
    for record in records { try writer.append(record) }
    return try writer.finish()
  }
}

extension ArchiveSet {
  var records: [ArchiveRecord] {
    get throws {
      var records: [ArchiveRecord] = []
      try read { records.append($0) }
      return records
    }
  }
}

/// Returns the description of the error that `body` throws, or `nil` if it succeeds.
func errorMessage(_ body: () throws -> Void) -> String? {
  do {
    try body()
    return nil
  } catch {
    return "\(error)"
  }
}
