package import Records
package import Wire

/// A node's replication progress in one lane, as reported to a peer.
package struct LaneProgress: Hashable, Sendable {
  package let lane: LaneID
  /// The last applied bundle; for the sender's own lane, the last durable one.
  package let applied: UInt64
  /// The last durable bundle, which counts toward quorums.
  package let synced: UInt64
  /// The first word of the last applied header's digest. It reveals when two nodes hold different
  /// bundles with the same number.
  package let fingerprint: UInt64

  /// Requires `synced <= applied`.
  package init(lane: LaneID, applied: UInt64, synced: UInt64, fingerprint: UInt64) {
    precondition(synced <= applied, "G5: synced \(synced) beyond applied \(applied)")
    self.lane = lane
    self.applied = applied
    self.synced = synced
    self.fingerprint = fingerprint
  }
}

/// The identity of a voter configuration in the Raft log.
package struct VotersVersion: Hashable, Sendable {
  /// The index of the configuration entry; 0 for the genesis configuration.
  package let index: UInt64
  /// The configuration's hash, needed because an uncommitted entry can be overwritten.
  package let contentHash: UInt64

  package init(index: UInt64, contentHash: UInt64) {
    self.index = index
    self.contentHash = contentHash
  }
}

extension VotersVersion: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.writeVariable(index)
    writer.write(contentHash)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    index = try cursor.readVariable(span)
    contentHash = try cursor.readUInt64(span)
  }
}

/// A gossip control message. Bundles are sent separately.
package enum GossipMessage: Hashable, Sendable {
  /// The first message on a connection, with the sender's cluster, swarm and full frontier.
  case hello(Hello)
  /// The lanes that advanced since the sender's last report, or all lanes. Serves as both digest
  /// and acknowledgement.
  case progress([LaneProgress])
  /// Proof that a lane forked.
  indirect case proof(EquivocationProof)
  /// A hello or progress message tagged with the sender's voter configuration. This node sends
  /// them only so, but a peer at the version floor omits the tag while it replays its ledger.
  indirect case withVoters(VotersVersion, GossipMessage)
  /// A hint: whether acknowledgements of the sender's bundles may be delayed.
  case lazy(Bool)

  /// The handshake of a connection.
  package struct Hello: Hashable, Sendable {
    /// The sender's gossip protocol version.
    package let version: UInt16
    package let cluster: ClusterID
    package let swarm: SwarmID
    /// The full frontier.
    package let progress: [LaneProgress]

    package init(version: UInt16, cluster: ClusterID, swarm: SwarmID, progress: [LaneProgress]) {
      self.version = version
      self.cluster = cluster
      self.swarm = swarm
      self.progress = progress
    }
  }

  /// The gossip protocol version of this build.
  package static let version: UInt16 = 1

  /// The largest encoded message that is accepted, in bytes.
  package static let bytesMax = 256 * 1_024
}

