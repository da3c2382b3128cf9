internal import BFTCore
internal import Configuration
internal import ControlCore
internal import CoreKit
internal import MembershipCore
internal import NodeCore
internal import Platform
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import SwarmRuntime
internal import SwarmState
internal import Telemetry

/// A node's peer connections: the identity of each peer, and the routing of its frames.
///
/// A peer keeps one index across reconnects for as long as the node runs. Incoming frames are
/// dispatched by channel, and each receiver validates its own.
final class PeerLinks: PeerNetwork {
  /// The limit on distinct peers in one run; the cores use 16-bit indexes.
  private static let peersMax = 4_096

  unowned let node: NodeHost
  private var attachedTransport: QUICTransport?
  private var indexes: [NodeID: PeerIndex] = [:]
  var peers: [PeerRecord] = []
  /// The dial address of every other member.
  var dialTargets = SortedMap<NodeID, String>()
  /// The other members in the peers file at startup, regardless of this node's tables.
  let savedPeers: SortedMap<NodeID, String>
  /// The names that other members have reported.
  var names: [NodeID: String]
  var nameRequests: [RequestID: NodeID] = [:]
  /// The file of known peers as it was last written.
  var savedPeersFile: [UInt8] = []
  /// The thread that writes that file.
  var peersWriter: WorkerThread?
  /// The time at which a member last connected or disconnected.
  private(set) var changedAt = Instant.origin
  var seeds = SeedDialling()
  /// The last addresses of the members that advertise a name.
  var resolvedAddresses: [NodeID: [SocketAddress]] = [:]
  var namesDue = Instant.origin
  private(set) lazy var nameLookup = NameLookup(loop) { [unowned self] in dial($0, at: $1) }
  /// Whether backpressure has paused peers' pushes.
  private(set) var arePaused = false
  /// Members that have reported another process using this node's key.
  private var duplicateKeyReporters: Set<NodeID> = []
  var injectedFaults = InjectedFaults()
  /// The frames of in-flight responses that the transport has not accepted yet, in reverse order.
  var pendingResponses: [RequestID: [[UInt8]]] = [:]
  var counters = LinkCounters()

  init(of node: NodeHost) {
    self.node = node
    savedPeers = KnownPeers.read(node.configuration)
    names = KnownPeers.names(node.configuration)
  }

  var transport: QUICTransport {
    guard let attachedTransport else { preconditionFailure("the transport is not up yet") }
    return attachedTransport
  }

  var isUp: Bool { attachedTransport != nil }
  var configuration: NodeConfiguration { node.configuration }
  var loop: EventLoop { node.loop }
  var logger: Logger { node.logger }
  var moment: Moment { node.moment }

  /// The swarm of the frames that come without an envelope.
  var swarm: SwarmHost { node.main }

  var connectedPeers: [(index: PeerIndex, node: NodeID)] {
    peers.indices.filter { peers[$0].connection != nil }.map {
      (PeerIndex(UInt16($0)), peers[$0].node)
    }
  }

  /// Ends all connections, which are dialled again at once: peers exchange frontiers and forget
  /// what this node has acknowledged only when a connection begins.
  func disconnectAll() {
    for connection in peers.compactMap(\.connection) { transport.abandon(connection) }
  }

  /// Cancels the responses that a closed swarm will not complete.
  func cancelResponses() {
    for (id, frames) in pendingResponses where frames.isEmpty { cancelResponse(id) }
  }

  /// Attaches the transport whose delegate this is, and starts dialling.
  func attach(_ transport: QUICTransport) {
    changedAt = moment.instant
    attachedTransport = transport
    reconcileMembers()
    discoverMembers()
  }

  // MARK: Peers

  /// Whether a node is an initial member, a saved peer or announced in a lane, and is not banned.
  func isMember(_ member: NodeID) -> Bool {
    guard !isBanned(member) else { return false }
    return configuration.genesis.voter(member) != nil || member == configuration.node
      || savedPeers[member] != nil
      || node.main.withMachine { $0.tables.members }.contains { $0.node == member }
  }

  /// Whether a node was removed and may not connect.
  func isBanned(_ member: NodeID) -> Bool { node.withMachine { $0.control.isBanned(member) } }

  /// Whether any peer is connected.
  var hasPeers: Bool { peers.contains { $0.connection != nil } }

  /// Whether a connection to the node is up.
  func isConnected(_ member: NodeID) -> Bool { connection(to: member) != nil }

