import CoreKit
import Primitives
import Records
import SnapshotCore
import Testing
import Wire

/// A simulated node that fetches a snapshot from honest and Byzantine peers, with random latencies
/// and a disk that survives restarts.
struct FetchHarness {
  enum Server {
    case good
    case bad(BadSnapshotServer)
  }

  /// An in-flight response or disk completion.
  private enum Message {
    case response(SnapshotRequestID, [UInt8]?, incarnation: Int)
    case stored(Int, UInt64, incarnation: Int)
  }

  var state: TestSnapshot
  let old: TestSnapshot
  let forged: TestSnapshot
  var servers: [Server]
  var fetch: SnapshotFetch
  var random: Xoshiro256
  var now = Instant.origin
  var effects = SnapshotFetch.Effects()
  private var inFlight: [(at: Instant, order: Int, message: Message)] = []
  private var order = 0
  private var incarnation = 0
  /// The persisted manifest.
  var manifest: SnapshotManifest?
  var disk = SortedMap<Int, [[UInt8]]>()
  var banned: [PeerIndex] = []
  var requests: [(peer: PeerIndex, request: SnapshotRequest)] = []
  var isComplete = false

  init(_ state: TestSnapshot, servers: [Server], seed: UInt64) throws {
    self.state = state
    old = try TestSnapshot(height: state.manifest.height - 3, rows: 50, seed: 77)
    var forged = try TestSnapshot(height: state.manifest.height + 9, rows: 50, seed: 78)
    let last = forged.manifest.links[forged.manifest.links.count - 1]
    forged.manifest = SnapshotManifest(
      block: forged.manifest.block, lanesRoot: forged.manifest.lanesRoot,
      links: forged.manifest.links,
      certificate: TestChain.certificate(
        Statement(
          kind: .finalize, chain: TestChain.chain, epoch: 1, view: last.view, hash: last.hash),
        TestChain.otherKeys),
      epochs: [], parts: forged.manifest.parts)
    self.forged = forged
    self.servers = servers
    random = Xoshiro256(seed: seed, purpose: "snapshot world")
    fetch = FetchHarness.fetch(nil)
    connectAll()
  }

  private static func fetch(
    _ stored: (manifest: SnapshotManifest, parts: [Int])?
  ) -> SnapshotFetch {
    SnapshotFetch(
      chain: TestChain.chain, genesis: TestChain.set(TestChain.keys), tables: TestChain.tables,
      resuming: stored)
  }

  private mutating func connectAll() {
    for index in servers.indices { handle(.connected(PeerIndex(UInt16(index)))) }
  }

  /// Restarts the node with only its persisted state.
  mutating func restart() {
    incarnation += 1
    fetch = FetchHarness.fetch(manifest.map { ($0, disk.entries.map(\.key)) })
    connectAll()
  }

  mutating func handle(_ event: SnapshotFetch.Event) {
    fetch.handle(event, at: Moment(instant: now, wallMilliseconds: 0), into: &effects)
    if let broken = fetch.brokenInvariant { Issue.record("\(broken)") }
    performEffects()
  }

  private mutating func schedule(_ message: Message, after milliseconds: UInt64) {
    order += 1
    inFlight.append((now + .milliseconds(milliseconds), order, message))
  }

  private mutating func performEffects() {
    let pending = effects
    effects.removeAll()
    if let begun = pending.started {
      manifest = begun.manifest
      for key in disk.entries.map(\.key) where !begun.kept.contains(key) { disk[key] = nil }
    }
    for entry in pending.store {
      #expect(manifest?.height == entry.height)
      disk[entry.part] = entry.rows
      schedule(
        .stored(entry.part, entry.height, incarnation: incarnation), after: random.next() % 5)
    }
    banned += pending.banned.map(\.peer)
    if pending.isComplete { isComplete = true }
    for outgoing in pending.requests {
      requests.append((outgoing.peer, outgoing.request))
      let response: [UInt8]?
      switch servers[Int(outgoing.peer.value)] {
      case .good: response = GoodSnapshotServer.respond(outgoing.request, state)
      case .bad(let kind):
        response = kind.respond(outgoing.request, state, old: old, forged: forged, &random)
        if response == [] { continue }
      }
      schedule(
        .response(outgoing.identifier, response, incarnation: incarnation),
        after: 1 + random.next() % 40)
    }
  }

  /// Processes the next message or deadline; returns false if there is none.
  mutating func step() -> Bool {
    let next = inFlight.indices.min {
      (inFlight[$0].at, inFlight[$0].order) < (inFlight[$1].at, inFlight[$1].order)
    }
    let deadline = fetch.nextDeadline
    guard let next, deadline.map({ inFlight[next].at <= $0 }) ?? true else {
      guard let deadline else { return false }
      now = max(now, deadline)
      handle(.deadline)
      return true
    }
    let entry = inFlight.remove(at: next)
    now = max(now, entry.at)
    switch entry.message {
    case .response(let id, let bytes, incarnation):
      if let bytes { handle(.responded(id, bytes)) } else { handle(.failed(id)) }
    case .stored(let part, let height, incarnation): handle(.stored(part: part, height: height))
    case .response, .stored: break
    }
    return true
  }

  /// Runs until the fetch completes, for at most `seconds` of simulated time.
  mutating func finish(within seconds: UInt64 = 600, steps: Int = 200_000) {
    for _ in 0..<steps {
      if isComplete || now > .origin + .seconds(seconds) || !step() { break }
    }
  }

  /// Whether the disk holds the complete, correct snapshot.
  var hasFullSnapshot: Bool {
    guard isComplete, let manifest, manifest == state.manifest else { return false }
    return manifest.parts.indices.allSatisfy { index in
      manifest.parts[index].rowCount == 0
        || disk[index].map { SnapshotRowCodec.encode($0) } == state.parts[index]
    }
  }
}
