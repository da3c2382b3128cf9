internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioKit

/// The network faults of a deployed cluster. Each node holds its part as a lease, which a thread
/// renews, so the cluster heals by itself if the drill dies.
final class RemoteFaults: Sendable {
  private struct Lease: Sendable {
    var desiredLinks: [LinkFaults.Link] = []
    var activeLinks: [LinkFaults.Link] = []
    var failure: String?
  }

  private static let leaseSeconds = 10
  private static let renewalMilliseconds = 2_000

  private let target: DrillTarget
  private let holder: String
  private let seed: UInt64
  private let leases: Monitor<[Lease]>
  private let threads = ThreadGroup()

  /// Acquires an empty lease on every node, or on none if any fails.
  init(_ target: DrillTarget, holder: String, seed: UInt64) throws {
    self.target = target
    self.holder = holder
    self.seed = seed
    leases = Monitor(Array(repeating: Lease(), count: target.ids.count))
    for node in target.ids.indices {
      do {
        try send(
          [], seconds: Self.leaseSeconds, to: node, by: target.operatorClient(node, target.polling))
      } catch {
        release()
        throw WorkFailure("cannot inject faults into node \(node + 1): \(error)")
      }
      threads.start { self.keepAlive(node) }
    }
  }

  /// Requests a node's link faults, and returns whether they are already active.
  func set(_ links: [LinkFaults.Link], at node: Int) -> Bool {
    leases.update {
      $0[node].desiredLinks = links
      return $0[node].activeLinks == links
    }
  }

  /// Throws if a node was unreachable for so long that its faults may have expired.
  func check() throws {
    if let failure = leases.value.compactMap(\.failure).first { throw WorkFailure(failure) }
  }

  /// Clears all faults. Idempotent.
  func release() { threads.stop() }

  private func keepAlive(_ node: Int) {
    let client = target.operatorClient(node, target.polling)
    var renewedAt = SystemClock.milliseconds
    while !threads.isCancelled {
      let lease = leases.value[node]
      let now = SystemClock.milliseconds
      if now - renewedAt >= Self.leaseSeconds * 1_000 {
        leases.update {
          $0[node].failure = "the faults of node \(node + 1) expired during the drill"
        }
        break
      }
      if lease.desiredLinks != lease.activeLinks || now - renewedAt >= Self.renewalMilliseconds {
        do {
          try send(lease.desiredLinks, seconds: Self.leaseSeconds, to: node, by: client)
          leases.update { $0[node].activeLinks = lease.desiredLinks }
          renewedAt = now
        } catch  where now - renewedAt < 2 * Self.renewalMilliseconds {
          SystemClock.pause(milliseconds: 100)
        } catch {
          leases.update {
            $0[node].failure = "cannot inject faults into node \(node + 1): \(error)"
          }
          break
        }
      }
      SystemClock.pause(milliseconds: 5)
    }
    // If this fails, the lease expires.
    try? send([], seconds: 0, to: node, by: client)
  }

  private func send(_ links: [LinkFaults.Link], seconds: Int, to node: Int, by client: APIClient)
    throws
  {
    let faults: [JSONValue] = links.map {
      [
        "peer": .string(target.ids[$0.peer]), "blockIn": .bool($0.blocksIn),
        "blockOut": .bool($0.blocksOut),
        "delayMicroseconds": .number($0.delay.nanoseconds / 1_000),
        "jitterMicroseconds": .number($0.jitter.nanoseconds / 1_000),
        "lossMillionths": .number($0.lossMillionths),
      ]
    }
    let body: JSONValue = [
      "holder": .string(holder), "seconds": .number(seconds),
      "seed": .number((seed + UInt64(node)) % (1 << 53)), "faults": .array(faults),
    ]
    _ = try client.send("PUT", "/v1/control/faults", body)
  }
}
