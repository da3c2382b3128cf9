internal import Primitives

/// The probes of one consistency level, from which every figure about its availability derives.
///
/// A probe's *wait* is the time until it, or a probe that began later, is acknowledged. A write
/// that began earlier proves nothing, and neither does a time without probes. A probe is *served*
/// if it is acknowledged within 100 ms plus three times the usual latency of its node.
package struct LevelProbes: Sendable {
  /// One probe of a node, or the probes of all nodes that began at one instant.
  package struct Sample: Equatable, Sendable {
    /// The result, as far as the probe's own phase decided it.
    package enum Status: Sendable {
      case served
      case unserved
      /// The probe was not yet overdue when its phase ended.
      case inFlight
    }

    package let start: UInt64
    /// The index of the phase in which it began.
    package let phase: Int
    /// The end of its wait, at the latest that of the run.
    package var end: UInt64
    /// Whether an acknowledgement ended the wait.
    package var isClosed: Bool
    /// The time until its own acknowledgement.
    package var latency: UInt64?
    package var status: Status

    package var wait: UInt64 { end - start }
  }

  private static let slackNanoseconds: UInt64 = 100_000_000
  private static let latencyFactor: UInt64 = 3
  /// One round trip, which every level but `local` takes at least.
  private static let delaysPerWrite: UInt64 = 2

  package let tier: WriteTier
  /// The phases in order; the first begins with the run.
  package let phases: [FaultPhase]
  /// The end of the run.
  package let end: UInt64
  /// Each node's samples in order.
  package private(set) var nodes: [[Sample]] = []
  /// The samples of the cluster, which serves a level if some node does.
  package private(set) var cluster: [Sample] = []

  /// Measures a level. Attempts at other levels, without a node or outside the run are ignored.
  package init(
    _ tier: WriteTier, in probes: [WriteAttempt], phases: [FaultPhase], nodeCount: Int, end: UInt64
  ) {
    precondition(phases.first.map { $0.start <= end } ?? false, "a run without a first phase")
    self.tier = tier
    self.phases = phases
    self.end = end
    var attempts = [[WriteAttempt]](repeating: [], count: nodeCount)
    for probe in probes where probe.tier == tier && (phases[0].start..<end).contains(probe.call) {
      if let node = probe.node { attempts[node].append(probe) }
    }
    nodes = attempts.map { samples(of: $0.sorted { $0.call < $1.call }) }
    cluster = clusterSamples()
  }

  /// Measures every level that has probes.
  package static func all(
    in probes: [WriteAttempt], phases: [FaultPhase], nodeCount: Int, end: UInt64
  ) -> [LevelProbes] {
    WriteTier.allCases.filter { tier in probes.contains { $0.tier == tier } }
      .map { LevelProbes($0, in: probes, phases: phases, nodeCount: nodeCount, end: end) }
  }

  /// Returns the time at which a phase ends.
  package func end(ofPhase index: Int) -> UInt64 {
    index + 1 < phases.count ? min(phases[index + 1].start, end) : end
  }

  /// Returns the index of the phase that contains an instant of the run.
  package func phase(at instant: UInt64) -> Int {
    max(0, phases.partitionPoint { $0.start <= instant } - 1)
  }

  /// Returns the samples of a node, or of the cluster, that began in a phase.
  package func samples(inPhase index: Int, at node: Int? = nil) -> ArraySlice<Sample> {
    let all = node.map { nodes[$0] } ?? cluster
    return all[all.partitionPoint { $0.phase < index }..<all.partitionPoint { $0.phase <= index }]
  }

  /// Returns the sample with the longest wait of a phase: its outage.
  package func outage(inPhase index: Int, at node: Int? = nil) -> Sample? {
    // The next fault is not this phase's doing.
    let endsInFault = index + 1 < phases.count && phases[index + 1].isDisruptive
    return samples(inPhase: index, at: node).lazy
      .filter { !endsInFault || $0.status != .inFlight }.max { $0.wait < $1.wait }
  }

  /// Returns the longest wait at a node, or in the cluster; `nil` if nothing was acknowledged.
  package func longestWait(at node: Int? = nil) -> UInt64? {
    let all = node.map { nodes[$0] } ?? cluster
    guard all.contains(where: \.isClosed) else { return nil }
    var waits = all.map(\.wait)
    // Clients of the core simulator send nothing to a stopped node.
    for phase in phases where node.map(phase.stopped.contains) ?? false {
      // A node that joins later has not stopped.
      guard (all[0].start..<end).contains(phase.start) else { continue }
      let next = all.partitionPoint { $0.start < phase.start }
      waits.append((next < all.count ? all[next].end : end) - phase.start)
    }
    return waits.max()
  }

  /// Returns the time from an instant until the cluster serves the level; `nil` if it never does.
  package func recovery(from instant: UInt64) -> UInt64? {
    guard let next = cluster.dropFirst(cluster.partitionPoint { $0.start < instant }).first,
      next.isClosed
    else { return nil }
    return next.status == .served ? next.wait : next.end - instant
  }

  private func samples(of attempts: [WriteAttempt]) -> [Sample] {
    let usual = usualLatencies(of: attempts)
    var samples = attempts.map { attempt in
      let index = phase(at: attempt.call)
      let limit = Self.slackNanoseconds + Self.latencyFactor * usual[index]
      let phaseEnd = end(ofPhase: index)
      let outlastsPhase = attempt.returned.map { $0 > phaseEnd } ?? true
      let isTimely = attempt.latency.map { $0 <= limit } ?? false
      let status: Sample.Status =
        if outlastsPhase {
          phaseEnd - attempt.call <= limit ? .inFlight : .unserved
        } else {
          isTimely ? .served : .unserved
        }
      let acknowledgedAt = attempt.latency.map { attempt.call + $0 } ?? .max
      return Sample(
        start: attempt.call, phase: index, end: min(acknowledgedAt, end),
        isClosed: acknowledgedAt <= end, latency: attempt.latency, status: status)
    }
    Self.endWaits(of: &samples)
    return samples
  }

  /// Returns a node's usual latency in each phase, so that a slower network is no outage. It is the
  /// highest of its median before the first fault, the time that added delays explain, and its
  /// minimum within the phase if at least half of the probes completed there.
  private func usualLatencies(of attempts: [WriteAttempt]) -> [UInt64] {
    let firstFault = phases.firstIndex(where: \.isDisruptive) ?? phases.count
    var probeCounts = [Int](repeating: 0, count: phases.count)
    var latencies = [[UInt64]](repeating: [], count: phases.count)
    for attempt in attempts {
      let index = phase(at: attempt.call)
      probeCounts[index] += 1
      guard let latency = attempt.latency, attempt.call + latency <= end(ofPhase: index) else {
        continue
      }
      latencies[index].append(latency)
    }
    let baseline = latencies[..<firstFault].joined().sorted().percentile(50) ?? 0
    return phases.indices.map { index in
      let addedDelay = phases[index].delayMax - min(phases[index].delayMax, phases[0].delayMax)
      let isSteady = 2 * latencies[index].count >= probeCounts[index]
      let minimum = isSteady ? latencies[index].min() ?? 0 : 0
      return max(baseline, Self.delaysPerWrite * addedDelay, minimum)
    }
  }

  /// Lets the acknowledgement of a later probe end the wait of an earlier one.
  private static func endWaits(of samples: inout [Sample]) {
    for index in samples.indices.dropLast().reversed() {
      let next = samples[index + 1]
      guard next.isClosed, next.end <= samples[index].end else { continue }
      samples[index].end = next.end
      samples[index].isClosed = true
    }
  }

  private func clusterSamples() -> [Sample] {
    var rounds: [Sample] = []
    for sample in nodes.joined().sorted(by: { $0.start < $1.start }) {
      guard var round = rounds.last, round.start == sample.start else {
        rounds.append(sample)
        continue
      }
      round.end = min(round.end, sample.end)
      round.isClosed = round.isClosed || sample.isClosed
      round.latency = [round.latency, sample.latency].compactMap(\.self).min()
      if round.status != .served, sample.status != .unserved { round.status = sample.status }
      rounds[rounds.count - 1] = round
    }
    Self.endWaits(of: &rounds)
    return rounds.filter { $0.status == .served || !isServedElsewhere($0) }
  }

  /// Whether some node served the probes on both sides of a sample's start. That is all the
  /// evidence there is in the core simulator, whose clients write to one node at a time.
  private func isServedElsewhere(_ sample: Sample) -> Bool {
    nodes.indices.contains { node in
      let others = samples(inPhase: sample.phase, at: node)
      let next = others.partitionPoint { $0.start <= sample.start }
      guard next > others.startIndex, others[next - 1].status == .served else { return false }
      return next == others.endIndex || others[next].status != .unserved
    }
  }
}

extension [UInt64] {
  /// Returns a percentile of ascending values by nearest rank; `nil` if there are none.
  func percentile(_ percent: Int) -> UInt64? {
    isEmpty ? nil : self[Swift.max(0, (count * percent + 99) / 100 - 1)]
  }
}
