internal import ControlService
internal import Configuration
internal import CoreKit
internal import Platform
internal import ServiceKit
internal import ControlCore
internal import NodeCore
internal import Primitives
internal import Records
internal import SwarmRuntime

/// Operations on swarms' files that are restricted to the local operator.
extension SwarmFleet {
  /// The maximum number of in-flight operations of a restore.
  private static let batchSize = 64

  /// Deletes a swarm's files from the trash, and completes with the number of directories.
  func purge(_ name: String, completion: @escaping (Result<Int, any Error>) -> Void) {
    let isHosted = swarm(named: name) != nil
    node.main.wait(for: .request, until: node.moment.instant + .seconds(10)) { [self] in
      busyDirectories.contains { $0.dropLast(13) == name } ? nil : ()
    } completion: { [self] _ in
      offload(
        { [files] in
          let count = try files.emptyTrash { swarm, _ in swarm == name }
          guard count > 0 || !isHosted else {
            throw StartError("this node hosts \(name); terminate the swarm first")
          }
          return count
        }, completion: completion)
    }
  }

  /// Creates the swarm that was prepared in a directory. It opens only when its scope is complete,
  /// so that no suspended agent gets in meanwhile. Completes with the number of operations.
  func restore(
    from directory: String, allowsCopy: Bool, completion: @escaping (Result<Int, any Error>) -> Void
  ) {
    offload {
      try SwarmRestore(preparedIn: directory)
    } completion: { [self] result in
      do {
        let restore = try result.get()
        guard node.commandVersion >= SwarmGenesis.minimumVersion else {
          throw StartError("swarms are available only after all nodes are upgraded")
        }
        if !allowsCopy, let duplicate = controlState.swarms.first(where: restore.sharesTokens) {
          throw StartError(
            "the swarm \(duplicate.name) has the same tokens, which would be valid in both; "
              + "terminate it, or pass --allow-copy with another name")
        }
        let name = restore.plan.genesis.directoryName
        busyDirectories.insert(name)
        create(restore) { [self] result in
          busyDirectories.remove(name)
          reconcile(always: true)
          guard case .success = result else { return completion(result) }
          node.main.wait(for: .request, until: node.moment.instant + .seconds(300)) { [self] in
            swarm(named: restore.plan.genesis.name)?.servingAPI
          } completion: {
            completion(
              $0 == nil
                ? .failure(StartError("the swarm is not open yet; see swarm health")) : result)
          }
        }
      } catch {
        completion(.failure(error))
      }
    }
  }

  private func create(
    _ restore: SwarmRestore, completion: @escaping (Result<Int, any Error>) -> Void
  ) {
    let interruption = StartError(
      "the restore was interrupted; run 'swarmoracle swarm terminate \(restore.plan.genesis.name) "
        + "--force' if the swarm exists, and restore again")
    propose(.createSwarm(restore.plan)) { [self] result in
      if case .refused(.swarm(let refusal))? = result?.outcome {
        let problem = APIProblem(refusal)
        return completion(
          .failure(StartError("\(problem.kind.title.lowercased()): \(problem.detail)")))
      }
      guard let result, !result.isRefused else { return completion(.failure(interruption)) }
      propose(restore.operations[...], in: result.revision) { [self] isComplete in
        guard isComplete else { return completion(.failure(interruption)) }
        offload(
          { [configuration = node.configuration.hosting(restore.plan.genesis)] in
            try Files.makeDirectory(configuration.swarmsDirectory)
            try SwarmFiles.mark(restore.data, configuration.genesis, since: result.revision)
            try Files.move(restore.data, to: configuration.swarmDirectory)
            return restore.operations.count
          }, completion: completion)
      }
    }
  }

  private func propose(
    _ operations: ArraySlice<ControlOperation>, in number: SwarmNumber,
    completion: @escaping (Bool) -> Void
  ) {
    let batch = operations.prefix(SwarmFleet.batchSize)
    guard !batch.isEmpty else { return completion(true) }
    var (pendingCount, isComplete) = (batch.count, true)
    for operation in batch {
      propose(.inSwarm(number, operation)) { [self] result in
        (pendingCount, isComplete) = (pendingCount - 1, isComplete && result?.isRefused == false)
        guard pendingCount == 0 else { return }
        if isComplete {
          propose(operations.dropFirst(batch.count), in: number, completion: completion)
        } else {
          completion(false)
        }
      }
    }
  }
}
