internal import Configuration
internal import JSONText
internal import LoadKit
package import ProgramKit

/// The benchmark of linearizable key-value writes, optionally compared with another system.
package struct KVBench: ClusterBenchmark {
  /// The documentation of `bench kv`.
  package static let help = CommandHelp(
    "bench kv", summary: "Measure linearizable writes to the key-value store",
    details: """
      Starts a cluster in a temporary directory. One thread writes values to the leader,
      first over one connection, then over more; each connection sends its next write when
      the previous one is acknowledged. With --vs, it also starts the same number of
      servers of another system and measures both in alternating rounds. Prints JSON for
      each round and the medians: writes per second, p50 and p99 latency, CPU time of
      servers and client, RAM, and the disk's fsync latency. Clients and servers share
      this host's CPUs. Use a release build.
      """,
    examples: [
      "bench kv": "about a minute and a half",
      "bench kv --vs etcd --clients 64": "compare with etcd in the same run",
      "bench kv --clients 64 --seconds 3 --spread": "through all nodes",
    ])

  let nodes: Int
  private let clientCounts: [Int]
  private let seconds: Int
  private let rounds: Int
  private let bytes: Int
  private let peer: PeerProgram?
  private let isSpread: Bool

  package init(_ options: inout OptionReader) {
    nodes = options.nodes(default: 3)
    clientCounts =
      options.value(
        .value("clients", "N,N", "connection counts to measure (default: 1,16,64,256)"),
        parse: Self.clientCounts) ?? [1, 16, 64, 256]
    seconds = options.seconds("seconds per round", default: 5)
    rounds = options.rounds("rounds per connection count")
    bytes = options.integer("bytes", "bytes per value", in: 0...65_536, default: 256)
    peer = options.peer(
      "compare with etcd, nats or redis, from Debian's packages", of: [.etcd, .nats, .redis])
    isSpread = options.flag("spread", "connect to all nodes, not only the leader")
  }

  /// Parses the value of `--clients`.
  package static func clientCounts(_ text: String) throws -> [Int] {
    let counts = try ArgumentList.integers(text, "--clients", in: 1...4_096)
    guard (1...16).contains(counts.count) else {
      throw UsageError("--clients expects 1 to 16 comma-separated numbers")
    }
    return counts
  }

  func measure(_ cluster: LocalCluster, sync: JSONValue, _ console: Console) throws -> JSONValue {
    let workload = KeyWorkload(value: String(repeating: "x", count: bytes))
    var targets = [try target(cluster, workload)]
    var report: JSONValue = [
      "nodes": .number(nodes), "valueBytes": .number(bytes), "seconds": .number(seconds),
      "spread": .bool(isSpread), "durability": .string(targets[0].durability),
    ]
    report = report.appending(sync)
    if let other = try peer?.keyValueStore(count: nodes, workload, beside: cluster) {
      targets.append(other)
      report = report.appending([
        "peer": ["name": .string(other.name), "durability": .string(other.durability)]
      ])
    }
    let measurements = try clientCounts.map { try measure(targets, clients: $0, console) }
    return report.appending(["measurements": .array(measurements)])
  }

  /// Measures the targets in alternating rounds, so that all run under the same conditions.
  private func measure(_ targets: [LoadTarget], clients: Int, _ console: Console) throws
    -> JSONValue
  {
    let samples = try (0..<rounds).map { _ in
      try targets.map { try $0.measure(clients: clients, seconds: seconds) }
    }
    let results = targets.indices.map { index in LoadRounds(rounds: samples.map { $0[index] }) }
    for (target, result) in zip(targets, results) {
      console.error(
        "\(target.name), \(clients) \(clients == 1 ? "client" : "clients"): \(result.summary)")
    }
    guard results.count > 1 else { return results[0].json }
    let subject = results[0].medians
    let other = results[1].medians
    let rate = subject.operationsPerSecond / max(other.operationsPerSecond, 1)
    let latency = Double(subject.medianMicroseconds) / Double(max(other.medianMicroseconds, 1))
    return results[0].json.appending([
      "peer": results[1].json,
      "ratio": ["operationsPerSecond": .rounded(rate, 2), "p50": .rounded(latency, 2)],
    ])
  }

  /// The leader, or all nodes when clients are to be spread over them.
  private func target(_ cluster: LocalCluster, _ workload: KeyWorkload) throws -> LoadTarget {
    let token = try SecretFile.read(cluster.file.operatorTokenFile)
    let addresses = (isSpread ? cluster.endpoints : [try leader(cluster)]).compactMap(
      PlainAddress.init)
    let body = Array("{\"value\":\"\(workload.value)\"}".utf8)
    return LoadTarget(durability: "synced by a majority", processes: cluster.processIDs) {
      let address = addresses[$0 % addresses.count]
      let requests = workload.keys(of: $0, among: $1).map { key in
        PlainRequest("PUT", "/v1/kv/\(key)", token: token, body: body).bytes(to: address.host)
      }
      return (address, HTTPCodec(requests))
    }
  }

  private func leader(_ cluster: LocalCluster) throws -> String {
    var backoff = Backoff(milliseconds: 10_000)
    repeat {
      for endpoint in cluster.endpoints
      where ControlView(querying: APIClient(probing: endpoint))?.role == "leader" {
        return endpoint
      }
    } while backoff.wait()
    throw WorkFailure("no leader")
  }
}
