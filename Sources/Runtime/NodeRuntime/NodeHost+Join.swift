internal import Configuration
internal import ControlCore
internal import CoreKit
internal import Crypto
internal import NodeCore
internal import Operations
internal import Primitives
internal import QUICTransport
internal import Records
internal import ServiceKit
internal import SwarmRuntime
internal import SwarmState
internal import Telemetry
internal import Wire

/// A new node's request for admission, with its key and addresses.
struct JoinRequest: Hashable, SignedValue, WireCodable {
  static let signatureDomain = SignatureDomain.join
  /// The largest encoded request that is accepted, in bytes.
  static let bytesMax = 1_024

  let cluster: ClusterID
  /// The join token's guest key, which prevents replaying the request with another token.
  let guest: NodeID
  let node: NodeID
  let transportAddress: String
  let apiAddress: String
  let signature: Signature

  var signer: Digest { node.key }
  var signedDigest: Digest {
    var writer = WireWriter()
    encodeFields(into: &writer)
    return Blake2b.hash(writer.bytes, .join)
  }
  var isConsistent: Bool { true }

  /// Signs a request with the new node's key.
  init(
    cluster: ClusterID, guest: NodeID, transportAddress: String, apiAddress: String,
    signedWith key: SigningKey
  ) {
    self.cluster = cluster
    self.guest = guest
    node = NodeID(key: key.publicKey)
    self.transportAddress = transportAddress
    self.apiAddress = apiAddress
    var writer = WireWriter()
    JoinRequest.encode(
      cluster, guest, node, transportAddress, apiAddress, into: &writer)
    signature = key.sign(Blake2b.hash(writer.bytes, .join), as: .join)
  }

  private static func encode(
    _ cluster: ClusterID, _ guest: NodeID, _ node: NodeID, _ transportAddress: String,
    _ apiAddress: String, into writer: inout WireWriter
  ) {
    writer.write(cluster.digest)
    writer.write(guest.key)
    writer.write(node.key)
    writer.writeText(transportAddress)
    writer.writeText(apiAddress)
  }

  private func encodeFields(into writer: inout WireWriter) {
    JoinRequest.encode(cluster, guest, node, transportAddress, apiAddress, into: &writer)
  }

  func encode(into writer: inout WireWriter) {
    encodeFields(into: &writer)
    writer.writeRaw(signature.bytes)
  }

  init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    cluster = ClusterID(digest: try cursor.readDigest(span))
    guest = NodeID(key: try cursor.readDigest(span))
    node = NodeID(key: try cursor.readDigest(span))
    transportAddress = try cursor.readText(span, limit: 128)
    apiAddress = try cursor.readText(span, limit: 256)
    guard let signature = Signature(try cursor.readRaw(span, count: Signature.byteCount)) else {
      throw .truncated
    }
    self.signature = signature
  }
}

extension NodeHost {
  /// Verifies a join request and announces the new node in this node's lane.
  ///
  /// A join token admits only the first node that uses it. That node may retry, since it cannot
  /// know whether it was admitted if the response is lost.
  func admit(_ body: [UInt8], _ id: RequestID) {
    let request: JoinRequest
    do throws(WireError) {
      guard body.count <= JoinRequest.bytesMax else { throw .overLimit }
      request = try JoinRequest(decoding: body)
    } catch {
      links.rejectRequest(id, "\(error)")
      return
    }
    guard let verified = Verified(checking: request)?.value,
      verified.cluster == configuration.cluster, isGuest(verified.guest),
      links.key(of: id)?.bytes == verified.guest.key.bytes
    else {
      links.rejectRequest(id, "it is not signed for this join token and cluster")
      return
    }
    let operation = SwarmOperation.announce(
      MemberAnnouncement(
        node: verified.node, role: .learner, transportAddress: verified.transportAddress,
        apiAddress: verified.apiAddress))
    guard operation.validate() == nil else {
      links.rejectRequest(id, "its addresses are malformed")
      return
    }
    guard claim(verified.guest, for: verified.node, id) else { return }
    main.submit([operation], level: .local, deadlineMilliseconds: 5_000) { [unowned self] result in
      guard case .reached = result else {
        links.rejectRequest(id, "the admission could not be written")
        return
      }
      logger.log(
        .info, "admitted a node",
        ["node": verified.node.key.hexadecimal, "address": verified.transportAddress])
      grantRole(of: verified.guest, to: verified.node, id)
    }
  }

  /// Commits the voter role through Raft if the join token grants it, and then confirms the
  /// admission. The leader promotes the node once it has caught up.
  private func grantRole(of guest: NodeID, to node: NodeID, _ id: RequestID) {
    guard guests[guest]?.role == .voter else {
      links.respond(id, [1])
      return
    }
    let deadline = moment.instant + .seconds(5)
    request {
      .submit($0, .setMember(node, role: .voter), idempotencyKey: nil, deadline: deadline)
    } completion: { [unowned self] reply in
      switch reply {
      case .result(let result) where !result.isRefused:
        links.respond(id, [1])
      case .result(let result):
        links.rejectRequest(id, "the cluster rejected it as a voter: \(result.outcome)")
      case .unknown, .unavailable, .overloaded, .answer, .votersMissing:
        // The node may retry with the same join token.
        links.rejectRequest(id, "the cluster did not confirm it as a voter")
      }
    }
  }

  /// Binds a join token to the requesting node; this becomes durable before the admission does.
  /// Rejects the request if another node has used the token.
  private func claim(_ guest: NodeID, for node: NodeID, _ id: RequestID) -> Bool {
    if let claimant = guests[guest]?.node {
      if claimant != node { links.rejectRequest(id, "the join token was used by another node") }
      return claimant == node
    }
    guests[guest]?.node = node
    guard storeGuests() else {
      guests[guest]?.node = nil
      links.rejectRequest(id, "the node is overloaded")
      return false
    }
    return true
  }

  /// Announces this node's addresses in its lane, when the tables do not show them yet.
  func announceSelf() {
    let settings = configuration.settings
    let isVoter = configuration.genesis.voter(configuration.node) != nil
    let announcement = MemberAnnouncement(
      node: configuration.node, role: isVoter ? .voter : .learner,
      transportAddress: settings.transportAdvertise.description,
      apiAddress: settings.apiURL)
    let member = main.machine.tables.members.first { $0.node == configuration.node }
    if member?.transportAddress == announcement.transportAddress,
      member?.apiAddress == announcement.apiAddress
    {
      return
    }
    main.submit([.announce(announcement)], level: .local, deadlineMilliseconds: 30_000) { _ in }
  }
}
