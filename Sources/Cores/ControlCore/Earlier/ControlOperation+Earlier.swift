internal import Records

extension ControlSetting {
  /// The protocol version, up to the floor, that introduced the setting.
  var earlierVersion: UInt16 {
    switch self {
    case .writesPerMinute: 4
    case .registration, .reads, .ownership, .swarmsMax, .retentionSeconds: 7
    case .failureTolerance, .retentionScope: 8
    case .matching: 9
    // open set: `requiredVersion` lists every setting, and declares the versions of new ones.
    default: ProtocolVersion.initial
    }
  }
}

extension ControlOperation {
  /// The protocol version, up to the floor, that introduced the operation, regardless of its
  /// setting or of the operation that it wraps.
  var earlierVersion: UInt16 {
    switch self {
    case .member(.begin(let change)): change.terms.kind == .group ? 9 : 8
    case .member(.admit): 9
    case .member, .swarm(_, .cancelTermination), .swarm(_, .setReplicas), .swarm(_, .requeue),
      .swarm(_, .extend), .swarm(_, .revive), .swarm(_, .cancel):
      8
    case .setBackupRecipients, .setSuspension, .asAgent, .inSwarm, .createSwarm, .swarm,
      .expireSwarmTimers:
      7
    case .setWebhook, .deleteWebhook, .updateWebhooks: 5
    case .awaitLock, .endWait, .pruneIdempotency: 2
    // open set: `requiredVersion` lists every operation, and declares the versions of new ones.
    default: ProtocolVersion.initial
    }
  }
}
