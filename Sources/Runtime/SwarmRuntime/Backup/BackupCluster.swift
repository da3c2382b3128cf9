internal import Archives
internal import Configuration
internal import ControlCore
internal import Records

/// The cluster state that a backup needs, and its access to other members.
struct BackupCluster: Sendable {
  /// The setting `backupRecipients`.
  let recipients: [ArchiveRecipient]
  /// The position of the control state that the setting is from.
  let position: ControlPosition
  /// The members whose role was set, removed ones included.
  let roles: [ControlMember]
  /// The swarm; `nil` for `main`.
  var swarm: SwarmRecord?
  var hosts: [SwarmReplica]? { swarm?.hosts }
  /// Whether the setting is known to be current; otherwise no leader confirmed it.
  var isCurrent = true
  /// Sends a blocking request to another member; `nil` if it does not respond.
  var fetch: @Sendable (NodeID, BackupRequest) -> BackupResponse? = { _, _ in nil }
  /// The reason why other members cannot be queried, if any.
  var isolationReason: String?
  /// The nodes whose stores are read directly, instead of querying members.
  var survivors: [NodeConfiguration] = []

  /// Describes a cluster whose other members cannot be queried.
  init(_ state: ControlState, term: UInt64 = 0, standing: ControlPosition.Standing = .committed) {
    recipients = state.settings.backupRecipients.map(ArchiveRecipient.init(key:))
    position = ControlPosition(revision: state.revision, term: term, standing: standing)
    roles = state.members
  }

  /// Whether the control state supersedes an archived one. After a reset of the Raft log, a lower
  /// revision does.
  func hasControlState(newerThan revision: UInt64) -> Bool {
    position.standing == .confirmed ? position.revision != revision : position.revision > revision
  }
}
