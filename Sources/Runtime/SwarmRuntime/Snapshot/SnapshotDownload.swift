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

/// The download of a snapshot to disk, independent of the transport: before the node starts it runs
/// over a dedicated one, and later over the node's connections. Confined to one thread.
package final class SnapshotDownload {
  /// The error that the node was stopped during the download.
  package struct Stopped: Error {
    package init() {}
  }

  /// The time to wait for a peer that has a snapshot.
  private static let offerTimeout = TimeSpan.seconds(5)

  private let setup: SwarmSetup
  private let paths: SwarmPaths
  private let chain: ChainID
  private let checkpoint: EpochCheckpoint?
  /// Whether the swarm cannot continue without a snapshot, and so waits for one indefinitely.
  private let isRequired: Bool
  private var fetch: SnapshotFetch
  private var manifest: SnapshotManifest?
  private var parts: SnapshotFile?
  private var hasStarted = false
  private var offerDeadline: Instant?
  /// Whether the snapshot is complete, or there is none to wait for.
  package private(set) var isFinished = false

  private init(_ setup: SwarmSetup, _ genesis: ValidatorSet, isRequired: Bool) throws {
    self.setup = setup
    self.isRequired = isRequired
    paths = setup.paths
    chain = setup.chain
    checkpoint = setup.isMain ? setup.configuration.joinToken?.checkpoint : nil
    fetch = SnapshotFetch(
      chain: chain, genesis: genesis, checkpoint: checkpoint, tables: Ledger.schemas)
    let heightMin = try Rejoin.heightMin(setup)
    try resume(genesis, heightMin: heightMin)
    fetch.heightMin = heightMin
  }

  /// The time at which `handle` needs a `deadline` event.
  package var nextDeadline: Instant? {
    [fetch.nextDeadline, offerDeadline].compactMap(\.self).min()
  }

  /// Processes an event and stores what has arrived; `network` performs the other effects.
  package func handle(
    _ event: SnapshotFetch.Event, at now: Instant, network: (SnapshotFetch.Effects) -> Void
  ) throws {
    guard !isFinished else { return }
    if !hasStarted {
      hasStarted = true
      offerDeadline = now + SnapshotDownload.offerTimeout
    }
    var effects = SnapshotFetch.Effects()
    fetch.handle(event, at: Moment(instant: now, wallMilliseconds: 0), into: &effects)
    if let start = effects.started { try begin(start.manifest, keeping: start.kept) }
    for entry in effects.store {
      try parts?.append(entry.part, SnapshotRowCodec.encode(entry.rows))
      setup.logger.report(.advanced)
    }
    network(effects)
    // Unsynced parts survive a process crash, and their hashes reveal any loss from a power
    // failure.
    for entry in effects.store {
      try handle(.stored(part: entry.part, height: entry.height), at: now, network: network)
    }
    var hasTimedOut = false
    if let offerDeadline, offerDeadline <= now {
      hasTimedOut = fetch.lacksSource
      self.offerDeadline = nil
    }
    if hasTimedOut, isRequired {
      setup.logger.logCondition(
        .joining, "this node needs a snapshot, but no reachable peer has one", at: .warning)
    }
    let givesUp = !isRequired && (hasTimedOut || fetch.hasNoOffer)
    if fetch.isComplete || givesUp { isFinished = true }
  }

  /// Builds a fresh swarm's databases from a snapshot if a peer has one, and waits for one if it is
  /// required. If all databases were built, `state` receives their content.
  static func bootstrap(
    _ setup: SwarmSetup, isRequired: Bool, _ state: inout SnapshotState,
    fetch: (SnapshotDownload) throws -> Void
  ) throws -> SnapshotJoin {
    let paths = setup.paths
    try SnapshotInstall.finish(paths)
    let isRequired = try isRequired || cannotReplay(setup, paths)
    let isPreferred = !setup.isFounding && setup.configuration.settings.bootstrap == .snapshot
    let needsData = isRequired ? paths.isIncomplete : paths.isFresh
    guard needsData, isRequired || isPreferred else { return SnapshotJoin() }
    let genesis = try setup.genesisValidators()
    let client = try SnapshotDownload(setup, genesis, isRequired: isRequired)
    if !client.isFinished {
      setup.logger.logCondition(.joining)
      try fetch(client)
    }
    var outcome = SnapshotJoin(counters: client.fetch.counters)
    guard client.fetch.isComplete, let manifest = client.manifest, let parts = client.parts else {
      if isRequired { throw StartError("the swarm \(setup.name) needs a snapshot, and has none") }
      setup.logger.log(.info, "no peer has a snapshot; replaying the full history")
      return outcome
    }
    let isFullInstall = paths.isFresh
    let builtState = try SnapshotInstall.build(
      manifest, parts, chain: client.chain, genesis: genesis, paths,
      values: [(SwarmStart.clusterKey, setup.configuration.cluster.digest.bytes)], setup.logger)
    try SnapshotInstall.finish(paths)
    if isFullInstall { state = builtState }
    setup.logger.log(
      .info, "joined by a snapshot",
      [
        "height": "\(manifest.height)", "rows": "\(manifest.rowCount)",
        "bytes": "\(client.fetch.counters.bytes)", "liars": "\(client.fetch.counters.bannedPeers)",
      ])
    outcome.height = manifest.height
    return outcome
  }

  /// Whether an empty node cannot replay its chain, because it started from an imported state.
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

  /// Resumes an earlier download; invalid parts are fetched again.
  private func resume(_ genesis: ValidatorSet, heightMin: UInt64) throws {
    try Files.makeDirectory(paths.downloads)
    guard Files.exists(manifestPath),
      let saved = try? SnapshotManifest(
        decoding: StoredFile.read(manifestPath, limit: SnapshotLimits.manifestBytesMax)),
      saved.height >= heightMin,
      saved.check(
        chain: chain, genesis: genesis, checkpoint: checkpoint) == nil
    else { return }
    if Files.exists(partsPath) { try StoredFile.rewrite(partsPath) }
    let file = try SnapshotFile(path: partsPath, isNew: false)
    let codec = SnapshotRowCodec(Ledger.schemas)
    let validParts = file.indexes.filter { index in
      guard saved.parts.indices.contains(index), let bytes = file.part(index) else { return false }
      return saved.rows(bytes, of: index, codec) != nil
    }
    manifest = saved
    parts = file
    fetch = SnapshotFetch(
      chain: chain, genesis: genesis, checkpoint: checkpoint,
      tables: Ledger.schemas, resuming: (saved, validParts))
    isFinished = fetch.isComplete
    setup.logger.log(
      .info, "resuming a snapshot download",
      ["height": "\(saved.height)", "parts": "\(validParts.count) of \(saved.parts.count)"])
  }

  private var manifestPath: String { "\(paths.downloads)/\(SwarmPaths.manifestName)" }
  private var partsPath: String { "\(paths.downloads)/\(SwarmPaths.partsName)" }

  private func begin(_ next: SnapshotManifest, keeping keptIndexes: [Int]) throws {
    let keptParts = keptIndexes.compactMap { index in parts?.part(index).map { (index, $0) } }
    let file = try SnapshotFile(path: partsPath, isNew: true)
    for (index, bytes) in keptParts { try file.append(index, bytes) }
    try StoredFile.replace(manifestPath, with: next.encoded)
    manifest = next
    parts = file
  }

}
