internal import Platform

/// Data that another store is syncing, and without which a step's bundles must not survive a power
/// loss. The tail journal keeps a copy in their frame, so that both stores can sync at once.
package final class Attachment: Sendable {
  let bytes: [UInt8]
  private let outcome = Monitor<Bool?>(nil)

  package init(_ bytes: [UInt8]) { self.bytes = bytes }

  /// Returns the attachments that a crash has left in a directory; opening it deletes them.
  package static func recovered(in directory: String) throws -> [[UInt8]] {
    try TailJournal.read(in: directory).attachments
  }

  /// Whether the other store has made the data durable.
  package var isSynced: Bool { outcome.read { $0 ?? false } }

  /// Reports the end of the other store's sync, which must not wait for the lanes.
  package func finish(isSynced: Bool) { outcome.update { $0 = isSynced } }

  /// Waits for that sync, and returns whether it succeeded.
  func wait() -> Bool { outcome.wait { $0 } }
}
