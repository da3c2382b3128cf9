internal import Archives
internal import Configuration
internal import ControlCore
internal import Records

/// What making a backup needs to know of the cluster, and the way to its other members.
struct BackupCluster: Sendable {
  /// The setting `backupRecipients`.
  let recipients: [ArchiveRecipient]
  /// The revision of the control state that the setting is from.
  let revision: UInt64
  /// The members whose role was set, removed ones included.
  let roles: [ControlMember]
  /// The swarm; `nil` for `main`.
  var swarm: SwarmRecord?
  var hosts: [SwarmReplica]? { swarm?.hosts }
  /// Whether the setting is known to be current; otherwise no leader confirmed it.
  var isCurrent = true
  /// Asks another member, blocking; `nil` when it does not respond.
  var ask: @Sendable (NodeID, BackupRequest) -> BackupResponse? = { _, _ in nil }
  /// Why no other member can be asked, if that is so.
  var isolation: String?

  /// Describes a cluster whose other members cannot be asked.
  init(_ state: ControlState) {
    recipients = state.settings.backupRecipients.map(ArchiveRecipient.init(key:))
    revision = state.revision
    roles = state.members
  }
}
