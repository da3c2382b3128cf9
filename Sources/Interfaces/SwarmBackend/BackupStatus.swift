/// A node's backup schedule and the newest backups in its directory.
package struct BackupStatus: Sendable {
  /// The number of backups that are listed.
  package static let listedMax = 100

  /// One backup file.
  package struct Backup: Sendable {
    package let file: String
    package let isFull: Bool
    package let createdMilliseconds: UInt64
    package let height: UInt64
    package let bytes: UInt64

    /// Describes a backup of the ledger up to `height`.
    package init(
      file: String, isFull: Bool, createdMilliseconds: UInt64, height: UInt64, bytes: UInt64
    ) {
      self.file = file
      self.isFull = isFull
      self.createdMilliseconds = createdMilliseconds
      self.height = height
      self.bytes = bytes
    }
  }

  /// The directory of scheduled backups; `nil` without a schedule.
  package var directory: String?
  package var intervalSeconds: Int?
  /// The backups, newest first.
  package var backups: [Backup] = []

  package init() {}
}
