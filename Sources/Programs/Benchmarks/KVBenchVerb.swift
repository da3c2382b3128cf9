internal import Configuration
internal import ProgramKit

/// The verb that measures writes of keys.
enum KVBenchVerb {
  private static let options: [Option] = [
    .value("nodes", "N", "number of nodes (default: 3)"),
    .value("clients", "N,N", "connection counts to measure (default: 1,16,64,256)"),
    .value("seconds", "S", "seconds per round (default: 5)"),
    .value("rounds", "N", "rounds per connection count (default: 3)"),
    .value("bytes", "N", "bytes per value (default: 256)"),
    .value("vs", "PEER", "compare with etcd, nats or redis, from Debian's packages"),
    .flag("spread", "connect to all nodes, not only the leader"),
  ]

  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "bench kv", group: .check, summary: "Measure linearizable writes to the key-value store",
      details: """
        Starts a cluster in a temporary directory. One thread writes values to the leader,
        first over one connection, then over more; each connection sends its next write when
        the previous one is acknowledged. With --vs, it also starts the same number of
        servers of another system and measures both in alternating rounds. Prints JSON for
        each round and the medians: writes per second, p50 and p99 latency, CPU time of
        servers and client, RAM, and the disk's fsync latency. Clients and servers share
        this host's CPUs. Use a release build.
        """,
      options: options,
      examples: [
        Subcommand.Example("bench kv", "about a minute and a half"),
        Subcommand.Example("bench kv --vs etcd --clients 64", "compare with etcd in the same run"),
        Subcommand.Example("bench kv --clients 64 --seconds 3 --spread", "through all nodes"),
      ]
    ) { arguments, console in
      let settings = try KVSettings(arguments)
      let peer = try PeerProgram.named(arguments, of: [.etcd, .nats, .redis])
      let sync = try DiskSync.measure(console)
      let bench = ClusterBench(
        nodeCount: settings.nodeCount, launcher: launcher, console: console)
      return try bench.run { cluster in
        var servers: [any LoadServers] = [
          try OwnServers(cluster, workload: settings.workload, isSpread: settings.isSpread)
        ]
        if let peer { servers.append(try keyServers(peer, settings, beside: cluster)) }
        let results = try KVBench(settings: settings, servers: servers) { console.error($0) }.run()
        return KVReport(
          settings: settings, sync: sync, servers: servers.map { ($0.name, $0.durability) },
          results: results
        ).json
      }
    }
  }

  /// As many servers of another program as there are nodes, in the cluster's directory.
  private static func keyServers(
    _ peer: PeerProgram, _ settings: KVSettings, beside cluster: LocalCluster
  ) throws -> any LoadServers {
    let directory = Files.resolve(peer.rawValue, in: cluster.directory)
    try Files.makeDirectory(directory)
    switch peer {
    case .etcd:
      return try EtcdServers(
        count: settings.nodeCount, workload: settings.workload, in: directory)
    case .nats:
      return try NATSServers(
        count: settings.nodeCount, workload: settings.workload, in: directory)
    case .redis:
      return try RedisServers(
        count: settings.nodeCount, workload: settings.workload, in: directory)
    case .serf: throw UsageError("serf has no key-value store")
    }
  }
}

extension KVSettings {
  /// Reads what the command line says.
  fileprivate init(_ arguments: ArgumentList) throws {
    self.init()
    nodeCount = try arguments.integer(
      "nodes", in: 1...ClusterFile.nodesMax, default: nodeCount)
    seconds = try arguments.integer(
      "seconds", in: 1...3_600, default: seconds)
    rounds = try arguments.integer("rounds", in: 1...100, default: rounds)
    workload.bytes = try arguments.integer(
      "bytes", in: 0...65_536, default: workload.bytes)
    isSpread = arguments.has("spread")
    if let text = arguments.value("clients") {
      clientCounts = try KVSettings.clientCounts(text)
    }
  }
}
