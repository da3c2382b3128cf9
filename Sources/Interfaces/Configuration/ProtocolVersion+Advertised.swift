internal import Platform
package import Records

extension ProtocolVersion {
  /// The version that this process advertises, and with which it founds clusters.
  /// `SWARMORACLE_RULES` lowers it, so that tests can run an upgrade with one binary.
  package static var advertised: UInt16 {
    guard let text = Environment.value("SWARMORACLE_RULES"), let version = UInt16(text) else {
      return latest
    }
    return min(version, latest)
  }
}
