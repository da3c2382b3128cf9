internal import JSONText
internal import LoadKit
internal import ProgramKit

/// A cluster under test whose members gossip the events published at any one of them.
struct GossipTarget {
  /// The name in reports.
  let name: String
  /// The state that an event has reached when a member reports it.
  let guarantee: String
  /// Keeps the third-party servers running.
  var owner: PeerProcesses?
  let processes: [Int32]
  /// Each member's address, and the request that subscribes to its events.
  let subscriptions: [(address: PlainAddress, greeting: [UInt8])]
  /// Publishes a new event at one member.
  let publish: @Sendable (_ text: String, _ member: Int) throws -> Void

  /// Returns the target for a SwarmOracle cluster, whose events are new questions.
  static func nodes(_ cluster: LocalCluster) throws -> GossipTarget {
    let endpoints = cluster.endpoints
    let agent = AgentRegistration("bench gossip", "Asks so that all hear of it", "ask")
    _ = try APIClient(endpoints: endpoints, retryPolicy: .faultTolerant).register(
      agent, level: "final")
    return GossipTarget(
      name: "SwarmOracle", guarantee: "the operation is on its disk", processes: cluster.processIDs,
      subscriptions: endpoints.compactMap(PlainAddress.init).map { address in
        (address, PlainRequest("GET", "/v1/events?rooms=questions").bytes(to: address.host))
      }
    ) { text, member in
      let body: JSONValue = ["text": .string(text), "minimumAnswers": .number(1)]
      _ = try APIClient(endpoints: [endpoints[member]], token: agent.token)
        .post("/v1/questions?consistency=local", body)
    }
  }
}

/// Serf with its package's defaults, which gossips user events and keeps none on a disk.
extension GossipTarget {
  /// Starts `count` agents, and waits until they have all discovered each other.
  static func serf(_ agents: PeerProcesses, count: Int) throws -> GossipTarget {
    let addresses = try PeerProcesses.addresses(2 * count)
    for index in 0..<count {
      try agents.start(
        [
          "agent", "-node=n\(index)", "-bind=\(addresses[index])",
          "-rpc-addr=\(addresses[count + index])", "-log-level=err",
        ] + (index > 0 ? ["-retry-join=\(addresses[0])", "-retry-interval=1s"] : []))
    }
    let servers = addresses.suffix(count).compactMap { PlainAddress("http://\($0)") }
    for server in servers {
      _ = try agents.wait(orFail: "the Serf agents did not discover each other") {
        try? PlainConnection(server).send(handshake + call("members", 1, [])) {
          Self.count("alive", in: $0) == count
        }
      }
    }
    let subscription = handshake + call("stream", 1, [("Type", .text("user"))])
    return GossipTarget(
      name: "serf", guarantee: "the event is in its memory", owner: agents,
      processes: agents.processes, subscriptions: servers.map { ($0, subscription) }
    ) { [log = agents.log] text, member in
      let event = call(
        "event", 1, [("Name", .text("bench")), ("Payload", .text(text)), ("Coalesce", .no)])
      do {
        _ = try PlainConnection(servers[member]).send(handshake + event) {
          Self.count("Error", in: $0) == 2
        }
      } catch {
        throw WorkFailure("Serf rejected the event: \(PeerProcesses.tail(of: log))")
      }
    }
  }

  private static func count(_ text: String, in bytes: [UInt8]) -> Int {
    String(decoding: bytes, as: UTF8.self).split(separator: text, omittingEmptySubsequences: false)
      .count - 1
  }

  // MARK: Minimal MessagePack for RPCs

  private enum Value {
    case text(String)
    case number(UInt8)
    case no

    var bytes: [UInt8] {
      switch self {
      case .text(let text) where text.utf8.count < 32: [0xA0 | UInt8(text.utf8.count)] + text.utf8
      case .text(let text):
        [0xDA, UInt8(text.utf8.count >> 8), UInt8(text.utf8.count & 0xFF)] + text.utf8
      case .number(let number): [number]
      case .no: [0xC2]
      }
    }
  }

  private static var handshake: [UInt8] { call("handshake", 0, [("Version", .number(1))]) }

  /// Encodes an RPC header followed by its arguments.
  private static func call(
    _ command: String, _ number: UInt8, _ body: [(String, Value)]
  ) -> [UInt8] {
    let header = map([("Command", .text(command)), ("Seq", .number(number))])
    return body.isEmpty ? header : header + map(body)
  }

  private static func map(_ fields: [(String, Value)]) -> [UInt8] {
    [0x80 | UInt8(fields.count)] + fields.flatMap { Value.text($0).bytes + $1.bytes }
  }
}
