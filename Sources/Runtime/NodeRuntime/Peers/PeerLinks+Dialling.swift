internal import CoreKit
internal import Configuration
internal import NodeCore
internal import Platform
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import SwarmRuntime
internal import SwarmState
internal import Telemetry

/// The choice of addresses at which members are dialled.
extension PeerLinks {
  /// Dials every member at its latest address, and stops dialling non-members.
  func reconcileMembers() {
    guard isUp else { return }
    var addresses = memberAddresses
    addresses[configuration.node] = configuration.settings.transportAdvertise.description
    savePeers(addresses)
    addresses[configuration.node] = nil
    for (member, _) in dialTargets.entries where addresses[member] == nil {
      dialTargets[member] = nil
      resolvedAddresses[member] = nil
      transport.forget(member.key)
    }
    let families = transport.boundAddresses.map(\.family)
    // Reserve half of the connections for inbound peers.
    let dialledMax = transport.configuration.connectionsMax / 2
    for (member, address) in addresses.entries where dialTargets[member] != address {
      let isVoter = configuration.genesis.voter(member) != nil
      guard isVoter || dialTargets[member] != nil || dialTargets.count < dialledMax else {
        continue
      }
      // A member without a usable address may still be found through seeds.
      dialTargets[member] = address
      guard address != NetworkAddress.placeholder.description else { continue }
      resolvedAddresses[member] = nil
      if SocketAddress(address) == nil, let name = SeedAddress(address) {
        nameLookup.resolve([name])
        // An initial member stays reachable while DNS is down.
        if let target = candidates(of: member).first {
          transport.connect(to: target, expecting: member.key)
        }
        continue
      }
      // An announced address is untrusted input: it may be malformed, or of a family that this
      // node has no socket for.
      guard let target = SocketAddress(address), families.contains(target.family) else {
        logger.log(
          .warning, "cannot dial a peer's address",
          ["peer": member.key.hexadecimal, "address": address])
        continue
      }
      // A connection that is up stays up: any member can announce any address, and a new one is
      // needed only once the old one has failed.
      transport.connect(to: target, expecting: member.key)
    }
  }

  /// The latest address of every member. A removed member counts while it is connected: the
  /// control plane decides when that connection ends, and tells the member why.
  private var memberAddresses: SortedMap<NodeID, String> {
    var addresses = SortedMap<NodeID, String>()
    for voter in configuration.genesis.voters {
      addresses[voter.node] = voter.transport.description
    }
    for (member, address) in savedPeers.entries { addresses[member] = address }
    for member in node.main.machine.tables.members {
      addresses[member.node] = member.transportAddress
    }
    for (member, _) in addresses.entries where isBanned(member) && !isConnected(member) {
      addresses[member] = nil
    }
    return addresses
  }

  /// Saves the peers that this node would contact after losing its data, on another thread because
  /// the disk may be slow. Concurrent changes are saved afterwards.
  private func savePeers(_ addresses: SortedMap<NodeID, String>) {
    let contents = KnownPeers.contents(addresses, names: names)
    guard peersWriter == nil, contents != savedPeersFile else { return }
    savedPeersFile = contents
    let handle = loop.handle
    let links = LoopBound(self)
    peersWriter = WorkerThread { [configuration, logger] in
      do throws(IOError) {
        try KnownPeers.write(contents, configuration)
      } catch {
        logger.log(.warning, "cannot save the peer addresses", ["reason": "\(error)"])
      }
      _ = handle.post { _ in
        links.value?.peersWriter?.join()
        links.value?.peersWriter = nil
        links.value?.reconcileMembers()
      }
    }
  }

  /// Resolves the names of the members that are disconnected, every two seconds.
  func resolveNames() {
    guard isUp, moment.instant >= namesDue else { return }
    namesDue = moment.instant + .seconds(2)
    nameLookup.resolve(
      dialTargets.entries.filter { !isReachable($0.key) && SocketAddress($0.value) == nil }
        .compactMap { SeedAddress($0.value) })
  }

  /// Dials the members that advertise a name at its new addresses. A failed lookup keeps the old
  /// ones.
  func dial(_ name: SeedAddress, at addresses: [SocketAddress]) {
    for (member, address) in dialTargets.entries
    where address == name.description && !addresses.isEmpty
      && Set(resolvedAddresses[member] ?? []) != Set(addresses)
    {
      resolvedAddresses[member] = addresses
      if let target = candidates(of: member).first {
        transport.connect(to: target, expecting: member.key)
      }
    }
  }

  /// Cycles through a member's addresses.
  func tryOtherAddress(of key: PeerKey, than address: SocketAddress) {
    let all = candidates(of: NodeID(key: key))
    guard let other = all.drop(while: { $0 != address }).dropFirst().first ?? all.first,
      other != address
    else { return }
    transport.retarget(key, to: other)
  }

  /// Returns the announced addresses of a member, and that in the genesis: any member can announce
  /// a wrong one, and a voter may have moved.
  private func candidates(of member: NodeID) -> [SocketAddress] {
    let texts = [dialTargets[member], configuration.genesis.voter(member)?.transport.description]
    let families = transport.boundAddresses.map(\.family)
    return
      (resolvedAddresses[member, default: []] + texts.compactMap { $0.flatMap(SocketAddress.init) })
      .reduce(into: []) {
        if $1.port > 0, families.contains($1.family), !$0.contains($1) { $0.append($1) }
      }
  }
}
