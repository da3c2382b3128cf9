internal import Platform
internal import Archives
internal import Records
internal import Telemetry

/// The directory in which a node puts its archives.
struct ArchiveShelf {
  /// The archives of one chain that are there, as far as they can be read, by height.
  private(set) var marks: [ArchiveSummary] = []
  /// Whether others may follow one that cannot be read: then none is known to be obsolete.
  private let hasUnread: Bool

  /// Looks what is there of a chain; the directory is made when it is missing.
  init(_ directory: String, of chain: ChainID, _ logger: Logger) throws {
    try Files.makeDirectory(directory, mode: 0o700)
    let catalog = try ArchiveCatalog([directory])
    for error in catalog.rejected {
      logger.log(.warning, "cannot read a backup", ["reason": "\(error)"])
    }
    hasUnread = catalog.hasUnreadable
    marks = catalog.archives.filter { $0.header.chain == chain }
    marks.sort {
      ($0.link.height, $0.createdMilliseconds) < ($1.link.height, $1.createdMilliseconds)
    }
  }

  /// Takes an archive that was made since.
  mutating func add(_ mark: ArchiveSummary) { marks.append(mark) }

  /// Removes archives, later ones first, so that none is left whose beginning is gone. What
  /// cannot be removed stays, and the next look tries again.
  mutating func remove(_ obsolete: [ArchiveSummary], _ logger: Logger) {
    for mark in obsolete.reversed() where !hasUnread {
      do {
        try Files.remove(mark.path)
        marks.removeAll { $0.path == mark.path }
      } catch {
        logger.log(.warning, "cannot delete an old backup", ["reason": "\(error)"])
      }
    }
  }
}
