internal import Platform
package import LoadKit
internal import ProgramKit

extension LoadTarget {
  /// Starts a Redis primary and its replicas, and waits until they are online. Every write is
  /// synced at the primary, and acknowledged once enough replicas for a majority have received it.
  static func redis(_ servers: PeerProcesses, count: Int, _ workload: KeyWorkload) throws -> Self {
    let addresses = try PeerProcesses.addresses(count)
    let ports = addresses.map { String($0.split(separator: ":")[1]) }
    for index in 0..<count {
      let folder = Files.resolve("redis-\(index)", in: servers.directory)
      try Files.makeDirectory(folder)
      try servers.start(
        [
          "--port", ports[index], "--bind", "127.0.0.1", "--dir", folder, "--appendonly", "yes",
          "--appendfsync", "always", "--save", "", "--repl-diskless-sync-delay", "0",
        ] + (index > 0 ? ["--replicaof", "127.0.0.1 \(ports[0])"] : []))
    }
    guard let primary = PlainAddress("http://\(addresses[0])") else {
      throw WorkFailure("\(addresses[0]) is not a valid address")
    }
    try servers.wait(orFail: "Redis has no replicas") { () -> Void? in
      let response = try? PlainConnection(primary).send(Array("INFO replication\r\n".utf8)) {
        $0.has("repl_backlog_histlen")
      }
      let online = (1..<max(count, 2)).allSatisfy { index in
        count == 1 || response?.has("slave\(index - 1):ip=127.0.0.1,port=") ?? false
      }
      guard let response, online, !response.has("state=wait_bgsave"),
        !response.has("state=send_bulk")
      else { return nil }
      return ()
    }
    let replicas = count / 2
    return LoadTarget(
      name: "Redis", durability: "synced by one, received by a majority", owner: servers,
      processes: servers.processes
    ) { number, count in
      let requests = workload.keys(of: number, among: count).map { key in
        RedisDialect.command("SET", key, workload.value)
          + RedisDialect.command("WAIT", "\(replicas)", "0")
      }
      return (primary, RedisDialect(requests, replicas: replicas))
    }
  }
}

/// A client that sets keys sequentially and waits for replicas after each.
package struct RedisDialect: ClientCodec {
  private var requests: RequestCycle
  private let replicas: Int
  private var buffer: [UInt8] = []

  package init(_ requests: [[UInt8]], replicas: Int) {
    self.requests = RequestCycle(requests)
    self.replicas = replicas
  }

  /// Encodes a command in the Redis protocol (RESP).
  package static func command(_ arguments: String...) -> [UInt8] {
    let parts = arguments.map { "$\($0.utf8.count)\r\n\($0)\r\n" }
    return Array("*\(arguments.count)\r\n\(parts.joined())".utf8)
  }

  /// Returns the next request of an endless cycle.
  package mutating func nextRequest() -> [UInt8]? { requests.next() }

  /// Parses received bytes, and returns a status once both replies are complete.
  package mutating func receive(
    _ bytes: UnsafeRawBufferPointer, reply: inout [UInt8]
  ) throws(ResponseReader.Malformed) -> Int? {
    buffer.append(contentsOf: bytes)
    let lines = buffer.split(separator: 10, omittingEmptySubsequences: false)
    // `+OK`, the number of replicas, and nothing after the last line feed.
    guard lines.count == 3 else { return nil }
    let number = Int(String(decoding: lines[1].dropFirst().filter { $0 != 13 }, as: UTF8.self))
    let isSet = lines[0].starts(with: "+OK".utf8)
    buffer = []
    return isSet && (number ?? 0) >= replicas ? 200 : 500
  }
}
