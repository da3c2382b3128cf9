internal import SwarmState
internal import SwarmBackend
internal import ControlCore
internal import BFTCore
internal import Configuration
internal import ControlService
internal import CoreKit
internal import ExecutionCore
internal import JSONText
internal import NodeCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmRuntime
internal import Telemetry

/// The operator's commands for the validator set.
extension NodeHost {
  /// Validates a validator change and records this node's consent. `reply` receives the response
  /// line.
  func consent(to change: ValidatorChange, in swarm: SwarmHost, reply: @escaping (String) -> Void) {
    swarm.validatorStatuses { [unowned self] result in
      do throws(AdminCommandError) {
        guard case .success(let statuses) = result else {
          throw AdminCommandError("the ledger cannot be read right now: retry")
        }
        try consent(to: change, in: swarm, statuses, reply: reply)
      } catch {
        reply(NodeHost.refusal(error))
      }
    }
  }

  private func consent(
    to change: ValidatorChange, in swarm: SwarmHost,
    _ statuses: [(node: NodeID, status: ValidatorStatus)],
    reply: @escaping (String) -> Void
  ) throws(AdminCommandError) {
    guard let engine = swarm.machine.finality?.engine,
      let version = swarm.machine.finality?.protocolVersion.current
    else { preconditionFailure("a node runs without finality") }
    if let reason = engine.consentBlocker { throw AdminCommandError(reason) }
    let transition: ValidatorRotation
    do throws(ValidatorChange.Fault) {
      transition = try change.rotation(
        after: engine.validators, statuses,
        minimum: swarm === main || swarm.authority != nil ? ExecutionLimits.validatorsMin : 1,
        under: version)
    } catch {
      throw AdminCommandError(error.description)
    }
    for node in change.added {
      try checkReachability(of: node)
      guard fleet.swarm(named: swarm.setup.name)?.record.nextVoters.contains(node) ?? true else {
        throw AdminCommandError("\(node.key.hexadecimal) is not a host of the swarm: add it first")
      }
    }
    swarm.step(.finality(.proposeChange(added: change.added, removed: change.removed)))
    logger.log(
      .info, "consented to a validator change",
      ["added": NodeHost.keys(change.added), "removed": NodeHost.keys(change.removed)])
    let deadline = moment.instant + .seconds(5)
    swarm.wait(for: .level, until: deadline) { [unowned self] in
      consentCount(to: change, in: engine.epoch, of: swarm)
    } completion: { count in
      guard let count else {
        return reply(
          NodeHost.refusal(
            AdminCommandError("the disk is slow, and the write may still complete: retry")))
      }
      reply(NodeHost.consentResponse(count, to: transition, engine))
    }
  }

  /// Returns the response line that reports the progress of a change.
  private static func consentResponse(_ count: Int, to transition: ValidatorRotation, _ engine: BFT)
    -> String
  {
    NodeHost.object { writer in
      writer.key("epoch")
      writer.unsigned(engine.epoch)
      writer.key("consents")
      writer.integer(count)
      writer.key("quorum")
      writer.integer(engine.validators.quorum)
      writer.key("validators")
      writer.beginArray()
      for node in transition.members.sorted() { writer.string(node.key.hexadecimal) }
      writer.endArray()
    }
  }

  /// Returns the number of consenting validators, including this node; `nil` until its own consent
  /// is durable, which is when it counts.
  private func consentCount(to change: ValidatorChange, in epoch: UInt64, of swarm: SwarmHost)
    -> Int?
  {
    guard let engine = swarm.machine.finality?.engine else { return nil }
    // The change is final by now.
    if engine.epoch != epoch || engine.isEnding { return engine.validators.quorum }
    let consenting = engine.proposedChanges.first {
      $0.added == change.added && $0.removed == change.removed
    }?.supporters
    return consenting.flatMap { $0.contains(configuration.node) ? $0.count : nil }
  }

  /// Checks that a prospective validator is a reachable member.
  private func checkReachability(of node: NodeID) throws(AdminCommandError) {
    let id = node.key.hexadecimal
    guard let member = members.first(where: { $0.node == node }), member.role != nil else {
      throw AdminCommandError(
        "\(id) is not a member of the cluster: join it with a join token first")
    }
    guard member.isReachable else {
      throw AdminCommandError(
        "\(id) is unreachable from this node, and an offline validator reduces fault "
          + "tolerance: start it first"
      )
    }
  }

  /// Nullifies the views that are in doubt, and returns the response line.
  func resumeVoting(in swarm: SwarmHost) throws(AdminCommandError) -> String {
    guard let engine = swarm.machine.finality?.engine else {
      preconditionFailure("a node runs without finality")
    }
    guard swarm.isOpen else {
      throw AdminCommandError("\(HealthCondition.repairing.meaning): retry")
    }
    let lastDoubtfulView = engine.lastDoubtfulView ?? 0
    let isAbstaining = engine.isQueryingPeers || engine.view <= lastDoubtfulView
    if isAbstaining {
      if let reason = engine.resumeBlocker { throw AdminCommandError(reason) }
      swarm.step(.finality(.resumeVoting))
      logger.log(
        .warning, "nullifying views in which this node may have voted, at the operator's request",
        ["epoch": "\(engine.epoch)", "from": "\(engine.view)"])
    }
    return NodeHost.object { writer in
      writer.key("resumed")
      writer.bool(isAbstaining)
    }
  }

  private static func keys(_ nodes: [NodeID]) -> String {
    nodes.map(\.key.hexadecimal).joined(separator: ",")
  }
}
