internal import ServiceKit
internal import AgentService
internal import AgentAPI
internal import Configuration
internal import ControlCore
internal import NodeCore
internal import Primitives
internal import Records
internal import Telemetry

/// A node's pinned operator key, and the access policy that it enforces.
final class OperatorTrust {
  private unowned let node: NodeHost
  private(set) var pinnedKey: Digest?
  private(set) var policy: AccessPolicy?
  private var storedPolicy: AccessPolicy?
  /// The control state's policy when it was last examined.
  private var examinedPolicy: AccessPolicy?
  private var isStoring = false
  private var isProposing = false

  init(of node: NodeHost) {
    self.node = node
    pinnedKey = node.configuration.operatorKey
    policy = node.configuration.accessPolicy
    storedPolicy = node.configuration.accessPolicy
  }

  /// The restrictions that hold whatever the replicated settings are.
  private var forcedSettings: Set<ControlSetting> {
    var access = node.configuration.settings.access
    if let policy, policy.isClosed { access = .closed }
    var settings: Set<ControlSetting> = []
    if access.closesRegistration { settings.insert(.registration) }
    if access.closesReads { settings.insert(.reads) }
    return settings
  }

  var exposure: Exposure { Exposure(node.configuration.settings, under: policy) }

  /// Applies the node's own restrictions to a swarm's access control.
  func configure(_ access: AccessControl) {
    access.forcedSettings = forcedSettings
    access.exposure = exposure
  }

  /// Reads the pin again, after `node trust`.
  func reloadPin() throws {
    pinnedKey = try OperatorKey.pinned(in: node.configuration.directory)
    examinedPolicy = nil
    adoptPolicy()
  }

  /// Enforces the control state's policy if it is newer, and signed by the trusted key.
  func adoptPolicy() {
    guard let offered = node.withMachine({ $0.control.state.accessPolicy }),
      offered != examinedPolicy
    else { return }
    examinedPolicy = offered
    guard offered.cluster == node.configuration.cluster,
      offered.supersedes(policy, pinnedKey: pinnedKey)
    else { return }
    policy = offered
    node.logger.audit([
      LogField("operation", "accessPolicy"),
      LogField("body", "serial \(offered.serial), \(offered.isClosed ? "closed" : "open")"),
    ])
    for api in node.fleet.hosted.compactMap(\.api) { configure(api.service.access) }
    store(offered)
  }

  /// Saves the policy if that has failed, and proposes it if the control state lacks it: after the
  /// first start, or after the Raft log was rolled back.
  func preservePolicy() {
    guard let policy else { return }
    store(policy)
    let isLacking =
      examinedPolicy.map { $0.signer == policy.signer && $0.serial < policy.serial } ?? true
    guard isLacking, !isProposing, node.acceptsCommands,
      node.fleet.main.catchUp.isCaughtUp
    else { return }
    isProposing = true
    node.fleet.propose(.member(.setPolicy(policy))) { [self] _ in isProposing = false }
  }

  private func store(_ policy: AccessPolicy) {
    guard policy != storedPolicy, !isStoring else { return }
    isStoring = true
    node.fleet.offload { [directory = node.configuration.directory] in
      try policy.store(in: directory)
    } completion: { [self] result in
      isStoring = false
      switch result {
      case .success: storedPolicy = policy
      case .failure(let error):
        node.logger.log(.warning, "cannot save the access policy", ["reason": "\(error)"])
      }
    }
  }
}

extension Exposure {
  fileprivate init(_ settings: NodeSettings, under policy: AccessPolicy?) {
    if settings.needsProtection(under: policy) {
      self = .network
    } else {
      self = settings.isInsecure || !settings.apiListen.isLoopback ? .insecure : .loopback
    }
  }
}
