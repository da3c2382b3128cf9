import Benchmarks
import LoadKit
import Testing

/// Framing of server responses across arbitrary read boundaries.
@Suite struct DialectTests {
  /// Feeds bytes in chunks of `step`. Returns each request's status and the bytes that the client
  /// sent back.
  private func feed(
    _ bytes: [UInt8], by step: Int, to dialect: inout some ClientCodec
  ) throws -> (statuses: [Int], replies: [UInt8]) {
    var statuses: [Int] = []
    var replies: [UInt8] = []
    for start in stride(from: 0, to: bytes.count, by: step) {
      let part = Array(bytes[start..<min(start + step, bytes.count)])
      let status = try part.withUnsafeBytes { try dialect.receive($0, reply: &replies) }
      if let status {
        statuses.append(status)
        _ = dialect.nextRequest()
      }
    }
    return (statuses, replies)
  }

  private func frame(_ kind: UInt8, _ flags: UInt8, _ payload: [UInt8]) -> [UInt8] {
    [0, 0, UInt8(payload.count), kind, flags, 0, 0, 0, 1] + payload
  }

  @Test(arguments: [1, 2, 7, 100]) func `etcd responses are parsed at any read size`(step: Int)
    throws
  {
    var dialect = EtcdDialect([EtcdDialect.put("key", "value")], to: "127.0.0.1:1")
    #expect(dialect.preface.starts(with: "PRI * HTTP/2.0\r\n".utf8))
    let next = dialect.nextRequest()
    let request = try #require(next)
    #expect(
      Array(request.suffix(17)) == [0, 0, 0, 0, 12, 0x0A, 3] + "key".utf8 + [0x12, 5] + "value".utf8
    )
    let response =
      frame(4, 0, []) + frame(6, 0, Array(1...8)) + frame(1, 4, [0x88])
      + frame(0, 0, [0, 0, 0, 0, 0]) + frame(1, 5, [0x88])
    let (statuses, replies) = try feed(response, by: step, to: &dialect)
    #expect(statuses == [200])
    #expect(replies == [0, 0, 0, 4, 1, 0, 0, 0, 0] + [0, 0, 8, 6, 1, 0, 0, 0, 0] + Array(1...8))
    // Trailers without a message mean that the request failed.
    #expect(try feed(frame(1, 5, [0x88]), by: step, to: &dialect).statuses == [500])
  }

  @Test(arguments: [1, 3, 50]) func `NATS responses are parsed at any read size`(step: Int) throws {
    var dialect = NATSDialect([NATSDialect.publish("a.b", "me", [1])], inbox: "me")
    #expect(dialect.nextRequest() == Array("PUB a.b _INBOX.me 1\r\n".utf8) + [1, 13, 10])
    let stored = #"{"stream":"BENCH", "seq":1}"#
    let rejected = #"{"error":{"code":503}}"#
    let greeting = "INFO {}\r\nPING\r\n"
    let (statuses, replies) = try feed(
      Array((greeting + message(stored)).utf8), by: step, to: &dialect)
    #expect(statuses == [200])
    #expect(replies == Array("PONG\r\n".utf8))
    #expect(try feed(Array(message(rejected).utf8), by: step, to: &dialect).statuses == [500])
  }

  private func message(_ text: String) -> String {
    "MSG _INBOX.me 1 \(text.utf8.count)\r\n\(text)\r\n"
  }

  @Test(arguments: [1, 4, 50]) func `Redis responses are parsed at any read size`(step: Int) throws
  {
    var dialect = RedisDialect([RedisDialect.command("SET", "k", "v")], replicas: 1)
    #expect(dialect.nextRequest() == Array("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n".utf8))
    #expect(try feed(Array("+OK\r\n:1\r\n".utf8), by: step, to: &dialect).statuses == [200])
    #expect(try feed(Array("+OK\r\n:0\r\n".utf8), by: step, to: &dialect).statuses == [500])
  }

  @Test func `a finite HTTP workload ends after its last request`() throws {
    var dialect = HTTPCodec([[1], [2]], repeats: false)
    #expect(dialect.nextRequest() == [1])
    #expect(dialect.nextRequest() == [2])
    #expect(dialect.nextRequest() == nil)
  }
}
