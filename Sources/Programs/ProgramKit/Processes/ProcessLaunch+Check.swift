package import Platform
internal import Glibc

extension ProcessLaunch {
  /// Checks that a program can be started, without starting it. The error includes a remedy.
  package static func check(_ program: String) throws(ProgramFault) {
    let isPath = program.contains("/")
    let files = (isPath ? [program] : searchPaths(of: program)).filter {
      Files.exists($0) && !Files.isDirectory($0)
    }
    guard let first = files.first else {
      throw .notStarted(isPath ? "no such file: \(program)" : "\(program) was not found in PATH")
    }
    guard let file = files.first(where: { access($0, X_OK) == 0 }) else {
      throw .notStarted("\(first) is not executable; if it is a program, run: chmod +x \(first)")
    }
    if hasCRLFShebang(file) {
      throw .notStarted(
        "the first line of \(file) ends with CR LF, so its interpreter cannot be found; save "
          + "the file with LF, or run: sed -i 's/\\r$//' \(file)")
    }
  }

  /// Returns the candidate paths in `PATH` for a name without a slash.
  private static func searchPaths(of program: String) -> [String] {
    let path = getenv("PATH").map { String(cString: $0) } ?? "/bin:/usr/bin"
    return path.split(separator: ":", omittingEmptySubsequences: false).map {
      Files.resolve(program, in: $0.isEmpty ? "." : String($0))
    }
  }

  /// Whether a script names its interpreter in a line that ends with CR LF, which the system reads
  /// as part of the name.
  private static func hasCRLFShebang(_ file: String) -> Bool {
    // A program need not be readable.
    guard let start = try? DiskFile(reading: file).read(at: 0, upTo: 256) else { return false }
    let line = start.prefix { $0 != UInt8(ascii: "\n") }
    return line.starts(with: "#!".utf8) && line.last == UInt8(ascii: "\r")
  }
}

extension ProgramFault {
  /// The fault of a launch that threw `error`.
  package static func notStarted(because error: any Error) -> ProgramFault {
    guard let error = error as? IOError else { return .notStarted("\(error)") }
    return .notStarted("\(error.operation): \(SystemError.text(error.code))")
  }
}
