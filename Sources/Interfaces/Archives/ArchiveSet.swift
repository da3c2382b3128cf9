package import Configuration
internal import Primitives
internal import Records

/// A full archive and the increments that follow it: all that is needed for the last height.
package struct ArchiveSet {
  /// The archives, the full one first.
  package let marks: [ArchiveMark]
  /// The cluster's other archives in the same places, the newest first.
  let others: [ArchiveMark]
  let secret: ArchiveSecret?

  /// The cluster's name for people.
  package var name: String { marks[0].heading.name }
  /// The last height in it.
  package var height: UInt64 { marks[marks.count - 1].link.height }

  /// Finds the archives that lead to the greatest height among files and directories. It refuses to
  /// choose between clusters, and to pass over something newer that cannot be used.
  ///
  /// - Parameters:
  ///   - paths: files, and directories whose files that end in `.soar` count.
  ///   - secret: what opens them when they are sealed.
  /// - Throws: `ArchiveError`, which names the file; what the disk says.
  package init(_ paths: [String], secret: ArchiveSecret? = nil) throws {
    let catalog = try ArchiveCatalog(paths)
    if let error = catalog.refused.first { throw error }
    let place = paths.joined(separator: ", ")
    guard let first = catalog.marks.first else {
      throw ArchiveError(
        path: place,
        reason: "no backups found; backup file names end in \(ArchiveForm.suffix), "
          + "and subdirectories are not searched")
    }
    if let other = catalog.marks.first(where: { $0.heading.chain != first.heading.chain }) {
      guard other.heading.cluster != first.heading.cluster else {
        throw ArchiveError(
          path: other.path,
          reason: "it belongs to another swarm than \(first.path); specify files of one swarm")
      }
      throw ArchiveError(
        path: other.path,
        reason: "it belongs to cluster \(other.heading.title), but \(first.path) belongs to "
          + "\(first.heading.title); specify files of one cluster")
    }
    let row = catalog.best.map { catalog.marks[$0] }
    let end = (row.last?.link.height ?? 0, row.last?.madeMilliseconds ?? 0)
    // What is newest is missed most.
    let lost = catalog.marks.indices.last {
      let mark = catalog.marks[$0]
      return !catalog.isReached($0) && (mark.link.height, mark.madeMilliseconds) > end
    }
    if let lost { throw ArchiveSet.gap(before: catalog.marks[lost], in: catalog, after: row.last) }
    marks = row
    let used = Set(row.map(\.link))
    others = catalog.marks.filter { !used.contains($0.link) }.reversed()
    self.secret = secret
  }

  /// Says which archive is missing.
  private static func gap(
    before last: ArchiveMark, in catalog: ArchiveCatalog, after end: ArchiveMark?
  ) -> ArchiveError {
    var first = last
    // Bounded: what is named by digests could be made up to go in circles.
    for _ in catalog.marks {
      guard let mark = catalog.marks.first(where: { $0.link == first.heading.previous }) else {
        break
      }
      first = mark
    }
    let height = first.heading.previous?.height ?? 0
    let rest =
      end.map { "; to skip the newer backups, specify the files up to \($0.path)" }
      ?? "; start with a full backup"
    return ArchiveError(
      path: first.path,
      reason: "it follows a missing backup that ends at height \(height)\(rest)")
  }

  /// Hands over all records of all archives in order, holding one at a time.
  ///
  /// What comes is what was written; whether it is true is for `ArchiveCheck` to say. Something
  /// that is missing at the end shows behind the last record: until this function has returned,
  /// nothing that it gave is to count.
  package func read(_ body: (ArchiveRecord) throws -> Void) throws {
    try read { record, _ in try body(record) }
  }

  func read(_ body: (ArchiveRecord, ArchiveMark) throws -> Void) throws {
    for mark in marks { try read(mark) { try body($0, mark) } }
  }

  /// Hands over the records of one archive. One of `others` is read as far as it can be: a restore
  /// does not depend on it, so it may be corrupt or encrypted to somebody else.
  func read(_ mark: ArchiveMark, _ body: (ArchiveRecord) throws -> Void) throws {
    do {
      let reader = try ArchiveReader(path: mark.path, secret: secret)
      while let record = try reader.next() { try body(record) }
      guard reader.heading == mark.heading, reader.link == mark.link else {
        throw ArchiveError(path: mark.path, reason: "it changed while it was being read")
      }
    } catch is ArchiveError where !marks.contains(mark) {
      return
    }
  }
}

extension ArchiveHeading {
  /// The cluster's name and the beginning of its digest.
  package var title: String { "\(name) (\(cluster.digest.hexadecimal.prefix(12)))" }
}
