internal import Wire
package import ControlCore
package import Configuration
internal import Primitives
internal import Records

/// The archives of one swarm from which it is restored: a chain that reaches the last height, and
/// others that may have a newer control state, pending bundles or memories.
package struct ArchiveSet {
  /// A full archive and incremental ones. Archives of different nodes may overlap.
  package let chain: [ArchiveSummary]
  /// The swarm's other archives: the intact ones, newest first, and then the corrupt ones.
  let otherArchives: [ArchiveSummary]
  /// The archives that were made after the requested time, oldest first.
  package let laterArchives: [ArchiveSummary]
  /// The archives that others replace.
  let damaged: [DamagedArchive]
  /// The archives that have the newest control state, the preferred one first.
  let controlSources: [ControlCandidate]
  package let options: Options
  /// The number of archives after the requested time of other swarms that had this one's name.
  package internal(set) var namesakeArchiveCount = 0

  /// The errors of the archives that others replace.
  package var damage: [ArchiveError] { damaged.map(\.error) }

  /// The chain's newest archive.
  package var last: ArchiveSummary { chain[chain.count - 1] }
  /// The cluster's display name.
  package var name: String { chain[0].header.name }
  /// The last height of the chain.
  package var height: UInt64 { last.link.height }
  /// The path and header of the archive that has the newest control state.
  package var controlSource: (path: String, header: ArchiveHeader) {
    (controlSources[0].path, controlSources[0].header)
  }
  /// Whether the last backup has an older control state than an earlier one.
  package var hasStaleSuccessor: Bool {
    (chain + otherArchives).contains { archive in
      controlSources.allSatisfy { $0.header.createdMilliseconds < archive.createdMilliseconds }
    }
  }
  /// The protections that any of the archives' nodes had; `nil` if no archive says.
  package var security: NodeSecurity? {
    let origins = (chain + otherArchives + laterArchives).compactMap(\.header.origin)
    return origins.isEmpty ? nil : origins.reduce(into: []) { $0.formUnion($1.security) }
  }
  /// Whether omitted memories and swarms are a failure. Earlier releases omitted them by default.
  package var mustBeComplete: Bool { last.header.origin?.mustBeComplete ?? false }
  /// The archives beside the chain that may have the content of its memories.
  var contentSources: [ArchiveSummary] { otherArchives + laterArchives }
  package var secret: ArchiveSecret? { options.secret }

  /// Streams the records of all archives to `body`, in order.
  ///
  /// This checks integrity only; `ArchiveVerifier` checks authenticity. Truncation is detected
  /// after the last record, so the caller must not commit any record until this function returns.
  package func read(_ body: (ArchiveRecord) throws -> Void) throws {
    try read { record, _ in try body(record) }
  }

  func read(_ body: (ArchiveRecord, ArchiveSummary) throws -> Void) throws {
    var height: UInt64 = 0
    for archive in chain {
      // An archive from another node may repeat blocks, and the handovers before them.
      var handovers: [ArchiveRecord] = []
      try read(archive) { record in
        if case .handover = record {
          handovers.append(record)
          return
        }
        guard case .block(let block, _) = record else { return try body(record, archive) }
        defer { handovers = [] }
        guard block.height > height else { return }
        for record in handovers + [record] { try body(record, archive) }
      }
      for record in handovers { try body(record, archive) }
      height = archive.link.height
    }
  }

  /// Reads the genesis, which is not verified.
  package func genesis() throws -> Genesis { try genesis(of: last) }

  func genesis(of archive: ArchiveSummary) throws -> Genesis {
    guard case .genesis(let bytes)? = try ArchiveReader(path: archive.path, secret: secret).next()
    else {
      throw ArchiveError(path: archive.path, reason: "it has no genesis document")
    }
    return try Genesis(json: bytes, source: archive.path)
  }

  /// Reads the newest control state; `nil` if no archive has one.
  package func control() throws -> ControlState? {
    var failure: ArchiveError?
    for source in controlSources {
      do {
        if let state = try control(at: source.path) { return state }
      } catch let error as ArchiveError {
        failure = failure ?? error
      }
    }
    guard let failure else { return nil }
    guard !chain.contains(where: { $0.path == failure.path }) else { throw failure }
    throw ArchiveError(
      path: failure.path,
      reason: "\(failure.reason); it has the newest keys and settings: to restore older ones, "
        + "remove it")
  }

  private func control(at path: String) throws -> ControlState? {
    let reader = try ArchiveReader(path: path, secret: secret)
    // A node writes the control state directly after the genesis.
    _ = try reader.next()
    guard case .control(let bytes)? = try reader.next() else { return nil }
    do throws(WireError) { return try ControlState(snapshot: bytes, through: .max) } catch {
      throw ArchiveError(path: path, reason: "its control plane state cannot be read: \(error)")
    }
  }

  /// The archives to search for hidden answers. Each has all that its node held.
  package var newestEncrypted: [ArchiveSummary] {
    let count = 2 * SwarmGenesis.hostsMax
    return (chain.suffix(count).reversed() + otherArchives.prefix(count)).filter(\.isEncrypted)
  }

  /// Streams the records of one archive. Reading one outside the chain is best effort: a restore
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
