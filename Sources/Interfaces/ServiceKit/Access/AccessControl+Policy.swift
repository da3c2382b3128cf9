package import ControlCore
package import Records
internal import SwarmState

/// The operator's policy: settings, suspensions and ownership. Every protocol passes through here.
extension AccessControl {
  /// Whether a setting of access control is on, in the cluster or in this node's configuration.
  package func isOn(_ setting: ControlSetting) -> Bool {
    forcedSettings.contains(setting) || backend.settings.isOn(setting)
  }

  /// Whether a client without a token can register or read.
  package var isOpen: Bool { !isOn(.registration) || !isOn(.reads) }

  /// Whether the node is open on a network address, and its operator has not chosen that.
  package var servesOnlyLoopback: Bool { exposure == .network && isOpen }

  /// Returns the error for previously accepted credentials that are no longer valid, or `nil`.
  /// Streams use it to revalidate.
  package func refusal(of credentials: Credentials) -> APIProblem? {
    guard let agent = credentials.agent?.agent else {
      if let guest = credentials.session { return refusal(of: guest) }
      if let digest = credentials.keyDigest, !isOperator(digest) {
        return APIProblem(.unauthenticated, "the admin token was replaced")
      }
      return credentials.isOperator || !isOn(.reads) ? nil : AccessControl.closedReads
    }
    if backend.isSuspended(agent) { return .suspended }
    if let refusal = refusal(ofGone: agent) { return refusal }
    if let session = credentials.session { return refusal(of: session) }
    guard let digest = credentials.keyDigest, backend.agent(forTokenDigest: digest)?.agent != agent
    else { return nil }
    return APIProblem(.unauthenticated, "the API key was rotated")
  }

  /// Returns the error for an agent that is erased or revoked, or `nil`.
  package func refusal(ofGone agent: AgentID) -> APIProblem? {
    guard !backend.canAct(agent) else { return nil }
    // A signed swarm has revocations and no erasures, and any other the reverse.
    return backend.authority == nil
      ? APIProblem(.unauthenticated, "agent \(agent) was erased; register another")
      : APIProblem(.forbidden, "agent \(agent) is revoked; register another")
  }

  /// Whether a caller may see the value of a key that belongs to an agent, or to the operator.
  package func isVisible(keyOf owner: AgentID?, to credentials: Credentials) -> Bool {
    credentials.isOperator || credentials.agent?.agent == owner || !isOn(.ownership)
  }

  static var closedReads: APIProblem {
    APIProblem(
      .unauthenticated,
      "reads require authentication; send an API key, a session token or the operator token"
        + " (outside main, the swarm's admin token)")
  }

}

extension APIProblem {
  /// The error for a suspended agent.
  package static var suspended: APIProblem {
    APIProblem(.forbidden, "the operator has suspended this agent")
  }

  /// The error for access to another caller's key while keys are owned.
  package static var notOwner: APIProblem {
    APIProblem(
      .forbidden,
      "the key belongs to another caller, and the keys setting is owned; use another key, or have"
        + " the operator run 'swarmoracle settings keys shared'")
  }
}
