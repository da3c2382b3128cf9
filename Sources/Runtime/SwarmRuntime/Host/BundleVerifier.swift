internal import CoreKit
internal import Crypto
internal import GossipCore
internal import Platform
internal import Records
internal import Synchronization
internal import Wire

/// Decodes and verifies bundles on a thread of its own, in the order they came.
///
/// A signature takes some fifty microseconds to check: too long for a busy loop (`InlineBudget`).
/// Everything hostile on the bundle paths ends here: what leaves this verifier is `Verified`.
final class BundleVerifier: Sendable {
  /// What came from a peer.
  enum Job: Sendable {
    /// Frames that should each be a bundle.
    case frames([[UInt8]], from: PeerIndex, BundleArrival)
    /// A pull ended; reported after the bundles that it brought.
    case pullEnded(PullID, PullOutcome)
  }

  /// What is handed to the loop.
  enum Finding: Sendable {
    /// Bundles whose signature and content are sound.
    case bundles([Verified<SignedBundle>], from: PeerIndex, BundleArrival)
    /// Frames that are no bundles, or whose signature or content is not sound.
    case refused(count: Int, from: PeerIndex, reason: String)
    /// A pull ended.
    case pullEnded(PullID, PullOutcome)
  }

  private let worker = Worker<Job>()
  private let byteCount = Atomic(0)

  /// Bytes of frames that are not judged yet.
  var pendingBytes: Int { byteCount.load(ordering: .relaxed) }

  /// Hands over a job. The host bounds them by withholding its peers' credit.
  func submit(_ job: Job) {
    byteCount.add(BundleVerifier.byteCount(of: job), ordering: .relaxed)
    _ = worker.submit(job)
  }

  /// Whether everything that was submitted has been reported.
  var isIdle: Bool { worker.isIdle }

  func stop() { worker.cancel() }

  func start(reportingTo inbox: SwarmInbox) {
    worker.start { [self] worker in
      while let job = worker.next() {
        let judged = BundleVerifier.judge(job)
        // Before the findings are posted: what wakes the loop must let it see the room.
        byteCount.subtract(BundleVerifier.byteCount(of: job), ordering: .relaxed)
        for finding in judged { inbox.post(.bundles(finding)) }
      }
    }
  }

  /// What a frame takes in memory besides its bytes: tiny ones would otherwise pile up uncounted.
  private static let frameOverheadBytes = 128

  private static func byteCount(of job: Job) -> Int {
    switch job {
    case .frames(let frames, _, _):
      frames.reduce(0) { $0 + $1.count + frameOverheadBytes }
    case .pullEnded: 0
    }
  }

  /// Decodes and checks one job.
  static func judge(_ job: Job) -> [Finding] {
    switch job {
    case .pullEnded(let pull, let outcome):
      return [.pullEnded(pull, outcome)]
    case .frames(let frames, let peer, let arrival):
      var bundles: [Verified<SignedBundle>] = []
      var findings: [Finding] = []
      bundles.reserveCapacity(frames.count)
      for frame in frames {
        do throws(WireError) {
          let bundle = try SignedBundle(decoding: frame)
          if let verified = Verified(checking: bundle) {
            bundles.append(verified)
          } else {
            findings.append(
              .refused(count: 1, from: peer, reason: "invalid signature or content"))
          }
        } catch {
          findings.append(.refused(count: 1, from: peer, reason: "not a bundle: \(error)"))
        }
      }
      if !bundles.isEmpty { findings.insert(.bundles(bundles, from: peer, arrival), at: 0) }
      return findings
    }
  }
}
