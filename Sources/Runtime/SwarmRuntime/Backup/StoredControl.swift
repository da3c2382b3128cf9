internal import Platform
internal import Configuration
internal import ControlCore
internal import ControlStorage
internal import Records
internal import Wire

/// The control state of a stopped node.
enum StoredControl {
  /// Returns the state after the last command in the log; `nil` if there is no Raft log. The commit
  /// index is persisted only after clients are acknowledged, so all entries are applied, even
  /// though the last ones may be unacknowledged.
  static func state(of configuration: NodeConfiguration) throws -> ControlState? {
    let directory = "\(configuration.dataDirectory)/control"
    guard Files.isDirectory(directory) else { return nil }
    guard let recovery = try ControlStorage.recovery(in: directory) else {
      guard try ControlStorage.inspect(directory).corruptions.isEmpty else {
        throw BackupUnavailable("the Raft log in \(directory) is corrupt: see 'swarmoracle verify'")
      }
      return nil
    }
    let initialMembers = configuration.genesis.voters.map(\.node)
    var state = ControlState(founders: initialMembers)
    if let snapshot = recovery.snapshot {
      state = try ControlState(
        snapshot: snapshot.bytes, through: snapshot.metadata.index, founders: initialMembers)
    }
    let snapshotIndex = recovery.snapshot?.metadata.index ?? 0
    var notices: [ControlNotice] = []
    for entry in recovery.entries
    where entry.kind == .command && entry.index > snapshotIndex {
      // Every member skips commands that are undecodable or not allowed.
      guard let command = try? ControlCommand(decoding: entry.payload),
        state.allows(command.operation)
      else { continue }
      _ = state.apply(command, index: entry.index, into: &notices)
      notices.removeAll(keepingCapacity: true)
    }
    return state
  }
}