extension GossipMessage: WireCodable {
  package func encode(into writer: inout WireWriter) {
    switch self {
    case .hello(let hello):
      writer.write(UInt8(1))
      writer.write(hello.version)
      writer.write(hello.cluster.digest)
      writer.write(hello.swarm.identifier)
      GossipMessage.encode(hello.progress, into: &writer)
    case .progress(let progress):
      writer.write(UInt8(2))
      GossipMessage.encode(progress, into: &writer)
    case .proof(let proof):
      writer.write(UInt8(3))
      writer.writeBytes(proof.encoded)
    case .withVoters(let voters, let message):
      writer.write(UInt8(4))
      voters.encode(into: &writer)
      message.encode(into: &writer)
    case .lazy(let isLazy): writer.write(UInt8(isLazy ? 5 : 6))
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let tag = try cursor.readUInt8(span)
    switch tag {
    case 1, 2:
      self = try GossipMessage.decodeHelloOrProgress(tag, span, at: &cursor)
    case 3:
      let bytes = try cursor.readBytes(span, limit: 2 * BundleLimits.headerBytesMax + 256)
      guard let proof = try EquivocationProof.decode(bytes) else {
        throw .invalid("an invalid equivocation proof")
      }
      self = .proof(proof)
    case 4:
      let voters = try VotersVersion(from: span, at: &cursor)
      let inner = try cursor.readUInt8(span)
      self = .withVoters(voters, try GossipMessage.decodeHelloOrProgress(inner, span, at: &cursor))
    case 5, 6: self = .lazy(tag == 5)
    // open set: tags of later versions
    default:
      throw .unknownTag(tag)
    }
  }

  /// Decodes the payload of a hello or progress message.
  private static func decodeHelloOrProgress(
    _ tag: UInt8, _ span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) -> GossipMessage {
    if tag == 2 { return .progress(try decodeProgress(span, at: &cursor)) }
    guard tag == 1 else { throw .unknownTag(tag) }
    let version = try cursor.readUInt16(span)
    let cluster = ClusterID(digest: try cursor.readDigest(span))
    let swarm = SwarmID(identifier: try cursor.readIdentifier(span))
    let progress = try decodeProgress(span, at: &cursor)
    return .hello(Hello(version: version, cluster: cluster, swarm: swarm, progress: progress))
  }

  private static func encode(_ progress: [LaneProgress], into writer: inout WireWriter) {
    writer.writeVariable(UInt64(progress.count))
    for entry in progress {
      writer.write(entry.lane.digest)
      writer.writeVariable(entry.applied)
      writer.writeVariable(entry.applied - entry.synced)
      writer.write(entry.fingerprint)
    }
  }

  private static func decodeProgress(
    _ span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) -> [LaneProgress] {
    let count = try cursor.readCount(span, limit: Frontier.lanesMax, bytesEach: 42)
    var progress: [LaneProgress] = []
    progress.reserveCapacity(count)
    for _ in 0..<count {
      let lane = LaneID(digest: try cursor.readDigest(span))
      let applied = try cursor.readVariable(span)
      let lag = try cursor.readVariable(span)
      let fingerprint = try cursor.readUInt64(span)
      if let last = progress.last, lane <= last.lane { throw .notCanonical }
      guard lag <= applied, applied > 0 else { throw .invalid("lane synced beyond applied") }
      progress.append(
        LaneProgress(lane: lane, applied: applied, synced: applied - lag, fingerprint: fingerprint))
    }
    return progress
  }
}

/// A request for a range of one lane's bundles. The response has as many as fit, in order.
package struct PullRequest: Hashable, Sendable, WireCodable {
  package let swarm: SwarmID
  package let lane: LaneID
  package let first: UInt64
  package let last: UInt64
  /// The maximum response size. At least one bundle is sent if any exists.
  package let bytesMax: UInt32

  /// The largest encoded request that is accepted, in bytes.
  package static let encodedBytesMax = 128

  /// Requests `first...last` of `lane`.
  package init(swarm: SwarmID, lane: LaneID, first: UInt64, last: UInt64, bytesMax: UInt32) {
    precondition(first > 0 && first <= last, "empty pull \(first)...\(last)")
    self.swarm = swarm
    self.lane = lane
    self.first = first
    self.last = last
    self.bytesMax = bytesMax
  }

  package func encode(into writer: inout WireWriter) {
    writer.write(swarm.identifier)
    writer.write(lane.digest)
    writer.writeVariable(first)
    writer.writeVariable(last)
    writer.write(bytesMax)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let swarm = SwarmID(identifier: try cursor.readIdentifier(span))
    let lane = LaneID(digest: try cursor.readDigest(span))
    let first = try cursor.readVariable(span)
    let last = try cursor.readVariable(span)
    let bytesMax = try cursor.readUInt32(span)
    guard first > 0, first <= last else { throw .invalid("an empty range is pulled") }
    self.init(swarm: swarm, lane: lane, first: first, last: last, bytesMax: bytesMax)
  }
}

/// The single response frame of a node that does not hold the requested range.
///
/// It is sent instead of a bundle and starts with a zero byte, which no bundle does.
package struct PullRefusal: Hashable, Sendable, WireCodable {
  /// The number up to which the lane is not held.
  package let base: UInt64

  /// The longest encoded refusal, in bytes.
  package static let encodedBytesMax = 11

  package init(base: UInt64) {
    precondition(base > 0, "a pull is refused by a node that holds the whole lane")
    self.base = base
  }

  /// Returns whether a response frame is a refusal rather than a bundle.
  package static func isRefusal(_ frame: [UInt8]) -> Bool { frame.first == 0 }

  package func encode(into writer: inout WireWriter) {
    writer.write(UInt8(0))
    writer.writeVariable(base)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let tag = try cursor.readUInt8(span)
    guard tag == 0 else { throw .unknownTag(tag) }
    let base = try cursor.readVariable(span)
    guard base > 0 else { throw .invalid("a refusal of stored bundles") }
    self.init(base: base)
  }
}
