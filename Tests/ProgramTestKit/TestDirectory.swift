internal import Foundation

/// A temporary directory for one test, removed recursively on deinit.
package final class TestDirectory: Sendable {
  /// The absolute path.
  package let path: String

  /// Creates an empty directory.
  package init() throws {
    var template = Array("/tmp/swarmoracle-test-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else { throw Failure() }
    path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  private struct Failure: Error {}

  deinit {
    // A directory that is already gone needs no removal.
    try? FileManager.default.removeItem(atPath: path)
  }

  /// Returns the path of a file in the directory.
  package func file(_ name: String) -> String { "\(path)/\(name)" }
}
