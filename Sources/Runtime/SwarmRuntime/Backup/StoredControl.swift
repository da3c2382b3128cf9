internal import Journal
internal import Platform
package import Configuration
package import ControlCore
internal import ControlStorage
internal import Records
internal import Wire

/// The control state on a node's disk: the Raft log, and the copy in each swarm's directory.
package enum StoredControl {
  /// The copy, with which a swarm can be recovered once the Raft log no longer has it.
  package static let fileName = "control-state"

  /// Replaces the copy in a directory, and returns its size.
  @discardableResult
  package static func save(_ state: ControlState, in directory: String) throws -> Int {
    let bytes = state.snapshotBytes
    try StoredFile.replace("\(directory)/\(fileName)", with: bytes)
    return bytes.count
  }

  /// Returns whether a node's backups have a recipient; `nil` if the node cannot know yet.
  package static func hasBackupKey(_ configuration: NodeConfiguration) throws -> Bool? {
    if let backup = configuration.settings.backup, !backup.recipients.isEmpty { return true }
    guard let log = try state(of: configuration), log.term > 0 else { return nil }
    return !log.state.settings.backupRecipients.isEmpty
  }

  static func copy(in directory: String) throws -> ControlState {
    try ControlState(
      snapshot: StoredFile.read("\(directory)/\(fileName)", limit: 1 << 28), through: .max)
  }

  /// Returns the state after the last command in the log, and its term; `nil` if there is no Raft
  /// log. The commit index is persisted only after clients are acknowledged, so all entries are
  /// applied, even though the last ones may be unacknowledged.
  static func state(of configuration: NodeConfiguration) throws -> (
    state: ControlState, term: UInt64
  )? {
    let directory = "\(configuration.dataDirectory)/control"
    guard Files.isDirectory(directory) else { return nil }
    guard let recovery = try ControlStorage.recovery(in: directory) else {
      guard try ControlStorage.inspect(directory).corruptions.isEmpty else {
        throw BackupUnavailable("the Raft log in \(directory) is corrupt: see 'swarmoracle verify'")
      }
      return nil
    }
    let initialMembers = configuration.genesis.voters.map(\.node)
    var state = ControlState(
      founders: initialMembers, protocolVersion: configuration.genesis.controlProtocolVersion)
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
    return (state, recovery.entries.last?.term ?? recovery.snapshot?.metadata.term ?? 0)
  }
}
