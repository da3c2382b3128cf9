import CPlatform
internal import Platform

/// The open files and sockets of the process.
package enum Descriptors {
  /// More descriptors than any node needs.
  private static let targetLimit: Int64 = 1 << 17

  /// Raises the descriptor limit as far as permitted and returns the new limit.
  package static func raiseLimit() throws -> Int {
    let limit = System.sockets.raiseLimit(targetLimit)
    return Int(try SystemCallError.check(Int32(clamping: limit), "getrlimit"))
  }

  /// Occupies the descriptors of closed standard streams, so that a database file cannot get one
  /// and be overwritten with log output.
  package static func fillStandardStreams() {
    cplatform_descriptors_fill_standard()
  }
}
