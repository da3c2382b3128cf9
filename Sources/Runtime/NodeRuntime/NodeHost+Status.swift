internal import SwarmBackend
internal import AgentService
internal import CausalClocks
internal import Configuration
internal import ControlService
internal import GossipCore
internal import NodeCore
internal import Primitives
internal import QUICTransport
internal import RaftCore
internal import Records
internal import ServiceKit
internal import SwarmRuntime
internal import SwarmState

extension NodeHost {
  var status: NodeStatus { status(of: main) }

  func status(of swarm: SwarmHost) -> NodeStatus {
    let heads = swarm.reportedHeads
    var frontier = Frontier()
    for head in heads { frontier[head.lane] = head.number }
    let voters = voters
    var status = NodeStatus(
      node: configuration.node, cluster: configuration.cluster, swarm: swarm.setup.name,
      version: NodeProgram.version, startedMilliseconds: startedMilliseconds,
      frontier: frontier, syncedFrontier: swarm.machine.gossip.syncedFrontier,
      lanesRoot: LanesTree.root(of: heads), rowsDigest: swarm.rowsDigest,
      operations: heads.reduce(0) { $0 + $1.lastSequence },
      peers: peerStatuses(frontier, of: swarm), voters: voters.count,
      votersReachable: voters.filter(links.isReachable).count,
      isQuorumReachable: isQuorumReachable,
      conditions: conditions,
      pendingWrites: swarm.waits.count(.level),
      pendingReads: swarm.pendingReads,
      pendingBundles: swarm.machine.gossip.parkedCount, storageBytes: swarm.storageBytes)
    status.clockOffsetMilliseconds = core.time.hostOffset
    status.name = configuration.settings.name
    return status
  }

  /// Whether a majority of the control log's voters is connected, this node included.
  var isQuorumReachable: Bool { isQuorum(links.isReachable) }

  func isQuorum(_ isIncluded: (NodeID) -> Bool) -> Bool {
    core.control.raft.configuration.isQuorum { id in
      core.control.node(of: id).map(isIncluded) ?? false
    }
  }

  /// The nodes that vote in the control log, or are about to, ascending.
  var voters: [NodeID] {
    let log = core.control.raft.configuration
    return log.members.filter { log.isVoter($0.id) }.map(\.node)
      .reduce(into: SortedMap<NodeID, Void>()) { $0[$1] = () }.entries.map(\.key)
  }

  /// Every member, this node included, in ascending order of node.
  var members: [MemberStatus] {
    var addresses = SortedMap<NodeID, (transport: String, api: String)>()
    for voter in configuration.genesis.voters {
      addresses[voter.node] = (voter.transport.description, "http://\(voter.api)")
    }
    for member in main.machine.tables.members {
      addresses[member.node] = (member.transportAddress, member.apiAddress)
    }
    let status = controlStatus
    let names = links.displayNames(of: addresses.entries.map(\.key))
    return zip(addresses.entries, names).map { entry, name in
      let incarnations = status.members.filter { $0.node == entry.key }
      // While one incarnation replaces another, the voting one represents the node.
      let incarnation = incarnations.first(where: \.isVoter) ?? incarnations.last
      return MemberStatus(
        node: entry.key, name: name, role: core.control.desiredRole(of: entry.key).map { "\($0)" },
        transportAddress: entry.value.transport, apiAddress: entry.value.api,
        isReachable: entry.key == configuration.node || links.isConnected(entry.key),
        view: status.view.first { $0.node == entry.key }, incarnation: incarnation?.incarnation,
        votes: incarnation?.isVoter ?? false, isLeader: status.leader == entry.key)
    }
  }

  private func peerStatuses(_ frontier: Frontier, of swarm: SwarmHost) -> [PeerStatus] {
    links.dialTargets.entries.map { member, address in
      let statistics = links.statistics(of: member)
      return PeerStatus(
        node: member, address: address, isConnected: links.isConnected(member),
        lagBundles: frontier.entries.reduce(0) { lag, entry in
          let syncedNumber = swarm.withMachine { $0.gossip.synced(entry.lane, at: member) }
          return lag + entry.number - min(entry.number, syncedNumber)
        }, roundTripMicroseconds: statistics.map { $0.smoothedRoundTripNanoseconds / 1_000 })
    }
  }
}
