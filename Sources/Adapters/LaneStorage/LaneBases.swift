internal import Database

/// Whether lanes begin after a base.
package enum LaneBases {
  /// Whether some lane of a closed directory does; `nil` when that cannot be read.
  package static func exist(in directory: String) -> Bool? {
    // A file that is absent or damaged has no answer.
    let log = try? DatabaseFile.log.file(in: directory).open(.reader)
    return (try? log?.integer("SELECT count(*) FROM lane_bases")).map { $0 > 0 }
  }
}
