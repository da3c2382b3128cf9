internal import Glibc
internal import LoadKit

/// Servers and what is asked of them: a cluster of nodes, or that of a peer program.
protocol LoadServers {
  /// What they are called in reports.
  var name: String { get }
  /// What a write is worth there that is confirmed.
  var durability: String { get }
  /// Their processes.
  var processes: [pid_t] { get }
  /// Where a client connects and how it speaks there: the client `number` of `count`, each with
  /// keys of its own.
  func client(_ number: Int, of count: Int) throws -> (address: PlainAddress, dialect: any Dialect)
}

/// What clients of all servers write.
struct KeyWorkload: Sendable {
  /// Bytes of each value.
  var bytes = 256
  /// Different keys.
  var keys = 1_000

  /// Every value.
  var value: String { String(repeating: "x", count: bytes) }

  /// The keys of one client.
  func share(of number: Int, among count: Int) -> [String] {
    stride(from: number, to: max(keys, count), by: count).prefix(64).map { "bench/\($0)" }
  }
}
