internal import Configuration
internal import ProgramKit
internal import StorageThreads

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
        "a sync takes \(Spread.text(commit.median)), so a write at `quorum` will take"
          + " \(expected("quorum")): use a local SSD, best one that outlives power loss"
      )
    } else if commit.p99 > HostCheck.commitWorst {
      findings.append(
        "one sync of a hundred takes \(Spread.text(commit.p99)), and writes wait for it: give the"
          + " node a disk that nothing else writes to")
    }
    if commit.median < HostCheck.commitMin {
      findings.append(
        "no disk syncs in \(commit.median) µs: this one forgets what it has confirmed when power"
          + " fails; turn its syncs on, or use another")
    }
    return Examination(
      "sync",
      "a commit takes \(Spread.text(commit.median)), one of a hundred over"
        + " \(Spread.text(commit.p99)); a vote \(Spread.text(disk.vote.median)) and"
        + " \(Spread.text(disk.vote.p99))",
      findings)
  }

  private var room: Examination {
    let kind = FileSystemKind(of: place)
    let space = DiskSpace(of: place)
    var findings = [kind.objection].compactMap(\.self)
    if space.hasNoFiles { findings.append("no more files can be made there: remove some") }
    if space.bytes < HostCheck.roomMin {
      findings.append(
        "a node wants \(SizeText.bytes(Double(HostCheck.roomMin))) to begin with: make room;"
          + " '\(ThisProgram.name) size' says how much will be needed")
    }
    return Examination(
      "disk",
      "\(SizeText.bytes(Double(space.bytes))) are free" + (kind.name.map { " on \($0)" } ?? ""),
      findings)
  }

  private var alone: Examination {
    Examination(
      "network", "no other node is known: two are assumed in the same room; name some with --peer")
  }

  private func distance(_ peer: PeerDistance) -> Examination {
    guard let time = peer.roundTrip else {
      return Examination(
        "network", "\(peer.address) takes no connection",
        ["start the node there, or open TCP port \(peer.address.port) on the way"])
    }
    return Examination(
      "network", "\(peer.address) is \(Spread.text(time.median)) away, there and back over TCP",
      time.median <= HostCheck.roundTripMax
        ? []
        : [
          "a write at `quorum` will take \(expected("quorum")): put a majority of the voters"
            + " closer together"
        ])
  }

  private var speed: Examination {
    var findings: [String] = []
    if processor.processors < 2 {
      findings.append("a node works on several threads: give it two processors")
    }
    if processor.checksPerSecond < HostCheck.checksMin {
      findings.append(
        "that is slow: expect \(forecast.first.map { Int($0.writesPerSecond) } ?? 0) writes a"
          + " second at most, or use a faster processor")
    }
    if processor.stretch > HostCheck.stretchMax {
      findings.append(
        "other programs use them, too: work takes \(FigureValue.decimal(processor.stretch, 1).text)"
          + " times as long as it would alone; stop them, or count with the times below")
    }
    return Examination(
      "processor",
      "\(processor.processors) processors; each checks \(processor.checksPerSecond) signatures and"
        + " hashes \(SizeText.bytes(Double(processor.hashBytesPerSecond))) a second",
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
      do throws(SeedAddress.Unreadable) {
        return try SeedAddress.list(text)
      } catch {
        throw UsageError("--peer is '\(error.text)': \(SeedAddress.expectation)")
      }
    }
    guard Files.isDirectory(directory) else {
      throw ConfigurationError(source: directory, reason: "there is no such directory")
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
