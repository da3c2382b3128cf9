internal import Platform
internal import JSONText
package import LoadKit

extension LoadTarget {
  /// Starts a NATS cluster with a stream that has a replica at each server and keeps the latest
  /// value of every key. NATS acknowledges a write once a majority has it, and syncs its files
  /// every two minutes.
  static func nats(_ servers: PeerProcesses, count: Int, _ workload: KeyWorkload) throws -> Self {
    let addresses = try PeerProcesses.addresses(2 * count)
    let routes = addresses.suffix(count).map { "nats://\($0)" }
    for index in 0..<count {
      let port = addresses[index].split(separator: ":")[1]
      try servers.start([
        "--addr", "127.0.0.1", "--port", String(port), "--name", "n\(index)", "--jetstream",
        "--store_dir", Files.resolve("nats-\(index)", in: servers.directory), "--cluster_name",
        "bench",
        "--cluster", routes[index], "--routes", routes.joined(separator: ","),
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
      let requests = workload.keys(of: number, among: count).map { key in
        NATSDialect.publish(key.replacing("/", with: "."), inbox, value)
      }
      return (leader, NATSDialect(requests, inbox: inbox))
    }
  }

  /// Creates the stream, and returns the address of its leader.
  private static func makeStream(
    _ clients: [PlainAddress], _ servers: PeerProcesses
  ) throws -> PlainAddress {
    let stream = "BENCH"
    let configuration: JSONValue = [
      "name": .string(stream), "subjects": ["bench.>"], "retention": "limits", "storage": "file",
      "num_replicas": .number(clients.count), "max_msgs_per_subject": .number(1), "discard": "old",
      "max_bytes": .number(-1), "max_msgs": .number(-1), "max_msg_size": .number(-1),
    ]
    let request =
      NATSDialect.greeting("make")
      + NATSDialect.publish("$JS.API.STREAM.CREATE.\(stream)", "make", configuration.compact)
    return try servers.wait(orFail: "NATS did not create the stream") {
      // Errors are expected until the servers have discovered each other.
      guard let client = clients.first,
        let response = try? PlainConnection(client).send(
          request, until: { $0.has("\"type\":") && $0.last == 10 }),
        let start = response.lastIndex(of: 10).flatMap({ response[..<$0].lastIndex(of: 10) }),
        let created = try? JSONValue.parse(Array(response[(start + 1)...])),
        let leader = created["cluster"]?["leader"]?.string,
        let index = Int(leader.dropFirst()), clients.indices.contains(index)
      else { return nil }
      return clients[index]
    }
  }
}

/// A client that publishes to a stream sequentially and awaits each acknowledgement on an inbox.
package struct NATSDialect: ClientCodec {
  private var requests: RequestCycle
  private let inbox: String
  private var buffer: [UInt8] = []

  package init(_ requests: [[UInt8]], inbox: String) {
    self.requests = RequestCycle(requests)
    self.inbox = inbox
  }

  package var preface: [UInt8] { NATSDialect.greeting(inbox) }

  /// Returns the commands that connect a client and subscribe it to an inbox.
  package static func greeting(_ inbox: String) -> [UInt8] {
    Array("CONNECT {\"verbose\":false,\"pedantic\":false}\r\nSUB _INBOX.\(inbox) 1\r\n".utf8)
  }

  /// Returns a `PUB` command whose reply goes to an inbox.
  package static func publish(_ subject: String, _ inbox: String, _ bytes: [UInt8]) -> [UInt8] {
    Array("PUB \(subject) _INBOX.\(inbox) \(bytes.count)\r\n".utf8) + bytes + [13, 10]
  }

  /// Returns the next request of an endless cycle.
  package mutating func nextRequest() -> [UInt8]? { requests.next() }

  /// Parses received messages, and returns a status once a reply is complete.
  package mutating func receive(
    _ bytes: UnsafeRawBufferPointer, reply: inout [UInt8]
  ) throws(ResponseReader.Malformed) -> Int? {
    buffer.append(contentsOf: bytes)
    var status: Int?
    while let end = buffer.firstIndex(of: 10) {
      let line = buffer[..<end]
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
        guard buffer.count >= count + size + 2 else { return status }
        status = Array(buffer[count..<count + size]).has("\"seq\":") ? 200 : 500
        count += size + 2
      }
      buffer.removeFirst(count)
    }
    return status
  }
}
