internal import ControlCore
internal import SwarmBackend
internal import ServiceKit
internal import Platform
internal import AdminSocket
internal import AgentService
internal import Configuration
internal import ControlService
internal import ExecutionCore
internal import JSONText
internal import LaneStorage
internal import NodeCore
internal import Primitives
internal import QUICTransport
internal import RaftCore
internal import Records
internal import SwarmRuntime
internal import Telemetry

/// The commands that a local operator sends through the socket in the node's directory.
extension NodeHost {
  /// Opens the admin socket. On failure it raises a health condition and returns `nil`; the node
  /// serves peers and agents without it.
  func openAdmin() -> AdminServer? {
    let path = Files.resolve(NodeConfiguration.adminSocketName, in: configuration.directory)
    do {
      return try AdminServer(path: path, loop: loop, logger: logger) { [unowned self] line, reply in
        execute(adminLine: line) { reply.send($0) }
      }
    } catch {
      healthMonitor.adminFault = "\(error)"
      return nil
    }
  }

  /// Executes a command line. The response is one line, and may be asynchronous.
  private func execute(adminLine line: String, reply: @escaping (String) -> Void) {
    do throws(AdminCommandError) {
      let command = try AdminCommand(line)
      switch command {
      // These are polled, and `grow` audits its own steps.
      case .status, .grow: break
      default:
        logger.audit([LogField("operation", "admin"), LogField("body", String(line.prefix(1_024)))])
      }
      let name = try AdminCommand.swarm(in: line)
      switch command {
      case .purge(let orphans):
        fleet.purge(name, includingOrphans: orphans) { reply(NodeHost.line("purged", $0)) }
      case .restore(let directory, let isCopy, let joins):
        RestoreJob(in: fleet, isCopy: isCopy, joins: joins) {
          reply(NodeHost.line($0))
        }
        .start(from: directory)
      case .grow(let count, let preferred):
        fleet.grow(try tenant(named: name), to: count, preferring: preferred, reply: reply)
      case .backupElsewhere:
        guard let swarm = fleet.controlState.swarm(named: name) else {
          throw AdminCommandError("there is no swarm \(name)")
        }
        fleet.backUpElsewhere(swarm, reply: reply)
      case .rotateKeys(let swarm, let waits):
        guard let keyRotator else {
          throw AdminCommandError("this node is not encrypted; see 'swarmoracle keys init --help'")
        }
        fleet.offload {
          try keyRotator.rotate(swarm, waits: waits)
        } completion: {
          reply(NodeHost.line("rotated", $0))
        }
      case .inject(let operations): try inject(operations, into: swarm(named: name), reply)
      case .acknowledgeLoss: acknowledgeLoss(reply)
      case .resumeVoting: reply(try resumeVoting(in: swarm(named: name)))
      case .backup(let options): backUp(try swarm(named: name), options, reply: reply)
      case .consent(let added, let removed):
        consent(
          to: ValidatorChange(added: added, removed: removed), in: try swarm(named: name),
          reply: reply)
      case .faults, .scrub, .status, .transfer, .trust: reply(try execute(command))
      }
    } catch {
      reply(NodeHost.refusal(error))
    }
  }

  private func acknowledgeLoss(_ reply: @escaping (String) -> Void) {
    let lostWrites = swarms.flatMap(\.missingWrites)
    let steps = swarms.map { $0.acknowledgeLosses() }
    logger.log(
      .warning, "the operator acknowledged a loss", ["lost": lostWrites.joined(separator: ", ")])
    for swarm in fleet.hosted { swarm.checkHealth(force: true) }
    fleet.offload {
      for step in steps { try step() }
      return lostWrites.count
    } completion: {
      reply(NodeHost.line("acknowledged", $0))
    }
  }

  private func inject(
    _ operations: [[UInt8]], into swarm: SwarmHost, _ reply: @escaping (String) -> Void
  ) throws(AdminCommandError) {
    guard swarm.authority != nil else {
      throw AdminCommandError("inject needs a signed swarm: any other would accept forgeries")
    }
    swarm.inject(operations) { result in
      switch result {
      case .undecided:
        reply(NodeHost.refusal(AdminCommandError("the operations are not final yet")))
      case .reached(_, let ids):
        reply((["operations": .strings(ids.map(\.description))] as JSONValue).compactText)
      case .overloaded(_, let reason), .failed(let reason):
        reply(NodeHost.refusal(AdminCommandError(reason)))
      }
    }
  }

  private func tenant(named name: String) throws(AdminCommandError) -> Tenant {
    guard let tenant = fleet.swarm(named: name) else {
      throw AdminCommandError("this node does not host the swarm \(name)")
    }
    return tenant
  }

  private func swarm(named name: String) throws(AdminCommandError) -> SwarmHost {
    if name == Genesis.swarmName { return main }
    let swarm = try tenant(named: name).swarm
    guard swarm.isOpen else {
      throw AdminCommandError("\(HealthCondition.repairing.meaning): retry")
    }
    return swarm
  }

  private static func line(_ key: String, _ result: Result<Int, any Error>) -> String {
    switch result {
    case .failure(let error): refusal(AdminCommandError("\(error)"))
    case .success(let count):
      object { writer in
        writer.key(key)
        writer.integer(count)
      }
    }
  }

