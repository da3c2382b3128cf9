package import Configuration
package import Primitives
package import Records
package import Wire

/// A reference to an archive, stored in the header of its successor.
package struct ArchiveLink: Hashable, Sendable {
  /// The digest of the whole archive.
  package let digest: Digest
  /// The archive's last height.
  package let height: UInt64

  package init(digest: Digest, height: UInt64) {
    self.digest = digest
    self.height = height
  }
}

/// The metadata at the start of an archive. It is plaintext even if the archive is encrypted.
package struct ArchiveHeader: Hashable, Sendable {
  /// The display name of the cluster or swarm.
  package let name: String
  package let cluster: ClusterID
  /// The chain whose blocks it holds.
  package let chain: ChainID
  /// The start time of the backup, in Unix milliseconds.
  package let createdMilliseconds: UInt64
  /// The predecessor of an incremental archive; `nil` for a full one.
  package let previous: ArchiveLink?
  /// The last bundle of each lane that is archived beyond the final cut, here or in a predecessor.
  package let pending: Frontier
  /// The writer and its state, if the archive records them.
  package let origin: ArchiveOrigin?

  /// Whether the archive is full rather than incremental.
  package var isFull: Bool { previous == nil }
  /// The swarm's name, which for `main` is not the display name.
  package var swarmName: String {
    chain == ChainID(cluster: cluster, swarm: SwarmID(named: Genesis.swarmName, in: cluster))
      ? Genesis.swarmName : name
  }

  package init(
    genesis: Genesis, createdMilliseconds: UInt64, previous: ArchiveLink? = nil,
    pending: Frontier = Frontier(), origin: ArchiveOrigin? = nil
  ) {
    precondition(
      createdMilliseconds <= BlockLimits.numberMax,
      "an invalid creation time of \(createdMilliseconds) ms")
    name = genesis.swarm?.name ?? genesis.name
    cluster = genesis.cluster
    chain = genesis.chain
    self.createdMilliseconds = createdMilliseconds
    self.previous = previous
    self.pending = pending
    self.origin = origin
  }

  /// Returns the file name for a Unix time: `CLUSTER-20261221T003000Z_NODE-full.soar`. The node
  /// keeps the archives of several apart in one directory.
  func fileName(milliseconds: UInt64) -> String {
    let writer = origin.map { "_\($0.node.key.hexadecimal.prefix(8))" } ?? ""
    let kind = isFull ? "full" : "inc"
    return "\(name)-\(Self.timeInName(milliseconds))\(writer)-\(kind)\(ArchiveFormat.suffix)"
  }

  /// Returns a Unix time as file names have it, which sorts like the time.
  static func timeInName(_ milliseconds: UInt64) -> String {
    CalendarTime.text(milliseconds: milliseconds).prefix(19).filter { $0 != "-" && $0 != ":" } + "Z"
  }
}

extension ArchiveHeader: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.writeText(name)
    writer.write(cluster.digest)
    writer.write(chain.digest)
    writer.write(createdMilliseconds)
    writer.write(UInt8((isFull ? 0 : 1) | (pending.count == 0 ? 0 : 2) | (origin == nil ? 0 : 4)))
    if let previous {
      writer.write(previous.digest)
      writer.write(previous.height)
    }
    if pending.count > 0 { pending.encode(into: &writer) }
    origin?.encode(into: &writer)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    name = try cursor.readText(span, limit: Name.bytesMax)
    do { try Name.check(name, key: "", source: "") } catch { throw .invalid("no cluster's name") }
    cluster = ClusterID(digest: try cursor.readDigest(span))
    chain = ChainID(digest: try cursor.readDigest(span))
    createdMilliseconds = try cursor.readUInt64(span)
    let flags = try cursor.readUInt8(span)
    guard flags < 8 else { throw .unknownTag(flags) }
    previous =
      flags & 1 == 0
      ? nil : try ArchiveLink(digest: cursor.readDigest(span), height: cursor.readUInt64(span))
    pending = flags & 2 == 0 ? Frontier() : try Frontier(from: span, at: &cursor)
    origin = flags & 4 == 0 ? nil : try ArchiveOrigin(from: span, at: &cursor)
    guard createdMilliseconds <= BlockLimits.numberMax,
      previous?.height ?? 0 <= BlockLimits.numberMax
    else { throw .overLimit }
  }
}
