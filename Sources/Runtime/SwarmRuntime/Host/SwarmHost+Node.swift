package import SwarmBackend
package import ControlCore
internal import NodeCore
internal import Platform
internal import Primitives
package import Records
package import ServiceKit

/// The API calls that a swarm delegates to its node.
extension SwarmHost {
  package var wallMilliseconds: UInt64 { node.wallMilliseconds }
  var isDiskFull: Bool { setup.reserve?.isReleased == true }
  package var status: NodeStatus { node.status }
  package var conditions: [ConditionReport] { node.conditions }
  package var history: NodeHistory { node.history }
  package var backups: BackupStatus { backup?.status ?? BackupStatus() }

  package func writeMetrics(into text: inout MetricsText) { node.writeMetrics(into: &text) }

  package func makeJoinToken(
    _ request: JoinTokenRequest,
    completion: @escaping (Result<IssuedJoinToken, JoinTokenFault>) -> Void
  ) {
    node.makeJoinToken(request, completion: completion)
  }

  // MARK: The control plane

  package var protocolVersion: UInt16 { withMachine { $0.protocolVersion } }
  /// Whether the swarm accepts writes other than the announcement of a member.
  package var hasReachedFloor: Bool { withMachine { $0.isServing } }
  package var swarmID: SwarmID? { setup.isMain ? nil : setup.id }

  package func admits(_ agent: AgentID, of source: SwarmNumber, issuer: NodeID) -> Bool {
    guard let localSwarm = node.swarmRecord,
      let sourceSwarm = node.withMachine({ $0.control.state.swarm(source) })
    else { return false }
    return sourceSwarm.maySend(.read, to: localSwarm) && sourceSwarm.host(issuer) != nil
      && !node.withMachine { $0.control.state.scope(source).isSuspended(agent) }
  }

  package func credentialState(of agent: AgentID, in source: SwarmNumber) -> CredentialState? {
    node.credentialState(of: agent, in: source)
  }

  package var controlPlane: any ControlBackend { node }
  package var settings: ControlSettings { node.settings }
  package func isSuspended(_ agent: AgentID) -> Bool { node.isSuspended(agent) }
}
