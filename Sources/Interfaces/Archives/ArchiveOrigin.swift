package import Configuration
internal import ControlCore
internal import Primitives
package import Records
package import Wire

/// The protections that a node gets from its own files. A restore gives them to the new nodes.
package struct NodeSecurity: OptionSet, Hashable, Sendable {
  package static let tls = NodeSecurity(rawValue: 1)
  package static let encryptionAtRest = NodeSecurity(rawValue: 2)
  package static let closedAccess = NodeSecurity(rawValue: 4)
  package static let scheduledBackups = NodeSecurity(rawValue: 8)

  package let rawValue: UInt8

  package init(rawValue: UInt8) { self.rawValue = rawValue }

  /// Reads the protections of a planned node.
  package init(_ settings: NodeSettings) {
    self = []
    if settings.apiTLS != nil { insert(.tls) }
    if settings.masterKeyFile != nil { insert(.encryptionAtRest) }
    if settings.access != .open { insert(.closedAccess) }
    if settings.backup != nil { insert(.scheduledBackups) }
  }

  /// Reads the protections of an existing node, whose master key may come from its environment.
  package init(_ node: NodeConfiguration) {
    self.init(node.settings)
    if node.masterKey != nil { insert(.encryptionAtRest) }
    if let policy = node.accessPolicy, policy.isClosed { insert(.closedAccess) }
  }
}

/// The position of a control state in its node's Raft log.
package struct ControlPosition: Hashable, Sendable {
  /// The commit status of the state at its node.
  package enum Standing: UInt8, Sendable {
    /// It is committed, but the node may have been lagging.
    case committed
    /// A leader confirmed that it was the newest.
    case confirmed
    /// It is the whole log of a stopped node, whose last entries may never be committed.
    case logged
  }

  package let revision: UInt64
  /// The term of the last entry; 0 if unknown.
  package let term: UInt64
  package let standing: Standing

  package init(revision: UInt64, term: UInt64 = 0, standing: Standing = .committed) {
    self.revision = revision
    self.term = term
    self.standing = standing
  }
}

/// The node that wrote an archive, and how far its state reached.
///
/// It is part of the header, so that a restore can choose among archives without reading them, and
/// can tell what a damaged one held.
package struct ArchiveOrigin: Hashable, Sendable {
  /// The flag for `mustBeComplete`. It shares the byte of the protections, whose unknown bits every
  /// reader accepts.
  private static let completenessBit: UInt8 = 0x80

  package let node: NodeID
  package let security: NodeSecurity
  /// The archive's last height.
  package let height: UInt64
  package let control: ControlPosition
  /// Whether its writer treats omitted memories and swarms as a failure, so that a reader must too.
  package let mustBeComplete: Bool

  package init(
    node: NodeID, security: NodeSecurity, height: UInt64, control: ControlPosition,
    mustBeComplete: Bool = true
  ) {
    self.mustBeComplete = mustBeComplete
    self.node = node
    self.security = security
    self.height = height
    self.control = control
  }
}

extension ArchiveOrigin: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.write(node.key)
    writer.write(security.rawValue | (mustBeComplete ? Self.completenessBit : 0))
    writer.writeVariable(height)
    writer.writeVariable(control.revision)
    writer.writeVariable(control.term)
    writer.write(control.standing.rawValue)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    node = NodeID(key: try cursor.readDigest(span))
    let flags = try cursor.readUInt8(span)
    security = NodeSecurity(rawValue: flags & ~Self.completenessBit)
    mustBeComplete = flags & Self.completenessBit != 0
    height = try cursor.readVariable(span, limit: BlockLimits.numberMax)
    let revision = try cursor.readVariable(span)
    let term = try cursor.readVariable(span)
    let tag = try cursor.readUInt8(span)
    guard let standing = ControlPosition.Standing(rawValue: tag) else { throw .unknownTag(tag) }
    control = ControlPosition(revision: revision, term: term, standing: standing)
  }
}
