internal import NodeCore
internal import CoreKit
internal import ControlService
internal import Configuration
internal import ControlCore
internal import Platform
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmRuntime

/// The creation of a swarm from the files that `SwarmRestore` has prepared.
///
/// ```
/// claim files ─► create ─► fill scope ─► install files ─► open ─► peerings ─► messages
/// ```
///
/// The swarm opens only when its scope is complete, so that no suspended agent gets in meanwhile. A
/// rerun replaces a swarm whose files were never installed, and otherwise continues after them.
final class RestoreJob {
  /// The result of a restore.
  struct Outcome {
    var operationCount = 0
    /// Whether an earlier run had installed the files.
    var wasResumed = false
    /// Descriptions of the peerings and messages that could not be restored.
    var missing: [String] = []
  }

  /// The maximum number of in-flight operations.
  private static let batchSize = 64
  private static let interruption = StartError("the restore was interrupted; run the command again")

  private unowned let fleet: SwarmFleet
  private let isCopy: Bool
  /// Whether another validator has created the signed swarm, so that this one only installs it.
  private let joins: Bool
  private let completion: (Result<Outcome, any Error>) -> Void
  private var outcome = Outcome()
  private var busyDirectory: String?
  private var claimedDirectory: String {
    "\(fleet.node.configuration.dataDirectory)/restoring/claimed"
  }

  init(
    in fleet: SwarmFleet, isCopy: Bool, joins: Bool,
    completion: @escaping (Result<Outcome, any Error>) -> Void
  ) {
    self.joins = joins
    self.fleet = fleet
    self.isCopy = isCopy
    self.completion = completion
  }

  func start(from directory: String) {
    guard !fleet.isRestoring else {
      return completion(.failure(StartError("this node is still restoring a swarm: retry")))
    }
    fleet.isRestoring = true
    // If the operator's process dies, its next run deletes `directory`.
    offload { [claimed = claimedDirectory] in
      _ = try SwarmRestore(preparedIn: directory)
      if Files.exists(claimed) { try Files.removeTree(claimed) }
      try Files.move(directory, to: claimed)
      return try SwarmRestore(preparedIn: claimed)
    } then: { [self] restore in
      // The original may have been terminated through another node a moment ago.
      fleet.node.request {
        .read($0, .settings, .linearizable, deadline: fleet.node.moment.instant + .seconds(10))
      } completion: { [self] reply in
        guard case .answer = reply else {
          return finish(StartError("no Raft leader is reachable; recover from quorum loss first"))
        }
        guard fleet.node.acceptsCommands else {
          return finish(StartError("\(HealthCondition.upgrading.meaning); retry"))
        }
        resume(restore)
      }
    }
  }

  private func resume(_ restore: SwarmRestore) {
    let node = fleet.node.configuration
    let genesis = restore.plan.genesis
    if genesis.isSigned { return resumeSigned(restore) }
    guard let earlier = fleet.controlState.swarm(named: genesis.name),
      earlier.genesis.base?.chain == genesis.base?.chain,
      earlier.genesis.validators == [node.node]
    else { return create(restore) }
    offload {
      SwarmSetup(node.hosting(earlier.genesis)).wasNeverInstalled
    } then: { [self] isEmpty in
      if isEmpty {
        propose([
          .swarm(earlier.number, .terminate(isForced: true, at: fleet.node.wallMilliseconds))
        ]) { [self] _ in create(restore) }
      } else if earlier.genesis.base == genesis.base {
        outcome.wasResumed = true
        link(restore.original, to: earlier)
      } else {
        create(restore)
      }
    }
  }

  /// Every validator derives the genesis itself, so equal documents mean equal states.
  private func resumeSigned(_ restore: SwarmRestore) {
    guard let swarm = fleet.controlState.swarm(restore.plan.genesis) else {
      guard joins else { return create(restore) }
      return finish(
        StartError(
          "the cluster has no swarm with this genesis; restore on the first of --validators first, "
            + "and use the same backups and options everywhere"))
    }
    guard fleet.isIdle(swarm.genesis.directoryName) else {
      outcome.wasResumed = true
      return link(restore.original, to: swarm)
    }
    if joins { install(restore, as: swarm.number) } else { fillScope(restore, of: swarm.number) }
  }

