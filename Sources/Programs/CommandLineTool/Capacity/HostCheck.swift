internal import Configuration
internal import Platform
internal import ProgramKit

/// The measurements of a host, and an assessment of its suitability for a node.
struct HostCheck {
  /// The p50 fsync latency above which the disk dominates write latency, in microseconds.
  private static let commitMax = 5_000
  /// The highest acceptable p99 fsync latency, in microseconds.
  private static let commitP99Max = 100_000
  /// The lowest plausible fsync latency, in microseconds; a faster disk acknowledges writes that
  /// are not durable.
  private static let commitMin = 10
  /// Disk space for an empty node with its logs, and some data.
  private static let freeBytesMin = UInt64(4 * SizeModel.workingBytes)
  /// The RTT above which the network dominates write latency, in microseconds.
  private static let roundTripMax = 50_000
  /// Signature verifications per second below which a CPU is reported as slow; most reach twice
  /// that.
  private static let verificationsMin = 4_000
  /// The highest acceptable ratio of wall time to CPU time.
  private static let slowdownMax = 1.5
  /// The RTTs to two nodes on the same LAN, in microseconds; assumed if no peer responds.
  private static let lanRoundTrips = [200, 200]

  let dataDirectory: String
  let disk: DiskSpeed
  let peers: [PeerLatency]
  let cpu: CPUSpeed
  let forecast: [WriteForecast]
  private let peerStatuses: [PeerProbe]

  /// Runs the measurements sequentially, which takes a few seconds.
  init(_ target: HostTarget) throws {
    dataDirectory = target.data
    disk = try DiskSpeed(of: dataDirectory)
    peers = try Threads.map(target.peers) { PeerLatency(to: $0) }
    cpu = CPUSpeed()
    let reachable = peers.filter { $0.roundTrip != nil }
    let roundTrips = reachable.compactMap(\.roundTrip?.median)
    forecast = WriteForecast.all(
      disk, cpu, roundTrips: roundTrips.isEmpty ? HostCheck.lanRoundTrips : roundTrips)
    peerStatuses = try PeerProbe.all(
      at: reachable.map { "http://\($0.address)" }, excluding: "", APICredentials())
  }

  var results: [CheckResult] {
    [sync, diskSpace] + (peers.isEmpty ? [noPeers] : peers.map(network)) + [speed, clock]
  }

  /// Formats the estimated write latency at a consistency level.
  private func expectedLatency(_ level: String) -> String {
    forecast.first { $0.level == level }.map { LatencySummary.text(Int($0.microseconds)) } ?? "?"
  }

  private var sync: CheckResult {
    let commit = disk.commit
    var findings: [String] = []
    if commit.median > HostCheck.commitMax {
      findings.append(
        "fsync takes \(LatencySummary.text(commit.median)), so a `quorum` write will take "
          + "\(expectedLatency("quorum")): use a local SSD, ideally with power-loss protection"
      )
    } else if commit.p99 > HostCheck.commitP99Max {
      findings.append(
        "p99 fsync latency is \(LatencySummary.text(commit.p99)), and writes wait for it: give the "
          + "node a dedicated disk")
    }
    if commit.median < HostCheck.commitMin {
      findings.append(
        "fsync in \(commit.median) µs is implausibly fast: this disk loses acknowledged "
          + "writes on power failure; enable fsync, or use another disk")
    }
    return CheckResult(
      "sync",
      "commit p50 \(LatencySummary.text(commit.median)), p99 "
        + "\(LatencySummary.text(commit.p99)); vote p50 "
        + "\(LatencySummary.text(disk.vote.median)), p99 \(LatencySummary.text(disk.vote.p99))",
      findings)
  }

  private var diskSpace: CheckResult {
    let kind = FileSystemKind(of: dataDirectory)
    let space = DiskSpace(of: dataDirectory)
    var findings = [kind.warning].compactMap(\.self)
    if space.isOutOfInodes {
      findings.append("the file system is out of inodes: delete some files")
    }
    if space.bytes < HostCheck.freeBytesMin {
      findings.append(
        "a node needs at least \(SizeText.bytes(Double(HostCheck.freeBytesMin))): free up disk "
          + "space; '\(ThisProgram.name) size' estimates future usage")
    }
    return CheckResult(
      "disk",
      "\(SizeText.bytes(Double(space.bytes))) free" + (kind.name.map { " on \($0)" } ?? ""),
      findings)
  }

