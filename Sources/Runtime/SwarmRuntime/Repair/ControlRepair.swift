internal import Configuration
package import ControlStorage
internal import Database
internal import Journal
internal import LaneStorage
internal import Platform
internal import Records

/// The repair of a closed Raft log that has lost durable data, for startup and `recover`.
package struct ControlRepair {
  package let report: ControlStorageReport
  private let node: String
  private let path: String
  private let memberCount: Int

  /// Inspects the log in the data directory of a node.
  package init(node: String, data: String) throws {
    self.node = node
    path = "\(data)/control"
    report = try ControlStorage.inspect(path)
    // The surviving part of the log may predate other members.
    let peers = Files.contents(of: Files.resolve(NodeConfiguration.peersFileName, in: node)) ?? []
    memberCount = max(
      peers.count { $0 == UInt8(ascii: "\n") }, report.configuration?.members.count ?? 0)
  }

  /// Records the loss of a single node's whole log, before an empty one replaces it.
  package func recordIfMissing() throws {
    guard report.isNew, memberCount == 1,
      Files.exists(Files.resolve(NodeConfiguration.foundedFileName, in: node))
    else { return }
    try LossLog(in: Files.parent(of: path)).add(
      .permanent("its Raft log, with all keys, leases, locks and settings"))
  }

  /// A description of the repair for the operator.
  package var plan: String {
    memberCount == 1
      ? "keep a copy, and cut the log off before the damage if possible; later changes are lost; "
        + "if it is set aside instead, also delete the file \(NodeConfiguration.foundedFileName)"
      : "set it aside: the node loses its votes and rejoins as a new incarnation, first as a "
        + "learner; a majority of the voters must be running, or another node be made "
        + "the --sole-voter"
  }

  /// Repairs the log and returns the path of the corrupt copy. Unless `isForced`, it returns `nil`
  /// rather than discard a log that no majority can replace.
  package func run(isForced: Bool) throws -> String? {
    if memberCount == 1, let copy = try truncate() { return copy }
    let voterCount = report.configuration?.voters.count ?? memberCount
    guard isForced || voterCount >= 3 else { return nil }
    let markerPath = Files.resolve(NodeConfiguration.foundedFileName, in: node)
    // Without it, an initial member would restart in its first incarnation and could vote twice.
    if !Files.exists(markerPath) { try Files.create(markerPath, Array("yes\n".utf8)) }
    let quarantinePath = try Quarantine.move(directory: path)
    try JournalMark.remove(of: path)
    return quarantinePath
  }

  /// Truncates the log before the corruption and returns the path of a copy; `nil` without a usable
  /// prefix.
  package func truncate() throws -> String? {
    let data = Files.parent(of: path)
    let copy = Quarantine(directory: data, files: ["control"]).path(of: "control")
    let isTruncated = try ControlStorage.truncate(Directory(path)) { last in
      do { try Files.copyTree(path, to: copy) } catch {
        try Files.removeTree(copy)
        throw error
      }
      guard let last else { return }
      try LossLog(in: data).add(
        .permanent("changes of keys, leases, locks and settings after Raft entry \(last)"))
    }
    return isTruncated ? copy : nil
  }
}
