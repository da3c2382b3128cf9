internal import Glibc

/// The process's environment.
package enum Environment {
  /// The variable that slows down every sync of a process.
  package static let syncDelayName = "SWARMORACLE_SYNC_DELAY_MICROSECONDS"

  /// The value of a variable that is set and not empty.
  package static func value(_ name: String) -> String? {
    System.processes.variable(name).flatMap { $0.isEmpty ? nil : $0 }
  }

  /// The size of a page of memory.
  package static var pageBytes: Int { Int(getpagesize()) }

  /// The groups of the process.
  package static var groups: [UInt32] {
    var groups = [gid_t](repeating: 0, count: max(0, Int(getgroups(0, nil))))
    let count = getgroups(Int32(groups.count), &groups)
    return [getegid()] + groups.prefix(max(0, Int(count)))
  }
}
