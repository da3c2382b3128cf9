package import Primitives
package import Records

/// A command about a swarm. Times are the proposer's, in milliseconds since 1970.
package enum SwarmCommand: Hashable, Sendable {
  /// A change of one host.
  package enum HostChange: UInt8, Sendable {
    case add, remove, evict
  }

  /// Changes settings.
  case update([SwarmOptionValue])
  /// Begins to add or remove a host.
  case changeHost(NodeID, HostChange)
  /// Confirms that a host has done its part for a version: see `HostChangeTracker`.
  case confirm(NodeID, version: UInt64)
  /// Begins draining, or removes the swarm at once.
  case terminate(isForced: Bool, at: UInt64)
  /// Replaces the admin token.
  case setAdminDigest(Digest)
  /// Sets a peering; one without kinds is deleted.
  case setPeering(Peering)
  /// Applies an autoscaler step, unless the last one is within the cooldown.
  case scale(SwarmCapacity, at: UInt64)
  /// Sends a message, whose ID is the result's revision.
  case enqueue(MessageSpec, at: UInt64)
  /// Leases messages, whose fencing token is the result's revision.
  case claim([PeeringKind], limit: UInt32, leaseSeconds: UInt32, at: UInt64)
  /// Ends the lease of a message.
  case settle(UInt64, token: UInt64, QueuedMessage.Verdict, result: [UInt8], at: UInt64)
  /// Ends the draining that began with a version, because a host's last backup has failed.
  case cancelTermination(version: UInt64)
  /// Sets the intended number of hosts.
  case setReplicas(UInt64)
  /// Enqueues a message from a backup, under its original ID if that is free.
  case requeue(UInt64, MessageSpec, sentAt: UInt64)
  /// Prolongs the lease of a message.
  case extend(UInt64, token: UInt64, leaseSeconds: UInt32, at: UInt64)
  /// Returns a dead message to the queue.
  case revive(UInt64, expiresSeconds: UInt32, at: UInt64)
  /// Withdraws a message that the swarm has sent.
  case cancel(UInt64, at: UInt64)

  /// The same command without its time, which differs between retries.
  var withoutTime: SwarmCommand {
    switch self {
    case .update, .changeHost, .confirm, .setPeering, .scale, .setAdminDigest, .cancelTermination,
      .setReplicas, .requeue:
      self
    case .terminate(let isForced, _): .terminate(isForced: isForced, at: 0)
    case .extend(let id, let token, let seconds, _):
      .extend(id, token: token, leaseSeconds: seconds, at: 0)
    case .revive(let id, let seconds, _): .revive(id, expiresSeconds: seconds, at: 0)
    case .cancel(let id, _): .cancel(id, at: 0)
    case .enqueue(let spec, _): .enqueue(spec, at: 0)
    case .claim(let kinds, let limit, let seconds, _):
      .claim(kinds, limit: limit, leaseSeconds: seconds, at: 0)
    case .settle(let id, let token, let verdict, let result, _):
      .settle(id, token: token, verdict, result: result, at: 0)
    }
  }
}

/// The initial configuration of a swarm.
package struct SwarmPlan: Hashable, Sendable {
  /// The swarm's identity and initial hosts.
  package var genesis: SwarmGenesis
  package var settings: SwarmSettings
  /// The digest of its admin token.
  package var adminDigest: Digest
  /// Whether registration and reads are open to all, as in `main`.
  package var isOpen: Bool

  package init(
    _ genesis: SwarmGenesis, _ settings: SwarmSettings, adminDigest: Digest, isOpen: Bool = false
  ) {
    self.genesis = genesis
    self.settings = settings
    self.adminDigest = adminDigest
    self.isOpen = isOpen
  }
}

/// The reason for rejecting a swarm command.
package enum SwarmRefusal: UInt8, Error {
  case unknownSwarm, nameTaken, terminating, tooManySwarms, invalidSettings
  case ineligibleHost, hostsChanging, lastHost, tooManyHosts, hostsSwarms
  case isolation, queueFull, unknownMessage, claimLost, budgetLacking, wrongState
}

extension ControlOperation {
  /// Whether the operation is allowed inside `inSwarm`.
  package var isScopable: Bool {
    switch self {
    case .setSetting(let setting, _):
      ControlSetting.perSwarm.contains(setting) || setting == .matching
    case .asAgent, .expireLease, .setWebhook, .deleteWebhook, .updateWebhooks, .setSuspension: true
    // open set: agent operations are allowed, cluster-wide ones are not
    default: subjects != nil
    }
  }

  /// The form by which a retry is recognized: without node-generated values, and without the
  /// agent, which a stored first attempt may lack.
  var retryForm: ControlOperation {
    if case .swarm(let number, let command) = self { return .swarm(number, command.withoutTime) }
    if case .member(.begin(let change)) = self {
      return .member(.begin(MemberChange(change.terms, signature: change.signature)))
    }
    guard case .createSwarm(let plan) = self else { return unwrapped }
    var form = SwarmPlan.blank
    (form.genesis.name, form.isOpen) = (plan.genesis.name, plan.isOpen)
    (form.settings, form.adminDigest) = (plan.settings, plan.adminDigest)
    for option in [SwarmOption.memoryBytes, .maxMemoryBytes, .encrypted] {
      form.settings[option] = 0
    }
    return .createSwarm(form)
  }
}
