internal import Database

/// A check for pruned lanes, which start after a base.
package enum LaneBases {
  /// Whether any lane of a closed directory has a base; `nil` if the file is unreadable.
  package static func exist(in directory: String) -> Bool? {
    // A missing or corrupt file yields `nil`.
    let log = try? DatabaseFile.log.file(in: directory).open(.reader)
    return (try? log?.integer("SELECT count(*) FROM lane_bases")).map { $0 > 0 }
  }
}
