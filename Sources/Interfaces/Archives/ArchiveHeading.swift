package import Configuration
package import Primitives
package import Records
package import Wire

/// An archive as the one after it names it.
package struct ArchiveLink: Hashable, Sendable {
  /// The digest of all of its bytes.
  package let digest: Digest
  /// The last height in it.
  package let height: UInt64

  package init(digest: Digest, height: UInt64) {
    self.digest = digest
    self.height = height
  }
}

/// What stands at the beginning of an archive, legible to everybody also when it is sealed.
package struct ArchiveHeading: Hashable, Sendable {
  /// The cluster's name for people.
  package let name: String
  /// The cluster.
  package let cluster: ClusterID
  /// The chain whose blocks it holds.
  package let chain: ChainID
  /// When it was begun, in milliseconds since 1970 in UTC.
  package let madeMilliseconds: UInt64
  /// The archive that an increment goes on from; `nil` for a full one.
  package let previous: ArchiveLink?

  /// Whether it can be read without another one.
  package var isFull: Bool { previous == nil }

  /// Describes an archive of the cluster that began with `genesis`.
  package init(genesis: Genesis, madeMilliseconds: UInt64, previous: ArchiveLink? = nil) {
    precondition(
      madeMilliseconds <= BlockLimits.numberMax, "made \(madeMilliseconds) ms after 1970")
    name = genesis.swarm?.name ?? genesis.name
    cluster = genesis.cluster
    chain = genesis.chain
    self.madeMilliseconds = madeMilliseconds
    self.previous = previous
  }

  /// The name of the file for a time: `CLUSTER-20261221T003000Z-full.soar`.
  func fileName(milliseconds: UInt64) -> String {
    let time = CalendarTime.text(milliseconds: milliseconds).prefix(19)
      .filter { $0 != "-" && $0 != ":" }
    return "\(name)-\(time)Z-\(isFull ? "full" : "inc")\(ArchiveForm.suffix)"
  }
}

extension ArchiveHeading: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.writeText(name)
    writer.write(cluster.digest)
    writer.write(chain.digest)
    writer.write(madeMilliseconds)
    writer.write(UInt8(isFull ? 0 : 1))
    if let previous {
      writer.write(previous.digest)
      writer.write(previous.height)
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    name = try cursor.readText(span, limit: Name.bytesMax)
    do { try Name.check(name, key: "", source: "") } catch { throw .invalid("no cluster's name") }
    cluster = ClusterID(digest: try cursor.readDigest(span))
    chain = ChainID(digest: try cursor.readDigest(span))
    madeMilliseconds = try cursor.readUInt64(span)
    switch try cursor.readUInt8(span) {
    case 0: previous = nil
    case 1:
      let digest = try cursor.readDigest(span)
      previous = ArchiveLink(digest: digest, height: try cursor.readUInt64(span))
    case let kind: throw .unknownTag(kind)
    }
    guard madeMilliseconds <= BlockLimits.numberMax,
      previous?.height ?? 0 <= BlockLimits.numberMax
    else { throw .overLimit }
  }
}
