package import Database
internal import Migrations

/// The databases of a swarm.
package enum DatabaseFile: CaseIterable, Hashable, Sendable {
  /// The lanes.
  case log
  /// The rows derived from the lanes.
  case state

  package init?(name: String) {
    guard let file = DatabaseFile.allCases.first(where: { $0.name == name }) else { return nil }
    self = file
  }

  package var name: String { self == .log ? LogSchema.file : StateSchema.file }

  /// The database in a swarm's directory.
  package func file(in directory: String) -> SQLiteFile { file(at: "\(directory)/\(name)") }

  /// Returns a database of this kind at any path. Row commits are not synced, since the lanes can
  /// rebuild them.
  package func file(at path: String) -> SQLiteFile {
    switch self {
    case .log: SQLiteFile(path: path, migrations: LaneMigrations.log(MetadataChecksum.storeMeta))
    case .state: SQLiteFile(path: path, migrations: LaneMigrations.state, durability: .checkpoint)
    }
  }
}

extension Quarantine {
  /// Chooses a name for both databases of a swarm.
  init(directory: String) {
    self.init(directory: directory, files: DatabaseFile.allCases.map(\.name))
  }
}
