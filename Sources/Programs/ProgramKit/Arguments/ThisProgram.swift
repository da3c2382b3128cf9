/// The program's name and version.
package enum ThisProgram {
  /// The executable's name in help texts.
  package static let name = "swarmoracle"
  package static let version = "0.10.0"
  /// The release date, for the manual page.
  package static let date = "2026-12-21"
}

/// The program's exit statuses, following `sysexits.h` where applicable.
package enum ExitStatus {
  package static let success: Int32 = 0
  /// The operation failed, or a check found a problem.
  package static let failure: Int32 = 1
  /// The command line is invalid.
  package static let usage: Int32 = 64
}