  private func create(_ restore: SwarmRestore) {
    let operations =
      [.createSwarm(restore.plan)]
      + restore.original.scopeOperations(for: 0, isCopy: isCopy)
    // Every host must be able to execute the restored state.
    let backupVersion = UInt16(clamping: restore.original.state.settings.protocolVersion)
    let versions = operations.map(\.requiredVersion) + [backupVersion]
    guard versions.allSatisfy({ $0 <= fleet.node.commandVersion }) else {
      return finish(StartError("this restore is available only after all nodes are upgraded"))
    }
    if !isCopy, let duplicate = fleet.controlState.swarms.first(where: restore.sharesTokens) {
      return finish(
        StartError(
          "the swarm \(duplicate.name) has the same tokens, which would be valid in both; "
            + "terminate it, or pass --allow-copy with another name"))
    }
    busyDirectory = restore.plan.genesis.directoryName
    fleet.busyDirectories.insert(restore.plan.genesis.directoryName)
    fleet.propose(.createSwarm(restore.plan)) { [self] result in
      if case .refused(.swarm(let refusal))? = result?.outcome {
        let problem = APIProblem(refusal)
        return finish(StartError("\(problem.kind.title.lowercased()): \(problem.detail)"))
      }
      guard let result, !result.isRefused else { return finish(Self.interruption) }
      fillScope(restore, of: result.revision)
    }
  }

  private func fillScope(_ restore: SwarmRestore, of number: SwarmNumber) {
    propose(
      restore.original.scopeOperations(for: number, isCopy: isCopy)[...]
    ) { [self] refused in
      if refused == 0 { install(restore, as: number) } else { finish(Self.interruption) }
    }
  }

  private func install(_ restore: SwarmRestore, as number: SwarmNumber) {
    offload { [configuration = fleet.node.configuration.hosting(restore.plan.genesis)] in
      try Files.makeDirectory(configuration.swarmsDirectory)
      try SwarmFiles.mark(restore.data, configuration.genesis, since: number)
      try Files.move(restore.data, to: configuration.swarmDirectory)
    } then: { [self] in
      releaseDirectory()
      fleet.node.main.wait(for: .request, until: fleet.node.moment.instant + .seconds(300)) {
        [fleet] in
        fleet.swarm(number).flatMap { Self.isRestored($0) ? $0.record : nil }
      } completion: { [self] in
        guard let swarm = $0 else {
          return finish(StartError("the swarm is not open yet; see swarm health"))
        }
        link(restore.original, to: swarm)
      }
    }
  }

  /// Whether a restored swarm is as ready as this host alone can make it. One of several validators
  /// cannot raise the protocol version before the others have restored too.
  private static func isRestored(_ tenant: Tenant) -> Bool {
    let isSoleValidator = tenant.record.genesis.validators.count == 1
    return tenant.servingAPI != nil && (tenant.swarm.hasReachedFloor || !isSoleValidator)
  }

  /// Restores peerings and messages. A copy gets neither: its peers agreed to the original.
  private func link(_ original: ArchivedSwarm, to swarm: SwarmRecord) {
    guard !isCopy, !joins else { return finish(nil) }
    outcome.missing = original.missingPeers(in: fleet.controlState).map {
      "the peering and messages with \($0), which is gone; restore it, and run this command again"
    }
    propose(original.peeringOperations(for: swarm, in: fleet.controlState)[...]) {
      [self] peerings in
      propose(original.messageOperations(for: swarm, in: fleet.controlState)[...]) {
        [self] messages in
        if peerings + messages > 0 {
          outcome.missing.append(
            "\(peerings) peerings and \(messages) messages, which the queue or a peer refuses")
        }
        finish(nil)
      }
    }
  }

  // MARK: Steps

  /// Proposes operations, and continues with the number that were refused.
  private func propose(
    _ operations: ArraySlice<ControlOperation>, refused: Int = 0, then next: @escaping (Int) -> Void
  ) {
    let batch = operations.prefix(Self.batchSize)
    guard !batch.isEmpty else { return next(refused) }
    var results: [ControlResult?] = []
    for operation in batch {
      fleet.propose(operation) { [self] in
        results.append($0)
        guard results.count == batch.count else { return }
        guard !results.contains(nil) else { return finish(Self.interruption) }
        outcome.operationCount += batch.count
        let refusedCount = results.compactMap(\.self).count(where: \.isRefused)
        propose(operations.dropFirst(batch.count), refused: refused + refusedCount, then: next)
      }
    }
  }

  private func offload<Value: Sendable>(
    _ work: @escaping @Sendable () throws -> Value, then next: @escaping (Value) -> Void
  ) {
    fleet.offload(work) { [self] result in
      do { next(try result.get()) } catch { finish(error) }
    }
  }

  private func releaseDirectory() {
    if let name = busyDirectory.take() { fleet.busyDirectories.remove(name) }
    fleet.reconcile(always: true)
  }

  private func finish(_ error: (any Error)?) {
    releaseDirectory()
    // The next restore removes what remains.
    fleet.offload { [claimedDirectory] in
      try Files.removeTree(claimedDirectory)
    } completion: { [self] _ in
      fleet.isRestoring = false
      completion(error.map { .failure($0) } ?? .success(outcome))
    }
  }
}
