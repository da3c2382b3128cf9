/// The program's name, version and kind of build.
package enum ThisProgram {
  /// The executable's name in help texts.
  package static let name = "swarmoracle"
  package static let version = "0.11.0"
  /// The release date, for the manual page.
  package static let date = "2027-01-09"

  /// The warning that a quick build shows wherever it could be taken for the release build.
  package static var quickBuildWarning: String? {
    #if QUICK_BUILD
      "this is an unoptimized quick build: to measure or deploy, use the release build "
        + "(swift build -c release)"
    #else
      nil
    #endif
  }
}

/// The program's exit statuses, following `sysexits.h` where applicable.
package enum ExitStatus {
  package static let success: Int32 = 0
  /// The operation failed, or a check found a problem.
  package static let failure: Int32 = 1
  /// The command line is invalid.
  package static let usage: Int32 = 64
}