  /// Whether a node is connected and alive according to membership, or is this node.
  func isReachable(_ member: NodeID) -> Bool {
    if member == configuration.node { return true }
    guard isConnected(member) else { return false }
    let members = node.withMachine { $0.control.membership.members }
    return members.first { $0.node == member }?.state.isPresent ?? false
  }

  /// The members that are reachable only through a relay.
  var relayedMembers: [(member: NodeID, relay: NodeID)] {
    let routes = attachedTransport?.relayedPeers ?? []
    return routes.map { (NodeID(key: $0.peer), NodeID(key: $0.relay)) }.filter { isReachable($0.0) }
  }

  func silence(of member: NodeID) -> TimeSpan? {
    statistics(of: member).map { TimeSpan(nanoseconds: $0.unresponsiveNanoseconds) }
  }

  func statistics(of member: NodeID) -> ConnectionStatistics? {
    connection(to: member).flatMap { transport.statistics($0) }
  }

  /// The disconnected members that have reported a duplicate of this node's key, ascending.
  var disconnectedReporters: [NodeID] { duplicateKeyReporters.filter { !isConnected($0) }.sorted() }

  /// The machine's index of the peer on a connection.
  func peer(of id: PeerConnectionID) -> PeerIndex? {
    peers.firstIndex { $0.connection == id }.map { PeerIndex(UInt16($0)) }
  }

  /// The machine's index of a member that has connected before.
  func index(of member: NodeID) -> PeerIndex? { indexes[member] }

  private func connection(to member: NodeID) -> PeerConnectionID? {
    indexes[member].flatMap { connection(to: $0) }
  }

  func connection(to peer: PeerIndex) -> PeerConnectionID? { peers[Int(peer.value)].connection }

  // MARK: Sending

  /// Sends a frame; false when the channel is full.
  @discardableResult
  func send(_ frame: [UInt8], on channel: Channel, to peer: PeerIndex) -> Bool {
    guard let connection = connection(to: peer) else { return true }
    guard transport.send(frame: frame, on: channel, to: connection) == .full else { return true }
    if channel == .consensus { counters.consensusFramesDropped += 1 }
    return false
  }

  func send(datagram: [UInt8], to peer: PeerIndex) {
    guard let connection = connection(to: peer) else { return }
    _ = transport.send(datagram: datagram, to: connection)
  }

  /// Pushes a bundle, unless the peer's channel is known to be full; false if it has just become
  /// full.
  func push(_ bundle: [UInt8], to peer: PeerIndex) -> Bool {
    guard !peers[Int(peer.value)].isPushBlocked, !send(bundle, on: .bundles, to: peer) else {
      return true
    }
    peers[Int(peer.value)].isPushBlocked = true
    return false
  }

  /// Sends a BFT message, unless the peer's channel is known to be full; false if it has just
  /// become full.
  func sendConsensus(_ frame: [UInt8], to peer: PeerIndex) -> Bool {
    guard frame.count <= FinalityMessage.bytesMax else {
      // Every peer would reject it.
      counters.consensusFramesDropped += 1
      return true
    }
    guard !peers[Int(peer.value)].isConsensusBlocked, !send(frame, on: .consensus, to: peer) else {
      return true
    }
    peers[Int(peer.value)].isConsensusBlocked = true
    return false
  }

  /// Pauses or resumes the bundles that peers push.
  func pauseBundles(_ isBacklogged: Bool) {
    guard isBacklogged != arePaused else { return }
    arePaused = isBacklogged
    counters.inputPauses += isBacklogged ? 1 : 0
    for connection in peers.compactMap(\.connection) {
      if isBacklogged {
        transport.pauseBundles(connection)
      } else {
        transport.resumeBundles(connection)
      }
    }
  }

  // MARK: Rejecting peers

  /// Counts a malformed message, and disconnects the peer if that `isProof` of a fault.
  func rejectMessage(
    _ message: StaticString = "rejected a message", from peer: PeerIndex, _ reason: String,
    isProof: Bool = true
  ) {
    counters.messagesRefused += 1
    if isProof { drop(peer, message, reason) }
  }

  func drop(_ peer: PeerIndex, _ reason: StaticString) {
    drop(peer, "disconnected a peer", "\(reason)")
  }

  /// Logs a peer's fault and disconnects it.
  func drop(_ peer: PeerIndex, _ message: StaticString, _ reason: String) {
    if let connection = connection(to: peer) { reject(message, connection, reason) }
  }

