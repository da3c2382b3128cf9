internal import BFTCore
internal import Configuration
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

/// The connections of a node: who is at the other end, and what goes to and comes from there.
///
/// A peer has one index for as long as the node runs, whichever connection it comes by. What comes
/// on a channel is handed to whoever reads it; each of them validates its own kind.
final class PeerLinks: PeerNetwork {
  /// Nodes that one run of this node may meet; a core numbers them with sixteen bits.
  private static let peersMax = 4_096

  unowned let node: NodeHost
  private var transportOrNone: QUICTransport?
  private var indexes: [NodeID: PeerIndex] = [:]
  var peers: [PeerRecord] = []
  /// All other members, and where they are dialled.
  var dialled = SortedMap<NodeID, String>()
  /// The other members that this node knew when it started, whatever its tables have.
  let remembered: SortedMap<NodeID, String>
  /// The names that other members have reported.
  var names: [NodeID: String]
  /// Members that have not been asked for their name since they connected.
  var unnamed: Set<NodeID> = []
  var nameRequests: [RequestID: NodeID] = [:]
  /// The file of known peers as it was last written.
  var peersNoted: [UInt8] = []
  /// Writes them down.
  var peersWriter: WorkerThread?
  /// When a member was last met or lost.
  private(set) var changedAt = Instant.origin
  var seeds = SeedDialling()
  /// Whether peers are held back from pushing.
  private(set) var arePaused = false
  /// Members that say that another process runs with this node's key.
  private var keyWitnesses: Set<NodeID> = []
  var injected = InjectedFaults()
  /// Answers under way, each with the frames that are not yet with the transport, last first.
  var answers: [RequestID: [[UInt8]]] = [:]
  var counters = LinkCounters()

  init(of node: NodeHost) {
    self.node = node
    remembered = KnownPeers.read(node.configuration)
    names = KnownPeers.names(node.configuration)
  }

  var transport: QUICTransport {
    guard let transportOrNone else { preconditionFailure("the transport is not up yet") }
    return transportOrNone
  }

  var isUp: Bool { transportOrNone != nil }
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
  func cancelAnswers() {
    for (id, frames) in answers where frames.isEmpty { cancelAnswer(id) }
  }

  /// Takes the transport that this is the delegate of, and dials.
  func attach(_ transport: QUICTransport) {
    changedAt = moment.instant
    transportOrNone = transport
    followMembers()
    seekMembers()
  }

  // MARK: Who is there

  /// Whether a node is a founder, remembered or announced in a lane, and is not shut out.
  func isMember(_ member: NodeID) -> Bool {
    guard !isShutOut(member) else { return false }
    return configuration.genesis.voter(member) != nil || member == configuration.node
      || remembered[member] != nil
      || node.main.ask { $0.tables.members }.contains { $0.node == member }
  }

  /// Whether a node was removed and may not connect.
  func isShutOut(_ member: NodeID) -> Bool { node.ask { $0.control.isBanned(member) } }

  /// Whether anybody is connected.
  var hasPeers: Bool { peers.contains { $0.connection != nil } }

  /// Whether a connection to the node is up.
  func isConnected(_ member: NodeID) -> Bool { connection(to: member) != nil }

  /// Whether a node lives, as membership sees it, and is connected; or is this one.
  func isInReach(_ member: NodeID) -> Bool {
    if member == configuration.node { return true }
    guard isConnected(member) else { return false }
    let members = node.ask { $0.control.membership.members }
    return members.first { $0.node == member }?.state.isPresent ?? false
  }

  func statistics(of member: NodeID) -> ConnectionStatistics? {
    connection(to: member).flatMap { transport.statistics($0) }
  }

  /// Members that are away and said that another process runs with this node's key, ascending.
  var awayWitnesses: [NodeID] { keyWitnesses.filter { !isConnected($0) }.sorted() }

  /// The machine's index of the peer on a connection.
  func peer(of id: PeerConnectionID) -> PeerIndex? {
    peers.firstIndex { $0.connection == id }.map { PeerIndex(UInt16($0)) }
  }

