package import Wire

/// A member's role in the cluster.
package enum MemberRole: UInt8, Hashable, Sendable, CaseIterable {
  /// A current or intended Raft voter.
  case voter = 0
  /// A full replica without a vote.
  case learner = 1
  /// Serves remote agents and is never chosen as a relay.
  case edge = 2
}

/// The metadata that a node announces, valid for one incarnation.
package struct MemberAttributes: Hashable, Sendable {
  /// The longest transport address, in bytes of UTF-8.
  package static let addressBytesMax = 128
  /// The longest API address, in bytes of UTF-8.
  package static let apiAddressBytesMax = 256
  /// The longest name of a region or zone, in bytes of UTF-8.
  package static let locationBytesMax = 32

  /// The address that peers connect to.
  package let address: String
  /// The address that agents connect to.
  package let apiAddress: String
  /// Empty in a single-region cluster.
  package let region: String
  /// The failure domain within the region.
  package let zone: String
  package let role: MemberRole
  /// The highest peer protocol version that the node supports.
  package let protocolVersion: UInt16

  /// Fails if a string exceeds its limit.
  package init?(
    address: String, apiAddress: String, region: String, zone: String, role: MemberRole,
    protocolVersion: UInt16
  ) {
    guard address.utf8.count <= MemberAttributes.addressBytesMax,
      apiAddress.utf8.count <= MemberAttributes.apiAddressBytesMax,
      region.utf8.count <= MemberAttributes.locationBytesMax,
      zone.utf8.count <= MemberAttributes.locationBytesMax
    else { return nil }
    self.address = address
    self.apiAddress = apiAddress
    self.region = region
    self.zone = zone
    self.role = role
    self.protocolVersion = protocolVersion
  }
}

extension MemberAttributes: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.writeText(address)
    writer.writeText(apiAddress)
    writer.writeText(region)
    writer.writeText(zone)
    writer.write(role.rawValue)
    writer.write(protocolVersion)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    address = try cursor.readText(span, limit: MemberAttributes.addressBytesMax)
    apiAddress = try cursor.readText(span, limit: MemberAttributes.apiAddressBytesMax)
    region = try cursor.readText(span, limit: MemberAttributes.locationBytesMax)
    zone = try cursor.readText(span, limit: MemberAttributes.locationBytesMax)
    let tag = try cursor.readUInt8(span)
    guard let role = MemberRole(rawValue: tag) else { throw .unknownTag(tag) }
    self.role = role
    protocolVersion = try cursor.readUInt16(span)
  }

  /// Placeholder attributes for an unknown node.
  static var empty: MemberAttributes? {
    MemberAttributes(
      address: "", apiAddress: "", region: "", zone: "", role: .learner, protocolVersion: 0)
  }

  /// The size of the canonical encoding.
  var byteCount: Int {
    WireWriter.byteCount(ofBytes: address.utf8.count)
      + WireWriter.byteCount(ofBytes: apiAddress.utf8.count)
      + WireWriter.byteCount(ofBytes: region.utf8.count)
      + WireWriter.byteCount(ofBytes: zone.utf8.count) + 3
  }
}
