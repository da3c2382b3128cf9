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
    _ records: [ArchiveRecord], _ heading: ArchiveHeading, to recipients: [ArchiveRecipient] = []
  ) throws -> ArchiveMark {
    let writer = try ArchiveWriter(directory: path, heading: heading, recipients: recipients)
    for record in records { try writer.append(record) }
    return try writer.finish()
  }
}

extension ArchiveSet {
  /// All records.
  var records: [ArchiveRecord] {
    get throws {
      var records: [ArchiveRecord] = []
      try read { records.append($0) }
      return records
    }
  }
}

/// Why archives are refused; `nil` when they are not.
func refusal(_ body: () throws -> Void) -> String? {
  do {
    try body()
    return nil
  } catch {
    return "\(error)"
  }
}
