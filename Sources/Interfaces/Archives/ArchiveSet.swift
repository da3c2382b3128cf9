internal import Wire
package import ControlCore
package import Configuration
internal import Primitives
internal import Records

/// A full archive and the incremental ones that follow it: enough to restore the last height.
package struct ArchiveSet {
  /// The archives, the full one first.
  package let chain: [ArchiveSummary]
  /// The cluster's other archives at the same paths, newest first.
  let otherArchives: [ArchiveSummary]
  let secret: ArchiveSecret?
  /// Whether to ignore the bundles beyond the final cut.
  package var isFinalOnly = false

  /// The chain's newest archive.
  package var last: ArchiveSummary { chain[chain.count - 1] }

  /// The cluster's display name.
  package var name: String { chain[0].header.name }
  /// The last height of the chain.
  package var height: UInt64 { last.link.height }

  /// Finds the chain of archives that reaches the greatest height. Fails rather than choose between
  /// clusters or skip a newer archive that is unusable.
  ///
  /// - Parameters:
  ///   - paths: files, and directories to search for `.soar` files.
  ///   - secret: the secret key, if the archives are encrypted.
  /// - Throws: `ArchiveError`, which names the file, or an I/O error.
  package init(_ paths: [String], secret: ArchiveSecret? = nil) throws {
    let catalog = try ArchiveCatalog(paths)
    if let error = catalog.errors.first { throw error }
    let location = paths.joined(separator: ", ")
    guard let first = catalog.archives.first else {
      throw ArchiveError(
        path: location,
        reason: "no backups found; backup file names end in \(ArchiveFormat.suffix), "
          + "and subdirectories are not searched unless a node made them for a swarm")
    }
    if let other = catalog.archives.first(where: { $0.header.chain != first.header.chain }) {
      guard other.header.cluster != first.header.cluster else {
        throw ArchiveError(
          path: other.path,
          reason: "it belongs to another swarm than \(first.path); specify files of one swarm")
      }
      throw ArchiveError(
        path: other.path,
        reason: "it belongs to cluster \(other.header.title), but \(first.path) belongs to "
          + "\(first.header.title); specify files of one cluster")
    }
    let bestChain = catalog.bestChain.map { catalog.archives[$0] }
    let end = (bestChain.last?.link.height ?? 0, bestChain.last?.createdMilliseconds ?? 0)
    // Reports the newest orphaned archive, as it matters most.
    let orphan = catalog.archives.indices.last {
      let archive = catalog.archives[$0]
      return !catalog.isRestorable($0) && (archive.link.height, archive.createdMilliseconds) > end
    }
    if let orphan {
      throw ArchiveSet.missingArchiveError(
        before: catalog.archives[orphan], in: catalog, after: bestChain.last)
    }
    chain = bestChain
    let chainLinks = Set(bestChain.map(\.link))
    otherArchives = catalog.archives.filter { !chainLinks.contains($0.link) }.reversed()
    self.secret = secret
  }

  /// Returns an error that identifies the missing predecessor.
  private static func missingArchiveError(
    before last: ArchiveSummary, in catalog: ArchiveCatalog, after end: ArchiveSummary?
  ) -> ArchiveError {
    var first = last
    // Bounded, because forged links could form a cycle.
    for _ in catalog.archives {
      guard let archive = catalog.archives.first(where: { $0.link == first.header.previous }) else {
        break
      }
      first = archive
    }
    let height = first.header.previous?.height ?? 0
    let advice =
      end.map { "; to skip the newer backups, specify the files up to \($0.path)" }
      ?? "; start with a full backup"
    return ArchiveError(
      path: first.path,
      reason: "it follows a missing backup that ends at height \(height)\(advice)")
  }

  /// Streams the records of all archives to `body`, in order.
  ///
  /// This checks integrity only; `ArchiveVerifier` checks authenticity. Truncation is detected
  /// after the last record, so the caller must not commit any record until this function returns.
  package func read(_ body: (ArchiveRecord) throws -> Void) throws {
    try read { record, _ in try body(record) }
  }

  func read(_ body: (ArchiveRecord, ArchiveSummary) throws -> Void) throws {
    for archive in chain { try read(archive) { try body($0, archive) } }
  }

  /// Reads the genesis, which is not verified.
  package func genesis() throws -> Genesis {
    guard case .genesis(let bytes)? = try ArchiveReader(path: last.path, secret: secret).next()
    else {
      throw ArchiveError(path: last.path, reason: "it has no genesis document")
    }
    return try Genesis(json: bytes, source: last.path)
  }

  /// Reads the newest control state, which a node writes directly after the genesis.
  package func control() throws -> ControlState? {
    for archive in chain.reversed() {
      let reader = try ArchiveReader(path: archive.path, secret: secret)
      _ = try reader.next()
      guard case .control(let bytes)? = try reader.next() else { continue }
      do throws(WireError) { return try ControlState(snapshot: bytes, through: .max) } catch {
        throw ArchiveError(
          path: archive.path, reason: "its control plane state cannot be read: \(error)")
      }
    }
    return nil
  }

  /// The archives to search for hidden answers. Each has all that its node held.
  package var newestEncrypted: [ArchiveSummary] {
    let count = 2 * SwarmGenesis.hostsMax
    return (chain.suffix(count).reversed() + otherArchives.prefix(count)).filter(\.isEncrypted)
  }

  /// Streams the records of one archive. Reading one of `otherArchives` is best effort: a restore
  /// does not depend on it, so it may be corrupt or encrypted to another recipient.
  package func read(_ archive: ArchiveSummary, _ body: (ArchiveRecord) throws -> Void) throws {
    do {
      let reader = try ArchiveReader(path: archive.path, secret: secret)
      while let record = try reader.next() { try body(record) }
      guard reader.header == archive.header, reader.link == archive.link else {
        throw ArchiveError(path: archive.path, reason: "it changed while it was being read")
      }
    } catch is ArchiveError where !chain.contains(archive) {
      return
    }
  }
}

extension ArchiveHeader {
  /// The cluster's name and a prefix of its ID.
  package var title: String { "\(name) (\(cluster.digest.hexadecimal.prefix(12)))" }
}