  private func reject(_ message: StaticString, _ id: PeerConnectionID, _ reason: String) {
    let peer = peer(of: id).map { peers[Int($0.value)].node.key.hexadecimal } ?? "guest"
    logger.log(.warning, message, ["peer": peer, "reason": reason])
    transport.disconnect(id)
  }

  private func rejectGuest(_ id: PeerConnectionID) {
    counters.guestFramesRefused += 1
    reject("rejected a frame", id, "a non-member may only request to join")
  }

  /// Returns the reason why a peer's version is refused, and the remedy. The peer receives at most
  /// 77 bytes of it.
  static func refusal(ofVersion version: UInt16) -> String {
    let release = ProtocolVersion.latestRelease
    guard version < ProtocolVersion.floor else {
      return "this cluster requires swarmoracle \(release) or later"
    }
    return "\(release) refuses releases before \(ProtocolVersion.floorRelease): stop all nodes, "
      + "install \(release), start them"
  }

  /// Disconnects a peer that supports less than the floor or the active protocol version. It keeps
  /// redialling, so this node logs that once a minute; the peer logs it each time.
  func drop(_ peer: PeerIndex, withVersion peerVersion: UInt16) {
    let index = Int(peer.value)
    guard let connection = peers[index].connection else { return }
    let release = ProtocolVersion.requiredRelease(under: node.core.control.requiredVersion)
    let reason = Self.refusal(ofVersion: peerVersion)
    let now = moment.instant
    if peers[index].outdatedLoggedAt.map({ now.since($0) >= .seconds(60) }) ?? true {
      peers[index].outdatedLoggedAt = now
      logger.log(
        .warning, "a peer's version is too old for this cluster",
        [
          "peer": peers[index].node.key.hexadecimal, "rules": "\(peerVersion)", "needs": release,
          "reason": reason,
        ])
    }
    transport.disconnect(connection, because: reason)
  }
}

/// The connection metrics since the node started.
struct LinkCounters {
  var messagesRefused: UInt64 = 0
  var requestsRefused: UInt64 = 0
  /// Frames from connections authenticated only by a join token.
  var guestFramesRefused: UInt64 = 0
  /// The number of times that backpressure paused peers.
  var inputPauses: UInt64 = 0
  var consensusFramesDropped: UInt64 = 0
  var crashHints: UInt64 = 0
}

extension LinkCounters: MetricSource {
  static let metrics: Metrics<LinkCounters> = [
    "swarmoracle_messages_refused_total": Metric(
      "Control frames rejected as malformed.", \.messagesRefused),
    "swarmoracle_requests_refused_total": Metric(
      "Peer requests rejected.", \.requestsRefused),
    "swarmoracle_guest_frames_refused_total": Metric(
      "Frames rejected from non-members, which may only request to join.", \.guestFramesRefused),
    "swarmoracle_input_pauses_total": Metric(
      "Times backpressure paused reading from peers.", \.inputPauses),
    "swarmoracle_control_frames_dropped_total": Metric(
      "Control plane messages dropped because a peer's channel was full.",
      \.consensusFramesDropped),
    "swarmoracle_control_crash_hints_total": Metric(
      "Times a peer's host reported that its port is closed.", \.crashHints),
  ]
}

extension PeerLinks: QUICTransportDelegate {
  func transport(
    _ transport: QUICTransport, shouldAccept key: PeerKey, role: ConnectionRole
  ) -> Bool {
    let member = NodeID(key: key)
    return isMember(member) || node.isGuest(member)
  }

  func transport(_ transport: QUICTransport, isShared key: PeerKey) -> Bool {
    // A revoked key gets one connection, to learn that, and cannot use up the others.
    guard let change = node.withMachine({ $0.control.state.memberChange(NodeID(key: key)) })
    else { return false }
    return change.terms.kind == .group && change.isInProgress
  }