  /// The machine's index of a member that was met.
  func index(of member: NodeID) -> PeerIndex? { indexes[member] }

  private func connection(to member: NodeID) -> PeerConnectionID? {
    indexes[member].flatMap { connection(to: $0) }
  }

  func connection(to peer: PeerIndex) -> PeerConnectionID? { peers[Int(peer.value)].connection }

  // MARK: What is said

  /// Sends a frame; false when the channel has no room.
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

  /// Pushes a bundle, unless the peer's channel is known to be full; false when it is from now on.
  func push(_ bundle: [UInt8], to peer: PeerIndex) -> Bool {
    guard !peers[Int(peer.value)].isBlocked, !send(bundle, on: .bundles, to: peer) else {
      return true
    }
    peers[Int(peer.value)].isBlocked = true
    return false
  }

  /// Sends a message of agreement, unless the peer's channel is known to be full; false when it is
  /// from now on.
  func agree(_ frame: [UInt8], with peer: PeerIndex) -> Bool {
    guard frame.count <= FinalityMessage.bytesMax else {
      // No peer would take it.
      counters.consensusFramesDropped += 1
      return true
    }
    guard !peers[Int(peer.value)].isDeaf, !send(frame, on: .consensus, to: peer) else {
      return true
    }
    peers[Int(peer.value)].isDeaf = true
    return false
  }

  /// Holds back what peers push, or lets it come again.
  func pauseBundles(_ isLoaded: Bool) {
    guard isLoaded != arePaused else { return }
    arePaused = isLoaded
    counters.inputPauses += isLoaded ? 1 : 0
    for connection in peers.compactMap(\.connection) {
      if isLoaded {
        transport.pauseBundles(connection)
      } else {
        transport.resumeBundles(connection)
      }
    }
  }

  // MARK: Who must go

  /// Counts a message that is none, and ends the connection unless that proves nothing.
  func refuseMessage(
    _ message: StaticString = "rejected a message", from peer: PeerIndex, _ reason: String,
    isProof: Bool = true
  ) {
    counters.messagesRefused += 1
    if isProof { drop(peer, message, reason) }
  }

  func drop(_ peer: PeerIndex, _ reason: StaticString) {
    drop(peer, "disconnected a peer", "\(reason)")
  }

  /// Logs something hostile or broken, and ends the connection that it came on.
  func drop(_ peer: PeerIndex, _ message: StaticString, _ reason: String) {
    if let connection = connection(to: peer) { refuse(message, connection, reason) }
  }

  private func refuse(_ message: StaticString, _ id: PeerConnectionID, _ reason: String) {
    let peer = peer(of: id).map { peers[Int($0.value)].node.key.hexadecimal } ?? "guest"
    logger.log(.warning, message, ["peer": peer, "reason": reason])
    transport.disconnect(id)
  }

  private func refuseGuest(_ id: PeerConnectionID) {
    counters.guestFramesRefused += 1
    refuse("rejected a frame", id, "a non-member may only request to join")
  }

  /// Turns away a peer whose program does not know the rules in force. It dials again and again, so
  /// this node's log says it once a minute; the peer's says it each time.
  func drop(_ peer: PeerIndex, knowing rules: UInt16) {
    let place = Int(peer.value)
    guard let connection = peers[place].connection else { return }
    let version = ProtocolVersion.firstRelease(supporting: node.core.control.protocolVersion)
    let now = moment.instant
    if peers[place].outdatedAt.map({ now.since($0) >= .seconds(60) }) ?? true {
      peers[place].outdatedAt = now
      logger.log(
        .warning, "a peer's version is too old for this cluster",
        ["peer": peers[place].node.key.hexadecimal, "rules": "\(rules)", "needs": version])
    }
    transport.disconnect(
      connection, because: "this cluster requires swarmoracle \(version) or later")
  }
}

/// What was counted of connections since the node started; for metrics.
struct LinkCounters {
  var messagesRefused: UInt64 = 0
  var requestsRefused: UInt64 = 0
  /// Frames from connections that were let in with a ticket only.
  var guestFramesRefused: UInt64 = 0
  /// Times that peers were held back because input piled up.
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