  private static func line(_ result: Result<RestoreJob.Outcome, any Error>) -> String {
    do {
      let outcome = try result.get()
      let fields: JSONValue = [
        "restored": .integer(Int64(outcome.operationCount)), "resumed": .bool(outcome.wasResumed),
        "missing": .strings(outcome.missing),
      ]
      return String(decoding: fields.compact, as: UTF8.self)
    } catch { return refusal(AdminCommandError("\(error)")) }
  }

  static func refusal(_ error: AdminCommandError) -> String {
    object { writer in
      writer.key("error")
      writer.string(error.description)
    }
  }

  private func execute(_ command: AdminCommand) throws(AdminCommandError) -> String {
    switch command {
    case .acknowledgeLoss, .backup, .backupElsewhere, .consent, .grow, .inject, .purge, .restore,
      .resumeVoting, .rotateKeys:
      preconditionFailure("\(command) is answered elsewhere")
    case .faults(let faults, let seed, let isAddition):
      let all = isAddition ? PeerFault.merged(links.injectedFaults.local, faults) : faults
      guard all.count <= AdminCommand.faultsMax else {
        throw AdminCommandError(
          "this would make \(all.count) faults; the maximum is \(AdminCommand.faultsMax)")
      }
      links.setFaults(all, seed: seed)
      return NodeHost.object { writer in
        writer.key("faults")
        writer.integer(links.faults.count)
      }

    case .scrub:
      guard main.isOpen else {
        throw AdminCommandError("\(HealthCondition.repairing.meaning): retry")
      }
      for swarm in swarms { swarm.beginScrub() }
      guard !isOpeningSwarm else { throw AdminCommandError("a swarm is still opening: retry") }
      return NodeHost.object { writer in
        writer.key("scrubbing")
        writer.bool(true)
      }
    case .trust:
      do { try trust.reloadPin() } catch { throw AdminCommandError("\(error)") }
      return adminStatus
    case .status: return adminStatus
    case .transfer(let node):
      let control = core.control
      guard control.raft.isLeader else {
        let leader = control.leaderNode?.key.hexadecimal ?? "unknown"
        throw AdminCommandError("this node is not the leader; the leader is \(leader)")
      }
      if let node {
        guard logVoters.contains(node) else {
          throw AdminCommandError("node is not a voter, so it cannot become the leader")
        }
      }
      step(.control(.transferLeadership(node)))
      return NodeHost.object { writer in
        writer.key("transferring")
        writer.bool(true)
      }
    }
  }

  func backUp(
    _ swarm: SwarmHost, _ options: BackupOptions, reply: @escaping (String) -> Void
  ) {
    swarm.backUp(options) { [name = configuration.settings.name] result in
      switch result {
      case .failure(let error): reply(NodeHost.refusal(AdminCommandError("\(error)")))
      case .success(let outcome):
        reply(
          NodeHost.object {
            outcome.write(into: &$0)
            $0.key("node")
            $0.string(name)
          })
      }
    }
  }

  private var logVoters: [NodeID] {
    let raft = core.control.raft
    return raft.configuration.members.filter { raft.configuration.isVoter($0.id) }.map(\.node)
  }

  /// The progress of the change that invited this node.
  private var ownChange: JSONValue {
    guard let change = memberDuties.ownChange else { return .null }
    let reconciler = memberDuties.reconciler
    return [
      "removed": .bool(isRemoved), "phase": .string("\(change.phase)"),
      "step": .string(reconciler.step(of: change).text),
      "votes": .bool(logVoters.contains(configuration.node)),
      "validates": .bool(
        reconciler.validators[reconciler.main, default: []].contains(configuration.node)),
    ]
  }

  private var adminStatus: String {
    let status = controlStatus
    return NodeHost.object { writer in
      writer.key("node")
      writer.string(configuration.node.key.hexadecimal)
      writer.key("role")
      writer.string(status.role)
      writer.key("term")
      writer.unsigned(status.term)
      writer.key("leader")
      if let leader = status.leader {
        writer.string(leader.key.hexadecimal)
      } else {
        writer.null()
      }
      writer.key("commit")
      writer.unsigned(status.commit)
      writer.key("applied")
      writer.unsigned(status.applied)
      writer.key("coordination")
      writer.string(status.coordination)
      writer.key("faults")
      writer.integer(links.faults.count)
      let scrub = main.scrubStatistics
      writer.key("scrubRounds")
      writer.unsigned(scrub?.rounds ?? 0)
      writer.key("scrubFindings")
      writer.unsigned(scrub?.findings ?? 0)
      writer.key("swarms")
      writer.value(.strings(fleet.controlState.swarms.map(\.name)))
      writer.key("opening")
      writer.value(.bool(isOpeningSwarm))

      writer.key("hosted")
      writer.value(.strings(fleet.tenants.filter { $0.servingAPI != nil }.map(\.record.name)))
      writer.key("members")
      writer.value(
        .array(
          members.prefix(256).map {
            ["node": .string($0.node.key.hexadecimal), "name": .string($0.name)]
          }))
      writer.key("eligibleHosts")
      writer.integer(fleet.hostCandidates.count)
      writer.key("change")
      writer.value(ownChange)
      writer.key("troubles")
      writer.write(conditions)
    }
  }

  private var isOpeningSwarm: Bool {
    fleet.tenants.contains { !$0.swarm.isOpen && $0.failure == nil }
  }

  static func object(_ body: (inout JSONWriter) -> Void) -> String {
    var writer = JSONWriter()
    writer.beginObject()
    body(&writer)
    writer.endObject()
    return String(decoding: writer.bytes, as: UTF8.self)
  }
}
