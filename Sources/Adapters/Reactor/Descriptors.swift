import CPlatform

/// The open files and sockets of the process.
package enum Descriptors {
  /// More than any node has use for.
  private static let wanted: Int64 = 1 << 17

  /// Raises the limit as far as the process may, and gives it.
  package static func raiseLimit() throws -> Int {
    let limit = cplatform_descriptors_raise(wanted)
    return Int(try SystemCallError.check(Int32(clamping: limit), "getrlimit"))
  }

  /// Takes the numbers of standard streams that are closed, so that no database gets them and is
  /// written to as if it were a log.
  package static func fillStandardStreams() {
    cplatform_descriptors_fill_standard()
  }
}
