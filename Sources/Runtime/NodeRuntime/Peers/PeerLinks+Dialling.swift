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
      // An announced address is untrusted input: it may be a host name, or of a family that this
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

  /// Alternates between a voter's address in the genesis document and the one that was announced
  /// since: any member can announce a wrong one, and a voter may have moved.
  func tryOtherAddress(of key: PeerKey, than address: SocketAddress) {
    guard let voter = configuration.genesis.voter(NodeID(key: key)) else { return }
    let announced = dialTargets[voter.node].flatMap { SocketAddress($0) }
    let genesisAddress =
      voter.isDiscoveredBySeed ? announced : SocketAddress(voter.transport.description)
    guard let other = address == genesisAddress ? announced : genesisAddress, other != address,
      transport.boundAddresses.contains(where: { $0.family == other.family })
    else { return }
    transport.connect(to: other, expecting: key)
  }
}
