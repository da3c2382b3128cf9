internal import Configuration
internal import LaneStorage
internal import Platform
internal import Primitives
internal import ProgramKit

/// Flips a byte of each database of a running node under load and judges what is left.
///
/// ```
/// start ─ prepare ─┬─ load ──────────────────────────────── all answered ─ equal? ─┬─ read back
///                  │    flip ─ found ─ repaired ─ serving        │                 │
///                  └──────────────────── for log.db, then state.db ────────────────┘
/// ```
struct FlipDrill: Drill {
  static let name = "flip-byte"

  /// What follows from the command line.
  struct Plan {
    /// Answers and clients of the load; its kills are the seconds of it, halved.
    let load: KillPlan
    /// How often nodes read their databases through, in seconds.
    let scrubSeconds: Int

    /// The answers that are given while a byte of the database `index` is flipped.
    func numbers(_ index: Int, of count: Int) -> Range<Int> {
      let share = load.answers / count / load.clients * load.clients
      return (index * share)..<(index == count - 1 ? load.answers : (index + 1) * share)
    }
  }

  private static let files: [DatabaseFile] = [.log, .state]

  let plan: Plan

  var nodes: Int { plan.load.nodes }

  func change(_ settings: inout NodeSettings) { settings.scrubSeconds = plan.scrubSeconds }

  func run(_ cluster: inout LocalCluster, _ ground: DrillGround) throws -> FlipVerdict {
    ground.console.error("\(plan.load.nodes) nodes are ready in \(ground.directory)")
    let cast = try DrillCast(plan.load, endpoints: cluster.file.nodes.map(\.api))
    let check = DrillCheck(endpoints: cast.endpoints)
    let ledger = DrillLedger(answers: plan.load.answers, clients: plan.load.clients)
    var random = Xoshiro256(seed: plan.load.seed, purpose: "drill flip-byte")
    var verdict = FlipVerdict()
    for (index, file) in FlipDrill.files.enumerated() {
      let numbers = plan.numbers(index, of: FlipDrill.files.count)
      ledger.update { $0.busyClients = plan.load.clients }
      let writers = DrillWriters.start(plan.load, cast, ledger, numbers)
      defer { for writer in writers { writer.join() } }
      do {
        // When half of this load is given there is something to flip, and something under way.
        let half = numbers.count / 2 + numbers.lowerBound
        _ = try ground.signals.wait(milliseconds: .max) {
          ledger.snapshot.quorum.acknowledged >= half || !ledger.isBusy
        }
        let victim = 1 + random.next(below: plan.load.nodes)
        verdict.flips.append(try flip(file, of: victim, cluster, check, ledger, ground))
      } catch {
        ledger.update { $0.isCancelled = true }
        throw error
      }
    }
    verdict.books = ledger.snapshot
    _ = check.waitUntilEqual(milliseconds: DrillCheck.patienceMilliseconds)
    verdict.missing = try check.missing(cast, verdict.books)
    verdict.repairs = try cluster.file.nodes.map { node in
      try RepairLog(directory: Files.resolve("data/main", in: node.dir)).history().count
    }
    verdict.ending = try DrillEnding(stopping: cluster)
    return verdict
  }

  /// Flips a byte and waits until that is found, repaired and forgotten.
  private func flip(
    _ file: DatabaseFile, of victim: Int, _ cluster: LocalCluster, _ check: DrillCheck,
    _ ledger: DrillLedger, _ ground: DrillGround
  ) throws -> FlipVerdict.Flip {
    let (signals, console) = (ground.signals, ground.console)
    let patience = FlipVerdict.equalMillisecondsMax
    let place = Files.resolve("data/main", in: try cluster.node(victim).dir)
    let books = RepairLog(directory: place)
    let before = try books.history().count
    let target = try FlipPlace(file, in: place)
    let start = MonotonicClock.milliseconds
    let (old, new) = try target.flip(in: place)
    var flip = FlipVerdict.Flip(
      file: file.name, node: victim, offset: target.offset, old: old, new: new)
    console.error("flipped byte \(target.offset) of \(file.name) of node \(victim)")
    // A book that is being replaced is read again.
    let isFound = try signals.wait(milliseconds: patience) {
      (try? books.history().count) ?? before > before
    }
    guard isFound else { return flip }
    flip.detectedMilliseconds = MonotonicClock.milliseconds - start
    console.error("the node detected it after \(MonotonicClock.milliseconds - start) ms")
    let isRepaired = try signals.wait(milliseconds: patience) {
      (try? books.marker()) == .some(nil)
    }
    guard isRepaired else { return flip }
    try cluster.waitUntilReady([victim], withQuorum: true)
    flip.servingMilliseconds = MonotonicClock.milliseconds - start
    console.error("the node is serving again after \(MonotonicClock.milliseconds - start) ms")
    _ = try signals.wait(milliseconds: .max) { !ledger.isBusy }
    flip.equalMilliseconds = check.waitUntilEqual(milliseconds: patience).map {
      $0.atMilliseconds - start
    }
    return flip
  }
}
