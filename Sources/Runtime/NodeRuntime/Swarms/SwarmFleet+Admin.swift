internal import QUICTransport
internal import JSONText
internal import ControlService
internal import Configuration
internal import CoreKit
internal import Platform
internal import ServiceKit
internal import ControlCore
internal import NodeCore
internal import Primitives
internal import Records
internal import SwarmRuntime

/// Operations on swarms' files that are restricted to the local operator.
extension SwarmFleet {

  /// Deletes a swarm's files from the trash, and completes with the number of directories.
  func purge(
    _ name: String, includingOrphans: Bool, completion: @escaping (Result<Int, any Error>) -> Void
  ) {
    if includingOrphans {
      guard node.withMachine({ $0.control.hasBeenCurrent }) else {
        return completion(
          .failure(StartError("this node cannot tell orphans before it reaches a Raft leader")))
      }
      for (directory, swarm) in stored where swarm.genesis.name == name && isIdle(directory) {
        discard(directory)
      }
    }
    let isHosted = swarm(named: name) != nil
    node.main.wait(for: .request, until: node.moment.instant + .seconds(10)) { [self] in
      busyDirectories.contains { $0.dropLast(13) == name } ? nil : ()
    } completion: { [self] _ in
      offload(
        { [files] in
          let count = try files.emptyTrash { swarm, _ in swarm == name }
          guard count > 0 || !isHosted else {
            throw StartError(
              includingOrphans
                ? "this node has no orphaned files of \(name), only those of the running swarm"
                : "this node hosts \(name); terminate the swarm first")
          }
          return count
        }, completion: completion)
    }
  }

  /// Asks the hosts of a swarm in turn to back it up to their own directories, and replies with the
  /// first success or the last failure.
  func backUpElsewhere(_ swarm: SwarmRecord, reply: @escaping (String) -> Void) {
    func ask(_ hosts: ArraySlice<NodeID>, failure: String) {
      guard let host = hosts.first else { return reply(failure) }
      calls.call(.backUpSwarm, swarm.number, [], to: host, within: .seconds(86_400)) { bytes in
        // A host without a backup directory sends no response.
        guard let response = try? JSONValue.parse(bytes ?? []) else {
          return ask(hosts.dropFirst(), failure: failure)
        }
        let line = String(decoding: response.compact, as: UTF8.self)
        if response["error"] == nil { reply(line) } else { ask(hosts.dropFirst(), failure: line) }
      }
    }
    ask(
      reachableHosts(of: swarm)[...],
      failure: NodeHost.refusal(
        AdminCommandError(
          "no reachable host has backup.directory; run the command on one of its hosts")))
  }

  func serveBackup(of number: SwarmNumber, _ id: RequestID) {
    guard let tenant = swarm(number), tenant.servingAPI != nil,
      node.configuration.settings.backup != nil, !tenant.isBackingUpForPeer
    else { return node.links.cancel(id) }
    tenant.isBackingUpForPeer = true
    node.links.beginResponse(id)
    // It joins the scheduled backups, and the requester judges what it omits.
    var options = BackupOptions()
    options.allowsIncomplete = true
    node.backUp(tenant.swarm, options) { [links = node.links] line in
      tenant.isBackingUpForPeer = false
      _ = links.finishResponse(id, [Array(line.utf8)])
    }
  }
}
