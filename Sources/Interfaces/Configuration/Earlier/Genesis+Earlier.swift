internal import Records

extension Genesis {
  /// The protocol version with which the cluster's control state begins.
  package var controlProtocolVersion: UInt16 { protocolVersion ?? ProtocolVersion.initial }
}
