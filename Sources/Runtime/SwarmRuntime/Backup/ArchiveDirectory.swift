internal import Platform
internal import Archives
internal import Records
internal import Telemetry

/// The directory in which a node puts its archives.
struct ArchiveDirectory {
  /// The readable archives of one chain, by height.
  private(set) var archives: [ArchiveSummary] = []
  /// Whether an archive is unreadable. Others may follow it, so none is then known to be obsolete.
  private let hasUnreadable: Bool

  /// Lists a chain's archives, creating the directory if it is missing.
  init(_ directory: String, of chain: ChainID, _ logger: Logger) throws {
    try Files.makeDirectory(directory, mode: 0o700)
    let catalog = try ArchiveCatalog([directory])
    for error in catalog.errors {
      logger.log(.warning, "cannot read a backup", ["reason": "\(error)"])
    }
    hasUnreadable = catalog.hasUnreadable
    archives = catalog.archives.filter { $0.header.chain == chain }
    archives.sort {
      ($0.link.height, $0.createdMilliseconds) < ($1.link.height, $1.createdMilliseconds)
    }
  }

  /// Adds a newly written archive.
  mutating func add(_ archive: ArchiveSummary) { archives.append(archive) }

  /// Removes archives newest first, so that none outlives its base. The next run retries failures.
  mutating func remove(_ obsolete: [ArchiveSummary], _ logger: Logger) {
    for archive in obsolete.reversed() where !hasUnreadable {
      do {
        try Files.remove(archive.path)
        archives.removeAll { $0.path == archive.path }
      } catch {
        logger.log(.warning, "cannot delete an old backup", ["reason": "\(error)"])
      }
    }
  }
}
