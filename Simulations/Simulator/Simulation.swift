package import Histories
internal import Operations
package import Primitives
package import ScenarioLanguage

/// A deterministic simulation of one scenario: a whole cluster in one process, in virtual time,
/// from one seed.
///
/// Nodes run the production `NodeMachine`; network, disks, clocks and clients are simulated. All
/// randomness comes from per-purpose generators derived from the seed, so a scenario and seed
/// reproduce a run bit for bit.
///
/// A run has two phases. In the fault phase, which lasts the scenario's duration, clients write,
/// faults occur and only safety is required. Then all faults are healed, all nodes are started,
/// clients stop, and the nodes must converge within the scenario's bound.
package enum Simulation {
  /// The settings of a run other than scenario and seed.
  package struct Options: Sendable {
    /// The bug to inject.
    package var mutant: Mutant?
    /// Whether the verdict includes a text trace of every event.
    package var isTraced = false
    /// Whether the verdict includes the control plane's client history.
    package var keepsHistory = false
    /// Whether the verdict includes a timeline.
    package var drawsTimeline = false
    /// The scenario's file, for the command shown in the timeline.
    package var path: String?
    /// Whether the verdict includes write propagation latency and traffic.
    package var measuresPropagation = false

    package init() {}

    /// The options for a swarm other than `main`, which has no control plane clients.
    var withoutRecords: Options {
      var options = self
      options.keepsHistory = false
      options.drawsTimeline = false
      options.measuresPropagation = false
      return options
    }
  }

  /// Runs a scenario from a seed.
  package static func run(_ scenario: Scenario, seed: UInt64, options: Options = Options())
    -> Verdict
  {
    let world = World(scenario, seed: seed, options: options)
    world.run()
    return world.verdict
  }
}

/// The result of a run.
package struct Verdict: Sendable {
  /// Counts of lane writes by result.
  package struct Writes: Sendable, Hashable {
    package var submitted = 0
    /// Writes acknowledged at the level `local`.
    package var local = 0
    /// Writes acknowledged at the level `quorum`.
    package var quorum = 0
    /// Writes acknowledged at the level `final`.
    package var final = 0
    /// Writes that timed out.
    package var undecided = 0
    /// Writes rejected because of overload.
    package var overloaded = 0
    /// Writes whose node crashed before responding.
    package var interrupted = 0
  }

  /// Counts of control plane operations by result.
  package struct Commands: Sendable, Hashable {
    /// Commands with a definite result.
    package var confirmed = 0
    /// Successful reads.
    package var read = 0
    /// Operations whose outcome their client does not know.
    package var unknown = 0
    /// Operations rejected without effect.
    package var refused = 0
    /// The longest time in the fault phase without a confirmed command.
    package var longestGap = TimeSpan.zero
  }

  /// Statistics on the delivery of bundles to other nodes.
  package struct Dissemination: Sendable, Hashable {
    /// Bundles that nodes applied from other nodes' lanes.
    package var deliveries: UInt64 = 0
    /// Received bundles that the node already had.
    package var duplicates: UInt64 = 0
    /// Copies that relays forwarded.
    package var relayed: UInt64 = 0
    /// The maximum push hops of a bundle's first copy; counted only with relays.
    package var hopsMax = 0
  }

  /// The scenario's name.
  package let scenario: String
  package internal(set) var seed: UInt64
  /// The first violation, if any.
  package let violation: Violation?
  /// The hash over every event and effect.
  package let audit: String
  /// The elapsed virtual time.
  package let simulated: TimeSpan
  /// The number of events processed.
  package let events: UInt64
  /// The final number of bundles in all lanes.
  package let bundles: UInt64
  package let writes: Writes
  /// The time from the last fault to convergence; `nil` if the nodes never converged.
  package let convergedAfter: TimeSpan?
  package let dissemination: Dissemination
  package let commands: Commands
  /// The coverage probe counts.
  package let probes: ProbeCounts
  /// Every event as text, if requested.
  package let trace: [String]
  /// The control plane's client history as JSON lines, if requested.
  package let history: [UInt8]
  /// The latencies of `final` writes, ascending.
  package let finalDelays: [TimeSpan]
  package internal(set) var workload = WorkloadReport()
  /// The timeline as an HTML page, if requested.
  package internal(set) var timeline: String?
  /// Write propagation statistics, if requested.
  package internal(set) var propagation: PropagationStatistics?
  /// The number of `OperationsPlan` episodes started.
  package internal(set) var episodeCount = 0
  /// The verdicts of the other hosted swarms.
  package internal(set) var others: [Verdict] = []
}
