internal import Platform
internal import Configuration
internal import ControlCore
internal import ControlStorage
internal import Records
internal import Wire

/// The control state of a node that does not run.
enum StoredControl {
  /// The state after the last command that the node holds; `nil` when no control log was ever
  /// begun. How far a majority holds it is written down later than clients hear of it, so all of
  /// them count: of the last ones nobody may have been told.
  static func state(of configuration: NodeConfiguration) throws -> ControlState? {
    let directory = "\(configuration.dataDirectory)/control"
    guard Files.isDirectory(directory) else { return nil }
    guard let recovery = try ControlStorage.recovery(in: directory) else {
      guard try ControlStorage.inspect(directory).corruptions.isEmpty else {
        throw ArchiveLack("the Raft log in \(directory) is corrupt: see 'swarmoracle verify'")
      }
      return nil
    }
    let founders = configuration.genesis.voters.map(\.node)
    var state = ControlState(founders: founders)
    if let snapshot = recovery.snapshot {
      state = try ControlState(
        snapshot: snapshot.bytes, through: snapshot.metadata.index, founders: founders)
    }
    let reflected = recovery.snapshot?.metadata.index ?? 0
    var notices: [ControlNotice] = []
    for entry in recovery.entries
    where entry.kind == .command && entry.index > reflected {
      // What no member understands, every member passes over.
      guard let command = try? ControlCommand(decoding: entry.payload),
        state.allows(command.operation)
      else { continue }
      _ = state.apply(command, index: entry.index, into: &notices)
      notices.removeAll(keepingCapacity: true)
    }
    return state
  }
}