  private var noPeers: CheckResult {
    CheckResult(
      "network", "no peers known, so two on the same LAN are assumed; specify peers with --peer")
  }

  private func network(_ peer: PeerLatency) -> CheckResult {
    guard let time = peer.roundTrip else {
      return CheckResult(
        "network", "cannot connect to \(peer.address)",
        ["start the node there, or open TCP port \(peer.address.port) in the firewall"])
    }
    return CheckResult(
      "network", "TCP round trip to \(peer.address): \(LatencySummary.text(time.median))",
      time.median <= HostCheck.roundTripMax
        ? []
        : [
          "a `quorum` write will take \(expectedLatency("quorum")): place a majority of the voters "
            + "closer together"
        ])
  }

  private var speed: CheckResult {
    var findings: [String] = []
    if cpu.cpuCount < 2 {
      findings.append("a node is multithreaded: give it at least two CPUs")
    }
    if cpu.verificationsPerSecond < HostCheck.verificationsMin {
      findings.append(
        "this CPU is slow: expect at most "
          + "\(forecast.first.map { Int($0.writesPerSecond) } ?? 0) writes/s, or use a faster one")
    }
    if cpu.slowdown > HostCheck.slowdownMax {
      findings.append(
        "other processes compete for the CPUs: work takes "
          + "\(ReportValue.decimal(cpu.slowdown, 1).text) times as long as on an idle host; "
          + "stop them, or expect the times below")
    }
    return CheckResult(
      "processor",
      "\(cpu.cpuCount) CPUs; each verifies \(cpu.verificationsPerSecond) signatures "
        + "and hashes \(SizeText.bytes(Double(cpu.hashBytesPerSecond))) per second",
      findings)
  }

  private var clock: CheckResult {
    let offsets = peerStatuses.map { -$0.aheadMilliseconds }.sorted()
    return .clock(aheadMilliseconds: offsets.isEmpty ? nil : offsets[offsets.count / 2])
  }
}

/// The data directory and peers of an existing or planned node.
struct HostTarget {
  /// The directory of its data.
  let data: String
  /// The API addresses of the other nodes.
  let peers: [SeedAddress]

  /// Accepts a node directory, a cluster directory (for its first node), or any other. Explicit
  /// peers override those in the node's genesis.
  init(_ directory: String, peers peerArguments: [String]) throws {
    let peers = try peerArguments.flatMap { text in
      do throws(SeedAddress.ParseError) {
        return try SeedAddress.list(text)
      } catch {
        throw UsageError("--peer is '\(error.text)': \(SeedAddress.expectation)")
      }
    }
    guard Files.isDirectory(directory) else {
      throw ConfigurationError(source: directory, reason: "no such directory")
    }
    let node =
      ClusterFile.exists(in: directory)
      ? try ClusterFile(in: directory).nodes.first?.dir ?? directory : directory
    let file = Files.resolve(NodeSettings.fileName, in: node)
    guard Files.exists(file) else {
      self.init(data: directory, peers: peers)
      return
    }
    let settings = try NodeSettings(contentsOf: file)
    let data = Files.resolve(settings.dataDirectory, in: node)
    let ownAddress = settings.apiAdvertise.numeric ?? settings.apiListen
    let initialMembers = try Genesis(contentsOf: Files.resolve(settings.genesisFile, in: node))
      .voters
      .filter { $0.api != ownAddress }.compactMap {
        SeedAddress("\($0.api)")
      }
    self.init(
      data: Files.isDirectory(data) ? data : node, peers: peers.isEmpty ? initialMembers : peers)
  }

  private init(data: String, peers: [SeedAddress]) {
    self.data = data
    self.peers = peers
  }
}
