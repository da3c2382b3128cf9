internal import Journal
internal import Platform
internal import Configuration
internal import CoreKit
internal import ExecutionCore
internal import LedgerStorage
package import Primitives
internal import Records
internal import ServiceKit
package import SnapshotCore
internal import Telemetry
internal import Wire

/// The download of a snapshot to the disk, without a network: before the node starts it is driven
/// over a transport of its own, and later over the node's connections. Confined to one thread.
package final class SnapshotDownload {
  /// The node was told to stop during the download.
  package struct Stopped: Error {
    package init() {}
  }

  /// How long to wait for a peer that has a snapshot.
  private static let offerTimeout = TimeSpan.seconds(5)

  private let setup: SwarmSetup
  private let paths: SwarmPaths
  private let chain: ChainID
  private let checkpoint: EpochCheckpoint?
  /// Whether the swarm cannot go on without a snapshot, so that it waits for one without a limit.
  private let isNeeded: Bool
  private var fetch: SnapshotFetch
  private var manifest: SnapshotManifest?
  private var parts: SnapshotFile?
  private var hasBegun = false
  private var offerDeadline: Instant?
  /// Whether the snapshot is complete, or there is none to wait for.
  package private(set) var isOver = false

  private init(_ setup: SwarmSetup, _ genesis: ValidatorSet, isNeeded: Bool) throws {
    self.setup = setup
    self.isNeeded = isNeeded
    (paths, chain) = (setup.paths, setup.chain)
    checkpoint = setup.isMain ? setup.configuration.joinToken?.checkpoint : nil
    fetch = SnapshotFetch(
      chain: chain, genesis: genesis, checkpoint: checkpoint, tables: Ledger.schemas)
    try resume(genesis)
  }

  /// The time at which `handle` wants a `deadline` event.
  package var nextDeadline: Instant? {
    [fetch.nextDeadline, offerDeadline].compactMap(\.self).min()
  }

  /// Processes an event and stores what has arrived; `network` performs the other effects.
  package func handle(
    _ event: SnapshotFetch.Event, at now: Instant, network: (SnapshotFetch.Effects) -> Void
  ) throws {
    guard !isOver else { return }
    if !hasBegun { (hasBegun, offerDeadline) = (true, now + SnapshotDownload.offerTimeout) }
    var effects = SnapshotFetch.Effects()
    fetch.handle(event, at: Moment(instant: now, wallMilliseconds: 0), into: &effects)
    if let begun = effects.started { try begin(begun.manifest, keeping: begun.kept) }
    for entry in effects.store {
      try parts?.append(entry.part, SnapshotRowCodec.encode(entry.rows))
      setup.logger.report(.advanced)
    }
    network(effects)
    // What is written survives a killed process; what a power failure takes is found out by its
    // hash.
    for entry in effects.store {
      try handle(.stored(part: entry.part, height: entry.height), at: now, network: network)
    }
    var isInVain = false
    if let offerDeadline, offerDeadline <= now {
      (isInVain, self.offerDeadline) = (fetch.lacksSource, nil)
    }
    if isInVain, isNeeded {
      setup.logger.tell(
        .joining, "this node needs a snapshot, but no reachable peer has one", at: .warning)
    }
    if fetch.isComplete || !isNeeded && (isInVain || fetch.hasNoOffer) { isOver = true }
  }

  /// Makes the swarm's databases of a snapshot, if it is fresh and somebody has one; waits for that
  /// when it cannot go on without. `state` takes what the databases hold, when all of them were
  /// made.
  static func bootstrap(
    _ setup: SwarmSetup, isNeeded: Bool, _ state: inout SnapshotState,
    fetch: (SnapshotDownload) throws -> Void
  ) throws -> SnapshotJoin {
    let paths = setup.paths
    try SnapshotInstall.finish(paths)
    let isNeeded = try isNeeded || cannotReplay(setup, paths)
    let isWanted =
      isNeeded
      || !setup.isFounding && setup.configuration.settings.bootstrap == .snapshot
    guard isNeeded ? paths.isIncomplete : paths.isFresh, isWanted else { return SnapshotJoin() }
    let genesis = try setup.founders()
    let client = try SnapshotDownload(setup, genesis, isNeeded: isNeeded)
    if !client.isOver {
      setup.logger.tell(.joining)
      try fetch(client)
    }
    var outcome = SnapshotJoin(counters: client.fetch.counters)
    guard client.fetch.isComplete, let manifest = client.manifest, let parts = client.parts else {
      if isNeeded { throw StartError("the swarm \(setup.name) needs a snapshot, and has none") }
      setup.logger.log(.info, "no peer has a snapshot; replaying the full history")
      return outcome
    }
    let isWhole = paths.isFresh
    let made = try SnapshotInstall.build(
      manifest, parts, chain: client.chain, genesis: genesis, paths,
      values: [(SwarmStart.clusterKey, setup.configuration.cluster.digest.bytes)], setup.logger)
    try SnapshotInstall.finish(paths)
    if isWhole { state = made }
    setup.logger.log(
      .info, "joined by a snapshot",
      [
        "height": "\(manifest.height)", "rows": "\(manifest.rowCount)",
        "bytes": "\(client.fetch.counters.bytes)", "liars": "\(client.fetch.counters.bannedPeers)",
      ])
    outcome.height = manifest.height
    return outcome
  }

  /// Whether a node without data cannot replay its chain, because that began with a state.
  private static func cannotReplay(
    _ setup: SwarmSetup, _ paths: SwarmPaths
  ) throws -> Bool {
    guard setup.base != nil, paths.isFresh else { return false }
    guard setup.configuration.settings.bootstrap == .snapshot else {
      throw StartError(
        "this cluster started from another cluster's state, which replay cannot reproduce: "
          + "remove \"bootstrap\": \"replay\" from \(NodeSettings.fileName)")
    }
    setup.logger.log(
      .info,
      "this cluster started from another cluster's state; an empty node needs a snapshot")
    return true
  }

  // MARK: The disk

  /// Goes on with what an earlier run has fetched; whatever of it is not right is fetched again.
  private func resume(_ genesis: ValidatorSet) throws {
    try Files.makeDirectory(paths.incoming)
    guard Files.exists(manifestPath),
      let stored = try? SnapshotManifest(
        decoding: StoredFile.read(manifestPath, limit: SnapshotLimits.manifestBytesMax)),
      stored.check(
        chain: chain, genesis: genesis, checkpoint: checkpoint) == nil
    else { return }
    if Files.exists(partsPath) { try StoredFile.rewrite(partsPath) }
    let file = try SnapshotFile(path: partsPath, isNew: false)
    let form = SnapshotRowCodec(Ledger.schemas)
    let whole = file.indexes.filter { index in
      guard stored.parts.indices.contains(index), let bytes = file.part(index) else { return false }
      return stored.rows(bytes, of: index, form) != nil
    }
    manifest = stored
    parts = file
    fetch = SnapshotFetch(
      chain: chain, genesis: genesis, checkpoint: checkpoint,
      tables: Ledger.schemas, resuming: (stored, whole))
    isOver = fetch.isComplete
    setup.logger.log(
      .info, "resuming a snapshot download",
      ["height": "\(stored.height)", "parts": "\(whole.count) of \(stored.parts.count)"])
  }

  private var manifestPath: String { "\(paths.incoming)/\(SwarmPaths.manifestName)" }
  private var partsPath: String { "\(paths.incoming)/\(SwarmPaths.partsName)" }

  private func begin(_ next: SnapshotManifest, keeping kept: [Int]) throws {
    let old = kept.compactMap { index in parts?.part(index).map { (index, $0) } }
    let file = try SnapshotFile(path: partsPath, isNew: true)
    for (index, bytes) in old { try file.append(index, bytes) }
    try StoredFile.replace(manifestPath, with: next.encoded)
    manifest = next
    parts = file
  }

}
