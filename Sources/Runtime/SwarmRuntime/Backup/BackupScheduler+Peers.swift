internal import SwarmBackend
internal import Archives
internal import Configuration
internal import ControlCore
internal import CoreKit
internal import Memories
internal import NodeCore
internal import Platform
internal import Primitives
internal import QUICTransport
internal import RaftCore
internal import Reactor
internal import Records
internal import SwarmState
internal import Wire

/// The exchange of memory contents and keys between a node that makes a backup and the other
/// members.
extension BackupScheduler {
  /// The time to wait for the leader, or for a revision of the control state.
  private static let settingTimeout = TimeSpan.seconds(3)
  private static let responseTimeout = TimeSpan.seconds(10)
  /// The number of attempts after which a member counts as unreachable.
  private static let attemptsMax = 2
  private static let retryNanoseconds: UInt64 = 1_000_000_000

  /// Brings this node's control state up to date, so that a backup made right after a change of
  /// `backupRecipients` is encrypted to the new ones. Without a leader it uses the state as it is.
  func lookUpCluster(_ completion: @escaping (Result<BackupCluster, BackupUnavailable>) -> Void) {
    readSettings(.linearizable) { [self] settings in
      // A node that has joined, or has lost its Raft log, knows no setting until it has a leader.
      let awaitsLog = node.withMachine {
        $0.control.member.incarnation != 0 && $0.control.appliedTerm == 0
      }
      guard !awaitsLog else { return completion(.failure(.recipientsUnknown)) }
      var cluster = node.withMachine {
        BackupCluster(
          $0.control.state, term: $0.control.appliedTerm,
          standing: settings == nil ? .committed : .confirmed)
      }
      cluster.isCurrent = settings != nil
      cluster.swarm = node.swarmRecord
      let handle = swarm.loop.handle
      let host = LoopBound(self)
      let isStopping = isStopping
      cluster.fetch = { member, request in
        BackupScheduler.wait(unless: isStopping) { deliver in
          let body = request.encoded
          _ = handle.post { _ in host.value?.send(body, to: member, deliver) }
        }
      }
      completion(.success(cluster))
    }
  }

  /// Responds to a member that makes a backup. Keys are encrypted to this node's own copy of the
  /// setting: nothing in the request can add a recipient.
  func serve(_ request: BackupRequest, _ id: RequestID) {
    swarm.links.beginResponse(id)
    let level: ControlReadLevel = request.keys.isEmpty ? .local : .after(revision: request.revision)
    readSettings(level) { [self] settings in
      guard let settings, let memories = swarm.memories else {
        swarm.links.cancelResponse(id)
        return
      }
      let recipients = settings.backupRecipients.map(ArchiveRecipient.init(key:))
      memories.withEngine { engine in
        try BackupResponse(for: request, from: engine.store, to: recipients).encoded
      } completion: { [weak swarm] result in
        switch result {
        case .success(let frame): _ = swarm?.links.finishResponse(id, [frame])
        case .failure: swarm?.links.cancelResponse(id)
        }
      }
    }
  }

  private func readSettings(
    _ level: ControlReadLevel, completion: @escaping (ControlSettings?) -> Void
  ) {
    let deadline = swarm.moment.instant + BackupScheduler.settingTimeout
    node.request {
      .read($0, .settings, level, deadline: deadline)
    } completion: { reply in
      guard case .answer(let answer, _) = reply, case .settings(let settings) = answer.content
      else { return completion(nil) }
      completion(settings)
    }
  }

  private func send(_ body: [UInt8], to member: NodeID, _ deliver: @escaping ([UInt8]?) -> Void) {
    guard let memories = swarm.memories else { return deliver(nil) }
    let deadline = swarm.moment.instant + BackupScheduler.responseTimeout
    memories.sendRequest(.backup, body, of: member, until: deadline) { result in
      // All failures count as no response.
      deliver(try? result.get())
    }
  }

  /// Blocks the thread that makes the archive until the loop delivers a response.
  private static func wait(
    unless isStopping: StopFlag, _ send: (@escaping @Sendable ([UInt8]?) -> Void) -> Void
  ) -> BackupResponse? {
    for attempt in 1...attemptsMax where !isStopping.isSet {
      let response = Monitor<[UInt8]??>(.none)
      send { bytes in response.update { $0 = .some(bytes) } }
      var delivered: [UInt8]??
      while delivered == nil, !isStopping.isSet {
        delivered = response.wait(nanoseconds: retryNanoseconds / 10) { $0 }
      }
      // A response that cannot be decoded counts as none.
      if let bytes = delivered ?? nil, let decodedResponse = try? BackupResponse(decoding: bytes) {
        return decodedResponse
      }
      if attempt < attemptsMax { isStopping.wait(nanoseconds: retryNanoseconds) }
    }
    return nil
  }
}
