package import Primitives

/// The configuration of a run: validators, adversaries, network and crashes. The seed determines
/// the rest.
package struct FinalitySetup: Sendable {
  /// A fault or restart applied to a node.
  package enum Action: Sendable {
    /// The node loses power.
    case crash(Int)
    /// The node restarts.
    case restart(Int)
    /// The node loses power and its journal.
    case wipe(Int)
    /// The node loses power and its executed chain, not its journal.
    case loseLedger(Int)
    /// The node's execution diverges from now on.
    case corrupt(Int)
    /// A Byzantine node sends votes for far-future views.
    case flood(from: Int, count: Int)
  }

  /// A crash at a step of a node's journal.
  package struct PlannedCrash: Sendable {
    let host: Int
    let point: CrashPoint
    let step: Int
    let downFor: TimeSpan
    /// The number of records of the unsynced step that survive.
    var survivors = 0
    /// Whether all other nodes lose power at the same time.
    var crashesAllNodes = false

    /// Plans a crash at the `step`-th step that the node writes.
    package init(host: Int, point: CrashPoint, step: Int, downFor: TimeSpan) {
      self.host = host
      self.point = point
      self.step = step
      self.downFor = downFor
    }
  }

  package var validators: Int
  /// The Byzantine validators.
  package var adversaries: [(index: Int, kind: Adversary)] = []
  /// The node that turncoats deceive.
  package var victim: Int?
  /// Validators of which two copies run.
  package var twins: [Int] = []
  package var network = FinalityNetwork()
  package var actions: [(at: Instant, action: Action)] = []
  /// Pending disk replacements, each started once the previous node has recovered. All must finish
  /// before the network stabilizes, and the last one stabilizes it early.
  var replacements: [DiskReplacement] = []
  /// Crashes at steps of the journal.
  package var crashes: [PlannedCrash] = []
  /// The number of random crashes before the network stabilizes.
  package var randomCrashes = 0
  /// Blocks that every honest node must finalize once the network is stable.
  package var targetBlocks: UInt64 = 8
  /// The time allowed to reach `targetBlocks` after the network stabilizes.
  package var timeout = TimeSpan.seconds(60)
  /// The latency of a journal step.
  package var diskDelay = TimeSpan.microseconds(300)
  /// The maximum random extra latency per step.
  package var diskJitter = TimeSpan.zero
  /// The time to execute a batch.
  package var executionDelay = TimeSpan.milliseconds(1)
  /// The maximum random extra time per batch.
  package var executionJitter = TimeSpan.zero
  /// The maximum time for a new bundle to reach a node.
  package var bundleDelayMax = TimeSpan.milliseconds(20)
  /// The interval between new bundles.
  package var bundleInterval = TimeSpan.milliseconds(15)
  /// The time at which bundle creation stops; `nil` for never.
  package var bundlesUntil: Instant?
  /// Nodes that receive no bundles until the network is stable.
  package var lateLearners: [Int] = []
  /// Each node's wall clock skew, in milliseconds.
  package var clockErrors: [Int64] = []
  /// Blocks per epoch.
  package var epochLength: UInt64 = 1_000
  /// Records after which a node's journal is rewritten.
  package var checkpointRecords = 1_024
  /// Each epoch's validator indices. The last entry applies to all later epochs; empty means all
  /// nodes.
  package var epochs: [[Int]] = []
  /// Whether equivocation must be reported.
  package var expectsEvidence = false
  /// The time after which only status messages may be sent. If set, the run ends five seconds
  /// later.
  package var quietFrom: Instant?
  /// Whether more than f validators are Byzantine, so that every honest node must halt and report
  /// it.
  package var expectsHalt = false
  /// Nodes whose execution diverges, which are checked separately.
  package var divergentHosts: [Int] = []
  /// Whether a node may forge signatures, in which case the observer verifies each one itself.
  package var hasForgers = true
  /// A bug injected into every honest node.
  package var mutant: FinalityMutant?

  /// Creates a fault-free setup.
  package init(validators: Int) {
    self.validators = validators
  }
}

/// The outcome of a run.
package struct FinalityRun: Sendable {
  package var violations: [FinalityViolation] = []
  /// The height that each node reached.
  package var heights: [UInt64] = []
  /// The longest wait for a final block on a stable network.
  package var slowestNanoseconds: UInt64 = 0
  /// A digest of everything that happened.
  package var traceHash: UInt64 = 0
  /// The number of events processed.
  package var events = 0
  /// The elapsed virtual time.
  package var nanoseconds: UInt64 = 0

  /// All violations except those of liveness.
  package var safetyViolations: [FinalityViolation] { violations.filter { $0.rule != .growth } }
  /// Whether the chain stalled.
  package var isStuck: Bool { violations.contains { $0.rule == .growth } }
}
