internal import Platform
internal import JSONText
package import LoadKit

extension LoadTarget {
  /// Starts a cluster of NATS with a stream that has a replica at each server and keeps the latest
  /// value of every key. It confirms what a majority has, and syncs its files every two minutes.
  static func nats(_ servers: PeerProcesses, count: Int, _ workload: KeyWorkload) throws -> Self {
    let addresses = try PeerProcesses.addresses(2 * count)
    let routes = addresses.suffix(count).map { "nats://\($0)" }
    for place in 0..<count {
      let port = addresses[place].split(separator: ":")[1]
      try servers.start([
        "--addr", "127.0.0.1", "--port", String(port), "--name", "n\(place)", "--jetstream",
        "--store_dir", Files.resolve("nats-\(place)", in: servers.directory), "--cluster_name",
        "bench",
        "--cluster", routes[place], "--routes", routes.joined(separator: ","),
      ])
    }
    let clients = addresses.prefix(count).compactMap { PlainAddress("http://\($0)") }
    let leader = try makeStream(clients, servers)
    return LoadTarget(
      name: "NATS JetStream", durability: "at a majority, not synced", owner: servers,
      processes: servers.processes
    ) { number, count in
      let inbox = "client\(number)"
      let value = Array(workload.value.utf8)
      let requests = workload.share(of: number, among: count).map { key in
        NATSDialect.publish(key.replacing("/", with: "."), inbox, value)
      }
      return (leader, NATSDialect(requests, inbox: inbox))
    }
  }

  /// Makes the stream, and returns the address of the server that leads it.
  private static func makeStream(
    _ clients: [PlainAddress], _ servers: PeerProcesses
  ) throws -> PlainAddress {
    let stream = "BENCH"
    let wanted: JSONValue = [
      "name": .string(stream), "subjects": ["bench.>"], "retention": "limits", "storage": "file",
      "num_replicas": .number(clients.count), "max_msgs_per_subject": .number(1), "discard": "old",
      "max_bytes": .number(-1), "max_msgs": .number(-1), "max_msg_size": .number(-1),
    ]
    let words =
      NATSDialect.greeting("make")
      + NATSDialect.publish("$JS.API.STREAM.CREATE.\(stream)", "make", wanted.compact)
    return try servers.wait(orFail: "NATS did not create the stream") {
      // Until the servers have found each other it says nothing of use.
      guard let client = clients.first,
        let answer = try? PlainConnection(client).send(
          words, until: { $0.has("\"type\":") && $0.last == 10 }),
        let start = answer.lastIndex(of: 10).flatMap({ answer[..<$0].lastIndex(of: 10) }),
        let made = try? JSONValue.parse(Array(answer[(start + 1)...])),
        let leader = made["cluster"]?["leader"]?.string,
        let place = Int(leader.dropFirst()), clients.indices.contains(place)
      else { return nil }
      return clients[place]
    }
  }
}

/// Publishes to a stream, one message after the other, each confirmed on an inbox.
package struct NATSDialect: Dialect {
  private var requests: RequestCycle
  private let inbox: String
  private var arrived: [UInt8] = []

  package init(_ requests: [[UInt8]], inbox: String) {
    self.requests = RequestCycle(requests)
    self.inbox = inbox
  }

  package var greeting: [UInt8] { NATSDialect.greeting(inbox) }

  /// Introduces a client that listens on an inbox.
  package static func greeting(_ inbox: String) -> [UInt8] {
    Array("CONNECT {\"verbose\":false,\"pedantic\":false}\r\nSUB _INBOX.\(inbox) 1\r\n".utf8)
  }

  /// A message whose answer goes to an inbox.
  package static func publish(_ subject: String, _ inbox: String, _ bytes: [UInt8]) -> [UInt8] {
    Array("PUB \(subject) _INBOX.\(inbox) \(bytes.count)\r\n".utf8) + bytes + [13, 10]
  }

  /// The next request, for as long as somebody asks.
  package mutating func nextRequest() -> [UInt8]? { requests.next() }

  /// Consumes bytes.
  package mutating func receive(
    _ bytes: UnsafeRawBufferPointer, reply: inout [UInt8]
  ) throws(ResponseReader.Malformed) -> Int? {
    arrived.append(contentsOf: bytes)
    var status: Int?
    while let end = arrived.firstIndex(of: 10) {
      let line = arrived[..<end]
      var count = end + 1
      if line.starts(with: "PING".utf8) {
        reply += "PONG\r\n".utf8
      } else if line.starts(with: "-ERR".utf8) {
        throw ResponseReader.Malformed(description: String(decoding: line, as: UTF8.self))
      } else if line.starts(with: "MSG ".utf8) {
        let size = line.split(separator: 32).last.map { $0.filter { $0 != 13 } } ?? []
        guard let size = Int(String(decoding: size, as: UTF8.self)) else {
          throw ResponseReader.Malformed(description: "a message without a size")
        }
        guard arrived.count >= count + size + 2 else { return status }
        status = Array(arrived[count..<count + size]).has("\"seq\":") ? 200 : 500
        count += size + 2
      }
      arrived.removeFirst(count)
    }
    return status
  }
}
