internal import Configuration
internal import Platform
internal import ProgramKit

/// Measures a host for a node, and judges it.
struct HostCheck {
  /// A sync that takes longer is what writes wait for most, in microseconds.
  private static let commitMax = 5_000
  /// One of a hundred syncs may take so long.
  private static let commitWorst = 100_000
  /// No disk is faster: it says that it has kept what it has not.
  private static let commitMin = 10
  /// Room for an empty node with its logs, and some data.
  private static let roomMin = UInt64(4 * SizeModel.workingBytes)
  /// A round trip that is longer is what writes wait for most, in microseconds.
  private static let roundTripMax = 50_000
  /// A slower processor is told; most check twice as many signatures in a second.
  private static let checksMin = 4_000
  /// So many times as long as alone may work take.
  private static let stretchMax = 1.5
  /// Round trips to two nodes in the same room, in microseconds: assumed where none answers.
  private static let nearby = [200, 200]

  /// Where the data lies, or is to lie.
  let place: String
  let disk: DiskSpeed
  let peers: [PeerDistance]
  let processor: ProcessorSpeed
  let forecast: [WriteForecast]
  private let neighbours: [Neighbour]

  /// Measures one thing after the other, which takes some seconds.
  init(_ site: HostSite) throws {
    place = site.data
    disk = try DiskSpeed(of: place)
    peers = try Threads.map(site.peers) { PeerDistance(to: $0) }
    processor = ProcessorSpeed()
    let reached = peers.filter { $0.roundTrip != nil }
    let roundTrips = reached.compactMap(\.roundTrip?.median)
    forecast = WriteForecast.all(
      disk, processor, roundTrips: roundTrips.isEmpty ? HostCheck.nearby : roundTrips)
    neighbours = try Neighbour.all(
      at: reached.map { "http://\($0.address)" }, besides: "", APICredentials())
  }

  var examinations: [Examination] {
    [sync, room] + (peers.isEmpty ? [alone] : peers.map(distance)) + [speed, clock]
  }

  /// How long a write takes at a level, for people.
  private func expected(_ level: String) -> String {
    forecast.first { $0.level == level }.map { Spread.text(Int($0.microseconds)) } ?? "?"
  }

  private var sync: Examination {
    let commit = disk.commit
    var findings: [String] = []
    if commit.median > HostCheck.commitMax {
      findings.append(
        "fsync takes \(Spread.text(commit.median)), so a `quorum` write will take "
          + "\(expected("quorum")): use a local SSD, ideally with power-loss protection"
      )
    } else if commit.p99 > HostCheck.commitWorst {
      findings.append(
        "p99 fsync latency is \(Spread.text(commit.p99)), and writes wait for it: give the "
          + "node a dedicated disk")
    }
    if commit.median < HostCheck.commitMin {
      findings.append(
        "fsync in \(commit.median) µs is implausibly fast: this disk loses acknowledged "
          + "writes on power failure; enable fsync, or use another disk")
    }
    return Examination(
      "sync",
      "commit p50 \(Spread.text(commit.median)), p99 \(Spread.text(commit.p99)); vote p50 "
        + "\(Spread.text(disk.vote.median)), p99 \(Spread.text(disk.vote.p99))",
      findings)
  }

  private var room: Examination {
    let kind = FileSystemKind(of: place)
    let space = DiskSpace(of: place)
    var findings = [kind.objection].compactMap(\.self)
    if space.isOutOfInodes { findings.append("the file system is out of inodes: delete some files") }
    if space.bytes < HostCheck.roomMin {
      findings.append(
        "a node needs at least \(SizeText.bytes(Double(HostCheck.roomMin))): free up disk "
          + "space; '\(ThisProgram.name) size' estimates future usage")
    }
    return Examination(
      "disk",
      "\(SizeText.bytes(Double(space.bytes))) free" + (kind.name.map { " on \($0)" } ?? ""),
      findings)
  }

  private var alone: Examination {
    Examination(
      "network", "no peers known, so two on the same LAN are assumed; specify peers with --peer")
  }

  private func distance(_ peer: PeerDistance) -> Examination {
    guard let time = peer.roundTrip else {
      return Examination(
        "network", "cannot connect to \(peer.address)",
        ["start the node there, or open TCP port \(peer.address.port) in the firewall"])
    }
    return Examination(
      "network", "TCP round trip to \(peer.address): \(Spread.text(time.median))",
      time.median <= HostCheck.roundTripMax
        ? []
        : [
          "a `quorum` write will take \(expected("quorum")): place a majority of the voters "
            + "closer together"
        ])
  }

  private var speed: Examination {
    var findings: [String] = []
    if processor.processors < 2 {
      findings.append("a node is multithreaded: give it at least two CPUs")
    }
    if processor.checksPerSecond < HostCheck.checksMin {
      findings.append(
        "this CPU is slow: expect at most "
          + "\(forecast.first.map { Int($0.writesPerSecond) } ?? 0) writes/s, or use a faster one")
    }
    if processor.stretch > HostCheck.stretchMax {
      findings.append(
        "other processes compete for the CPUs: work takes "
          + "\(FigureValue.decimal(processor.stretch, 1).text) times as long as on an idle host; "
          + "stop them, or expect the times below")
    }
    return Examination(
      "processor",
      "\(processor.processors) CPUs; each verifies \(processor.checksPerSecond) signatures "
        + "and hashes \(SizeText.bytes(Double(processor.hashBytesPerSecond))) per second",
      findings)
  }

  private var clock: Examination {
    let offsets = neighbours.map { -$0.aheadMilliseconds }.sorted()
    return .clock(aheadMilliseconds: offsets.isEmpty ? nil : offsets[offsets.count / 2])
  }
}

/// Where a node is or is to be, and whom it talks to.
struct HostSite {
  /// The directory of its data.
  let data: String
  /// Where the other nodes serve agents.
  let peers: [SeedAddress]

  /// Finds out by a directory, that of a node, of a cluster for its first node, or any other; peers
  /// that are named take the place of those that the node's genesis names.
  init(_ directory: String, peers named: [String]) throws {
    let peers = try named.flatMap { text in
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
    let founders = try Genesis(contentsOf: Files.resolve(settings.genesisFile, in: node)).voters
      .filter { $0.api != settings.apiAdvertise }.compactMap { SeedAddress("\($0.api)") }
    self.init(data: Files.isDirectory(data) ? data : node, peers: peers.isEmpty ? founders : peers)
  }

  private init(data: String, peers: [SeedAddress]) {
    self.data = data
    self.peers = peers
  }
}
