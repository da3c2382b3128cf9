internal import Configuration
internal import ProgramKit
internal import SwarmRuntime

extension NodeDoctor {
  /// The check that the node's data is backed up, and completely. A local node needs no backups.
  func backups(_ node: NodeConfiguration) -> CheckResult {
    let needsBackups = !settings.apiListen.isLoopback && !settings.isEdge
    let areMadeElsewhere = memberStatus?.protection.first?.backupAgeSeconds != nil
    let unscheduled = areMadeElsewhere ? "made by other nodes" : "not scheduled here"
    var result = CheckResult(
      "backups", settings.backup.map { "scheduled to \(node.path($0.directory))" } ?? unscheduled)
    if needsBackups, settings.backup == nil, !areMadeElsewhere {
      result.findings.append(
        "add \"backup\": {\"directory\": \"\(BackupSettings.standard.directory)\"} to "
          + "\(node.path(NodeSettings.fileName)), and restart the node")
    }
    // The data check reports an unreadable Raft log.
    guard let hasKey = try? StoredControl.hasBackupKey(node), !hasKey else { return result }
    let remedy = "the cluster has no backup key; \(ArchiveSecret.creationSteps)"
    if needsBackups || settings.backup != nil {
      result.findings.append(remedy)
    } else {
      result.detail += "; \(remedy)"
    }
    return result
  }
}
