internal import Platform
internal import ProgramKit
internal import Simulator

/// Runs the seeds of one scenario on several threads.
enum SimulationRuns {
  /// Runs every seed, and returns the results in seed order.
  static func run(
    _ subject: SimulationSubject, seeds: ClosedRange<UInt64>, options: Simulation.Options,
    threads: Int, progress: SimulationProgress
  ) -> SimulationReport {
    let start = SystemClock.nanoseconds
    let verdicts = Lock<[Verdict]>([])
    progress.expect(runs: seeds.count)
    Threads.forEach(seeds.count, threads: threads) { index in
      let seed = seeds.lowerBound + UInt64(index)
      let verdict = progress.track({ "seed \(seed)" }) { subject.run(seed: seed, options: options) }
      verdicts.withLock { $0.append(verdict) }
    }
    return SimulationReport(
      subject: subject, mutant: options.mutant,
      verdicts: verdicts.withLock { $0.sorted { $0.seed < $1.seed } },
      wallNanoseconds: SystemClock.nanoseconds - start)
  }
}
