internal import Wire
internal import Platform
internal import HTTPClient
package import LoadKit

extension LoadTarget {
  /// Starts an etcd cluster with its package's defaults, and waits for a leader.
  static func etcd(_ servers: PeerProcesses, count: Int, _ workload: KeyWorkload) throws -> Self {
    let addresses = try PeerProcesses.addresses(2 * count)
    let clients = addresses.prefix(count).map { "http://\($0)" }
    let peers = addresses.suffix(count).map { "http://\($0)" }
    let members = peers.enumerated().map { "n\($0)=\($1)" }.joined(separator: ",")
    for index in 0..<count {
      try servers.start([
        "--name", "n\(index)", "--data-dir", Files.resolve("etcd-\(index)", in: servers.directory),
        "--listen-client-urls", clients[index], "--advertise-client-urls", clients[index],
        "--listen-peer-urls", peers[index], "--initial-advertise-peer-urls", peers[index],
        "--initial-cluster", members, "--initial-cluster-state", "new",
        "--logger", "zap", "--log-level", "error",
      ])
    }
    let connection = HTTPConnection(responseBytesMax: 16 << 20)
    let leader = try servers.wait(orFail: "etcd has no leader") {
      let leader = clients.first { url in
        let response = try? connection.send(method: "GET", url: url + "/metrics")
        return response?.body.has("\netcd_server_is_leader 1") ?? false
      }
      return leader.flatMap(PlainAddress.init)
    }
    return LoadTarget(
      name: "etcd", durability: "synced by a majority", owner: servers, processes: servers.processes
    ) { number, count in
      let keys = workload.keys(of: number, among: count)
      return (
        leader, EtcdDialect(keys.map { EtcdDialect.put($0, workload.value) }, to: leader.host)
      )
    }
  }
}

/// A gRPC client for sequential puts. It implements only the required subset of HTTP/2 (RFC 9113),
/// so that it is as cheap as the client that loads SwarmOracle nodes.
package struct EtcdDialect: ClientCodec {
  private enum Frame {
    static let data: UInt8 = 0
    static let headers: UInt8 = 1
    static let reset: UInt8 = 3
    static let settings: UInt8 = 4
    static let ping: UInt8 = 6
    static let goAway: UInt8 = 7
    static let windowUpdate: UInt8 = 8
    static let endStream: UInt8 = 1
    static let endHeaders: UInt8 = 4
    static let acknowledgement: UInt8 = 1
  }

  private var messages: RequestCycle
  private let header: [UInt8]
  private var stream: UInt32 = 1
  private var buffer: [UInt8] = []
  private var hasMessage = false

  package init(_ messages: [[UInt8]], to host: String) {
    self.messages = RequestCycle(messages)
    // No dynamic table: `:method POST`, `:scheme http`, then literals (RFC 7541).
    var header: [UInt8] = [0x83, 0x86]
    header += [0x04] + EtcdDialect.text("/etcdserverpb.KV/Put")
    header += [0x01] + EtcdDialect.text(host)
    header += [0x0F, 0x10] + EtcdDialect.text("application/grpc")
    header += [0x00] + EtcdDialect.text("te") + EtcdDialect.text("trailers")
    self.header = header
  }

  /// A `PutRequest` with its gRPC prefix.
  package static func put(_ key: String, _ value: String) -> [UInt8] {
    // Protocol Buffers prefix a length in LEB128, as `Wire` does.
    var body = WireWriter()
    for (tag, text) in [(UInt8(0x0A), key), (0x12, value)] {
      body.write(tag)
      body.writeText(text)
    }
    return [0] + bigEndian(UInt32(body.bytes.count)) + body.bytes
  }

  /// The connection preface, which disables the HPACK dynamic table and opens huge flow control
  /// windows.
  package var preface: [UInt8] {
    let settings = [0, 1] + EtcdDialect.bigEndian(0) + [0, 4] + EtcdDialect.bigEndian(1 << 30)
    return Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
      + EtcdDialect.frame(Frame.settings, 0, 0, settings)
      + EtcdDialect.frame(Frame.windowUpdate, 0, 0, EtcdDialect.bigEndian((1 << 31) - 1 - 65_535))
  }

  /// Returns the next request of an endless cycle.
  package mutating func nextRequest() -> [UInt8]? {
    defer { stream += 2 }
    hasMessage = false
    return EtcdDialect.frame(Frame.headers, Frame.endHeaders, stream, header)
      + EtcdDialect.frame(Frame.data, Frame.endStream, stream, messages.next())
  }

  /// Parses received frames, and returns a status once a response is complete.
  package mutating func receive(
    _ bytes: UnsafeRawBufferPointer, reply: inout [UInt8]
  ) throws(ResponseReader.Malformed) -> Int? {
    buffer.append(contentsOf: bytes)
    var status: Int?
    var start = 0
    while buffer.count >= start + 9 {
      let count = buffer[start..<start + 3].reduce(0) { $0 << 8 | Int($1) }
      let end = start + 9 + count
      guard buffer.count >= end else { break }
      let kind = buffer[start + 3]
      let flags = buffer[start + 4]
      switch kind {
      case Frame.settings where flags & Frame.acknowledgement == 0:
        reply += EtcdDialect.frame(Frame.settings, Frame.acknowledgement, 0, [])
      case Frame.ping where flags & Frame.acknowledgement == 0:
        reply += EtcdDialect.frame(
          Frame.ping, Frame.acknowledgement, 0, Array(buffer[start + 9..<end]))
      case Frame.data: hasMessage = hasMessage || count > 0
      // An error response has no message.
      case Frame.headers where flags & Frame.endStream != 0: status = hasMessage ? 200 : 500
      case Frame.reset: status = 500
      case Frame.goAway: throw ResponseReader.Malformed(description: "etcd closed the connection")
      // open set: other HTTP/2 frame types are irrelevant here
      default: break
      }
      start = end
    }
    buffer.removeFirst(start)
    return status
  }

  private static func frame(
    _ kind: UInt8, _ flags: UInt8, _ stream: UInt32, _ payload: [UInt8]
  ) -> [UInt8] {
    Array(bigEndian(UInt32(payload.count)).dropFirst()) + [kind, flags] + bigEndian(stream)
      + payload
  }

  private static func bigEndian(_ number: UInt32) -> [UInt8] {
    withUnsafeBytes(of: number.bigEndian, Array.init)
  }

  /// Encodes a short HPACK string literal without Huffman coding.
  private static func text(_ text: String) -> [UInt8] {
    precondition(text.utf8.count < 127, "a long header field")
    return [UInt8(text.utf8.count)] + text.utf8
  }

}