  func transport(
    _ transport: QUICTransport, connected id: PeerConnectionID, key: PeerKey,
    address: SocketAddress, role: ConnectionRole
  ) {
    let member = NodeID(key: key)
    guard isMember(member) else { return }
    let index: PeerIndex
    if let known = indexes[member] {
      index = known
    } else {
      guard peers.count < PeerLinks.peersMax else {
        refuse("too many peers", id, "\(peers.count) are already known")
        return
      }
      index = PeerIndex(UInt16(peers.count))
      indexes[member] = index
      peers.append(PeerRecord(node: member))
    }
    peers[Int(index.value)].connection = id
    peers[Int(index.value)].isBlocked = false
    peers[Int(index.value)].isDeaf = false
    unnamed.insert(member)
    if arePaused { transport.pauseBundles(id) }
    logger.log(.info, "connected", ["peer": member.key.short, "address": address.description])
    // Where a member was met it is looked for again, whatever it has announced.
    if role == .dialler { transport.connect(to: address, expecting: key) }
    changedAt = moment.instant
    node.step(.connected(index, member))
    swarm.peerChanged(index, isConnected: true)
    for tenant in node.fleet.tenants { tenant.peers.peerChanged(index, isConnected: true) }
    seekMembers()
  }

  func transport(
    _ transport: QUICTransport, disconnected id: PeerConnectionID, key: PeerKey,
    reason: DisconnectReason
  ) {
    dropAnswers(on: id)
    guard let index = peer(of: id) else { return }
    let member = peers[Int(index.value)].node
    peers[Int(index.value)].connection = nil
    logger.log(.info, "disconnected", ["peer": member.key.short, "reason": reason.description])
    changedAt = moment.instant
    node.step(.disconnected(index))
    swarm.peerChanged(index, isConnected: false)
    for tenant in node.fleet.tenants { tenant.peers.peerChanged(index, isConnected: false) }
    if case .keyInUse(let place) = reason { noteTwin(at: place, seenBy: member) }
    if isShutOut(member) { followMembers() }
    seekMembers()
  }

  /// Stops the node when more members than may lie say that its key is in use elsewhere: they have
  /// taken nothing from it, and two processes must not vote as one.
  private func noteTwin(at place: String, seenBy member: NodeID) {
    keyWitnesses.insert(member)
    guard keyWitnesses.count > dialled.count / 3 else { return }
    node.fail(
      "another process is using this node's key, at \(place): stop one of them; to add a "
        + "node, run swarmoracle node init --join")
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
    guard let peer = peer(of: id) else { return refuseGuest(id) }
    if SwarmNetwork.isEnvelope(frame) { return node.fleet.receive(frame, on: channel, from: peer) }
    switch channel {
    case .bundles: swarm.receiveBundle(frame, from: peer)
    case .control where frame.first == RelayFrame.tag:
      if !transport.receive(relayFrame: frame, from: id) {
        refuseMessage(from: peer, "a malformed relay frame")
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
    guard let peer = peer(of: id) else { return refuseGuest(id) }
    node.receiveControl(datagram, from: peer, isDatagram: true)
  }

  func transport(_ transport: QUICTransport, writable id: PeerConnectionID, channel: Channel) {
    guard let peer = peer(of: id) else { return }
    let place = Int(peer.value)
    let swarms = [swarm] + node.fleet.tenants.filter { $0.peers.isUp(peer) }.map(\.swarm)
    switch channel {
    case .bundles:
      peers[place].isBlocked = false
      for swarm in swarms { swarm.step(.pushReady(peer)) }
    case .consensus:
      guard peers[place].isDeaf else { return }
      peers[place].isDeaf = false
      for swarm in swarms { swarm.step(.finality(.pathFree(peer, peers[place].node))) }
    case .control: break
    }
  }

  func transport(_ transport: QUICTransport, refusedBy id: PeerConnectionID, key: PeerKey) {
    guard let peer = peer(of: id) else { return }
    counters.crashHints += 1
    node.step(.control(.refused(peer)))
  }
}
