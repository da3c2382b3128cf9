/// What the program is called.
package enum ThisProgram {
  /// The name under which it is called in help texts.
  package static let name = "swarmoracle"
  /// Its version.
  package static let version = "0.9.0"
  /// The day of that version, for the manual page.
  package static let date = "2026-12-21"
}

/// The exit statuses of the program, after `sysexits.h` where that has one.
package enum ExitStatus {
  /// Everything went well.
  package static let success: Int32 = 0
  /// The work could not be done, or a check found something.
  package static let failure: Int32 = 1
  /// The command line is wrong.
  package static let usage: Int32 = 64
}
