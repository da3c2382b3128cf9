internal import Platform
internal import BFTCore
internal import CoreKit
internal import Crypto
internal import Records
internal import Synchronization
internal import Wire

/// Decodes what peers say of blocks and checks its signatures, on a thread of its own: the input of
/// agreement. What leaves it is `Verified`.
final class FinalityVerifierWorker: Sendable {
  /// The first byte of a frame that carries a message of agreement; the control plane's messages
  /// begin with other numbers.
  static let frameTag: UInt8 = 7
  /// Bytes of frames that may wait. More is dropped like a packet: all that matters is said again.
  static let pendingBytesMax = 32 << 20
  /// Bytes of frames of one peer that may wait: nobody can keep the others' votes out.
  static let pendingBytesPerPeerMax = 4 << 20

  /// What was found of a frame.
  enum Finding: Sendable {
    /// A message that holds what it claims.
    case message(Verified<FinalityMessage>, from: PeerIndex)
    /// A message of an epoch whose validators are not known here: not a lie, but no use.
    case unknownEpoch(from: PeerIndex)
    /// A message that an honest peer does not send.
    case refused(from: PeerIndex, reason: String)
  }

  private enum Job {
    case frame([UInt8], from: PeerIndex)
    case learn(ValidatorSet, epoch: UInt64)
    case lack(ValidatorSet, epoch: UInt64)
  }

  /// Never contended: the loop takes it only while the thread is idle.
  private let verifier: Mutex<FinalityVerifier>
  private let worker = Worker<Job>(weightMax: pendingBytesMax) {
    if case .frame(let bytes, _) = $0 { weight(bytes) } else { 0 }
  }
  /// Bytes that each peer has submitted since the thread last emptied the queue.
  private let byteCounts = Mutex<[PeerIndex: Int]>([:])

  /// Own votes that the verifier learns before the next frame.
  private let ownVotes = Mutex<[Vote]>([])

  init(chain: ChainID) {
    verifier = Mutex(FinalityVerifier(chain: chain))
  }

  private static func weight(_ bytes: [UInt8]) -> Int { bytes.count + 128 }

  /// Adds an epoch's validators, before anything that is submitted later.
  func learn(_ set: ValidatorSet, epoch: UInt64) {
    _ = worker.submit(.learn(set, epoch: epoch), isEssential: true)
  }

  /// Lets pass what this node lacks of an earlier epoch, from now on.
  func lack(_ set: ValidatorSet, epoch: UInt64) {
    _ = worker.submit(.lack(set, epoch: epoch), isEssential: true)
  }

  /// Takes note of a message that this node sends.
  func noteSent(_ message: FinalityMessage) {
    let vote: Vote
    if case .vote(let own) = message {
      vote = own
    } else if case .proposal(let proposal) = message {
      vote = proposal.leaderVote
    } else {
      return
    }
    ownVotes.withLock { if $0.count < 16, $0.last != vote { $0.append(vote) } }
  }

  /// Hands over a frame without its tag; false when too much waits.
  func submit(_ bytes: [UInt8], from peer: PeerIndex) -> Bool {
    let isWithinShare = byteCounts.withLock { counts in
      let own = counts[peer, default: 0] + Self.weight(bytes)
      guard own <= Self.pendingBytesPerPeerMax else { return false }
      counts[peer] = own
      return true
    }
    // Outside the lock: the thread that this wakes takes it first, and would spin. A refused frame
    // stays counted only until the full queue is emptied.
    return isWithinShare && worker.submit(.frame(bytes, from: peer)) == .accepted
  }

  /// Whether everything that was submitted has been reported.
  var isIdle: Bool { worker.isIdle }

  func stop() { worker.cancel() }

  func start(reportingTo inbox: SwarmInbox) {
    worker.start { [self] worker in
      while let jobs = worker.nextBatch() {
        byteCounts.withLock { $0.removeAll(keepingCapacity: true) }
        for job in jobs {
          switch job {
          case .learn(let set, let epoch): verifier.withLock { $0.learn(set, epoch: epoch) }
          case .lack(let set, let epoch): verifier.withLock { $0.pin(set, epoch: epoch) }
          case .frame(let bytes, let peer):
            for finding in judge(bytes, from: peer) { inbox.post(.finality(finding)) }
          }
        }
      }
    }
  }

  /// Decodes and checks one frame on the calling thread.
  func judge(_ bytes: [UInt8], from peer: PeerIndex) -> [Finding] {
    verifier.withLock { verifier in
      for vote in ownVotes.withLock({ exchange(&$0, with: []) }) { verifier.trust(vote) }
      return Self.judge(bytes, from: peer, &verifier)
    }
  }

  private static func judge(
    _ bytes: [UInt8], from peer: PeerIndex, _ verifier: inout FinalityVerifier
  ) -> [Finding] {
    do throws(WireError) {
      guard bytes.count <= FinalityMessage.bytesMax else { throw .overLimit }
      return verifier.screen(try FinalityMessage(decoding: bytes), from: peer).map {
        message, peer in
        if let verified = verifier.check(message) { return .message(verified, from: peer) }
        if let epoch = message.statedEpoch, !verifier.knows(epoch: epoch) {
          return .unknownEpoch(from: peer)
        }
        return .refused(from: peer, reason: "it is not signed by the validators")
      }
    } catch {
      return [.refused(from: peer, reason: "\(error)")]
    }
  }
}