  func transport(
    _ transport: QUICTransport, connected id: PeerConnectionID, key: PeerKey,
    address: SocketAddress, role: ConnectionRole
  ) {
    let member = NodeID(key: key)
    guard isMember(member) else { return }
    let index: PeerIndex
    if let existingIndex = indexes[member] {
      index = existingIndex
    } else {
      guard peers.count < PeerLinks.peersMax else {
        reject("too many peers", id, "\(peers.count) are already known")
        return
      }
      index = PeerIndex(UInt16(peers.count))
      indexes[member] = index
      peers.append(PeerRecord(node: member))
    }
    peers[Int(index.value)].connection = id
    peers[Int(index.value)].isPushBlocked = false
    peers[Int(index.value)].isConsensusBlocked = false
    if arePaused { transport.pauseBundles(id) }
    logger.log(.info, "connected", ["peer": member.key.short, "address": address.description])
    // Redial the address that worked, whatever the member has announced.
    if role == .dialler { transport.connect(to: address, expecting: key) }
    changedAt = moment.instant
    node.step(.connected(index, member))
    swarm.peerChanged(index, isConnected: true)
    for tenant in node.fleet.tenants { tenant.peers.peerChanged(index, isConnected: true) }
    requestName(of: member)
    discoverMembers()
  }

  func transport(
    _ transport: QUICTransport, disconnected id: PeerConnectionID, key: PeerKey,
    reason: DisconnectReason
  ) {
    dropResponses(on: id)
    guard let index = peer(of: id) else { return }
    let member = peers[Int(index.value)].node
    peers[Int(index.value)].connection = nil
    logger.log(.info, "disconnected", ["peer": member.key.short, "reason": reason.description])
    changedAt = moment.instant
    node.step(.disconnected(index))
    swarm.peerChanged(index, isConnected: false)
    for tenant in node.fleet.tenants { tenant.peers.peerChanged(index, isConnected: false) }
    if case .keyInUse(let location) = reason { recordDuplicateKey(at: location, seenBy: member) }
    if isBanned(member) { reconcileMembers() }
    discoverMembers()
  }

  /// Stops the node once more members than can be Byzantine report its key in use elsewhere. They
  /// have accepted nothing from it, and two processes must not vote as one.
  private func recordDuplicateKey(at address: String, seenBy member: NodeID) {
    duplicateKeyReporters.insert(member)
    guard duplicateKeyReporters.count > dialTargets.count / 3 else { return }
    node.fail(
      "another process is using this node's key, at \(address): stop one of them; to add a "
        + "node, run swarmoracle member add")
  }

  func transport(
    _ transport: QUICTransport, failedToConnect key: PeerKey, address: SocketAddress,
    reason: DisconnectReason
  ) {
    logger.log(
      .debug, "could not connect", ["peer": key.description, "reason": reason.description])
    tryOtherAddress(of: key, than: address)
  }

  func transport(
    _ transport: QUICTransport, received frame: [UInt8], on channel: Channel,
    from id: PeerConnectionID
  ) {
    guard let peer = peer(of: id) else { return rejectGuest(id) }
    if SwarmNetwork.isEnvelope(frame) { return node.fleet.receive(frame, on: channel, from: peer) }
    switch channel {
    case .bundles: swarm.receiveBundle(frame, from: peer)
    case .control where frame.first == RelayFrame.tag:
      if !transport.receive(relayFrame: frame, from: id) {
        rejectMessage(from: peer, "a malformed relay frame")
      }
    case .control: swarm.receiveMessage(frame, from: peer)
    case .consensus:
      if frame.first == SwarmHost.finalityTag {
        swarm.receiveFinality(Array(frame.dropFirst()), from: peer)
      } else {
        node.receiveControl(frame, from: peer, isDatagram: false)
      }
    }
  }

  func transport(
    _ transport: QUICTransport, receivedDatagram datagram: [UInt8], from id: PeerConnectionID
  ) {
    guard let peer = peer(of: id) else { return rejectGuest(id) }
    node.receiveControl(datagram, from: peer, isDatagram: true)
  }

  func transport(_ transport: QUICTransport, writable id: PeerConnectionID, channel: Channel) {
    guard let peer = peer(of: id) else { return }
    let location = Int(peer.value)
    let swarms = [swarm] + node.fleet.tenants.filter { $0.peers.isUp(peer) }.map(\.swarm)
    switch channel {
    case .bundles:
      peers[location].isPushBlocked = false
      for swarm in swarms { swarm.step(.pushReady(peer)) }
    case .consensus:
      guard peers[location].isConsensusBlocked else { return }
      peers[location].isConsensusBlocked = false
      for swarm in swarms { swarm.step(.finality(.pathFree(peer, peers[location].node))) }
    case .control: break
    }
  }

  func transport(_ transport: QUICTransport, refusedBy id: PeerConnectionID, key: PeerKey) {
    guard let peer = peer(of: id) else { return }
    counters.crashHints += 1
    node.step(.control(.refused(peer)))
  }
}
