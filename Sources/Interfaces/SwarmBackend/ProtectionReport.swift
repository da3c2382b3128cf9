package import Primitives
package import Records
package import Wire

/// One node's part in the protection of the swarms that it hosts.
package struct ProtectionReport: Hashable, Sendable {
  /// A fault that endangers a swarm's data, with its remedy.
  package struct Problem: Hashable, Sendable {
    package let name: String
    package let text: String

    package init(_ name: String, _ text: String) {
      self.name = name
      self.text = text
    }
  }

  /// The node's replica of one swarm.
  package struct Replica: Hashable, Sendable {
    package var isServing = false
    /// Whether it can vote on blocks, if it is a validator.
    package var canVote = false
    /// The epoch that `validators` belongs to.
    package var epoch: UInt64 = 0
    package var validators: [NodeID] = []
    /// The time of its last good backup; 0 if there is none.
    package var backedUpMilliseconds: UInt64 = 0
    package var problems: [Problem] = []

    package init() {}
  }

  private static let countMax = 256

  package var makesBackups = false
  package var hasMasterKey = false
  /// Whether it has caught up, and has all memories and swarms that are placed on it.
  package var hasAllData = false
  /// Whether it has no vote in Raft, as after it has lost its log.
  package var lacksRaftVote = false
  /// The members that it reaches only through a relay.
  package var relayedPeers: [NodeID] = []
  /// The pinned operator key; zero if there is none.
  package var operatorKey = Digest.zero
  /// The serial of the enforced access policy; 0 if there is none.
  package var policySerial: UInt64 = 0
  /// The replicas by swarm number, which is 0 for `main`.
  package var replicas: [UInt64: Replica] = [:]

  package init() {}
}

extension ProtectionReport: WireCodable {
  package func encode(into writer: inout WireWriter) {
    let features = [makesBackups, hasMasterKey, hasAllData, lacksRaftVote, !relayedPeers.isEmpty]
    writer.write(features.reversed().reduce(UInt8(0)) { $0 << 1 | ($1 ? 1 : 0) })
    writer.write(operatorKey)
    writer.writeVariable(policySerial)
    writer.writeVariable(UInt64(replicas.count))
    for (number, replica) in replicas.sorted(by: { $0.key < $1.key }) {
      writer.writeVariable(number)
      writer.write(UInt8((replica.isServing ? 1 : 0) | (replica.canVote ? 2 : 0)))
      writer.writeVariable(replica.epoch)
      writer.writeVariable(replica.backedUpMilliseconds)
      writer.writeVariable(UInt64(replica.validators.count))
      for node in replica.validators { writer.write(node.key) }
      writer.writeVariable(UInt64(replica.problems.count))
      for problem in replica.problems {
        writer.writeText(problem.name)
        writer.writeText(String(problem.text.unicodeScalars.prefix(512)))
      }
    }
    guard !relayedPeers.isEmpty else { return }
    writer.writeVariable(UInt64(min(relayedPeers.count, Self.countMax)))
    for node in relayedPeers.prefix(Self.countMax) { writer.write(node.key) }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let features = try cursor.readUInt8(span)
    makesBackups = features & 1 != 0
    hasMasterKey = features & 2 != 0
    hasAllData = features & 4 != 0
    lacksRaftVote = features & 8 != 0
    operatorKey = try cursor.readDigest(span)
    policySerial = try cursor.readVariable(span)
    for _ in 0..<(try cursor.readCount(span, limit: Self.countMax)) {
      let number = try cursor.readVariable(span)
      let flags = try cursor.readUInt8(span)
      var replica = Replica()
      replica.isServing = flags & 1 != 0
      replica.canVote = flags & 2 != 0
      replica.epoch = try cursor.readVariable(span)
      replica.backedUpMilliseconds = try cursor.readVariable(span)
      for _ in 0..<(try cursor.readCount(span, limit: ValidatorSet.countMax)) {
        replica.validators.append(NodeID(key: try cursor.readDigest(span)))
      }
      for _ in 0..<(try cursor.readCount(span, limit: 16)) {
        replica.problems.append(
          try Problem(cursor.readText(span, limit: 32), cursor.readText(span, limit: 2_048)))
      }
      replicas[number] = replica
    }
    guard features & 16 != 0 else { return }
    for _ in 0..<(try cursor.readCount(span, limit: Self.countMax)) {
      relayedPeers.append(NodeID(key: try cursor.readDigest(span)))
    }
  }
}
