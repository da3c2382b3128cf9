internal import ProgramKit

/// The scenario of one failure: it assigns the roles, measures, and then isolates the lost nodes.
///
/// Isolation is the silent loss of a host, which takes longer to detect than a killed process. It
/// is also the only such fault that a drill may inject into a deployed cluster.
package struct FailureScenario: Sendable {
  /// The number of validators below which a cluster cannot shrink.
  private static let validatorsMin = 4
  /// The time without a fault in which the usual latency is measured.
  private static let baselineMilliseconds = 2_000
  /// The time after the fault, so that its end is part of the run.
  private static let closingMilliseconds = 500

  package let failure: FailureModel.Failure
  private let model: FailureModel
  /// The layout's indices in the scenario's order. Validators come first, as in a new cluster.
  private let order: [Int]

  package init(_ failure: FailureModel.Failure, of model: FailureModel) {
    self.failure = failure
    self.model = model
    let validators = model.layout.members(of: .validators)
    order = validators + model.layout.nodes.indices.filter { !validators.contains($0) }
  }

  /// The lines for a simulation, or a drill on a temporary cluster.
  package var statements: [String] {
    let legend = order.map { "# node \(number(of: $0)) is \(Self.oneLine(nodes[$0].name))" }
    let regions = namedRegions.map { "region \($0.name) \(list($0.nodes))" }
    let distances = model.distances.map {
      "distance \(target($0.one)) \(target($0.other)) \(Self.oneWay($0.roundTripMicroseconds))"
    }
    let network = ["network delay \(Self.oneWay(FailureModel.nearMicroseconds))"] + distances
    var setup = Schedule()
    assignValidators(&setup)
    assignVoters(&setup)
    // Nothing is broken yet: this begins a phase, in which the roles no longer change.
    if !setup.lines.isEmpty { setup.add(["heal"], taking: 0) }
    return header + legend + regions + network
      + run(isolating: target(failure.nodes), after: setup)
  }

  /// The lines for a drill on the deployed cluster, which has its roles and distances already, and
  /// whose nodes are numbered as in the layout.
  package var deployedStatements: [String] {
    let numbers = failure.nodes.map { "\($0 + 1)" }.joined(separator: ",")
    return header + run(isolating: numbers, after: Schedule())
  }

  /// The names of the nodes that outlive the failure, by their numbers in the scenario.
  var survivors: [Int64: String] {
    let indices = order.filter { !failure.nodes.contains($0) }
    return Dictionary(uniqueKeysWithValues: indices.map { (Int64(number(of: $0)), nodes[$0].name) })
  }

  /// Steps in the order of time.
  private struct Schedule {
    var lines: [String] = []
    var endMilliseconds = 0

    mutating func add(_ steps: [String], taking milliseconds: Int) {
      lines += steps.map { "at \(endMilliseconds)ms \($0)" }
      endMilliseconds += milliseconds
    }
  }

  private var nodes: [ClusterLayout.Node] { model.layout.nodes }

  private var header: [String] {
    [
      "# The loss of \(Self.oneLine(failure.label)). Judge by the rows of the nodes that survive.",
      "protocol current", "nodes \(nodes.count)",
    ]
  }

  private var namedRegions: [ClusterLayout.Region] {
    model.layout.regions.filter { FailureModel.isWord($0.name) }
  }

  /// The nodes that join later, because founders would be validators and could not be removed.
  private var joiners: [Int] {
    let count = model.layout.members(of: .validators).count
    return count < Self.validatorsMin ? Array(order.dropFirst(max(count, 1))) : []
  }

  /// The voters, or as many as a scenario can have, of which a majority survives in the same cases.
  private var voters: [Int] {
    let all = model.layout.members(of: .voters)
    let limit = FailureModel.votersMax
    guard all.count > limit else { return all }
    let lost = all.filter(failure.nodes.contains)
    let kept = all.filter { !failure.nodes.contains($0) }
    let quorum = ClusterLayout.Electorate.voters.quorum
    let tolerated = limit - quorum(limit)
    let lostCount =
      kept.count >= quorum(all.count)
      ? min(lost.count, tolerated) : max(tolerated + 1, limit - kept.count)
    return Array(lost.prefix(lostCount) + kept.prefix(limit - lostCount))
  }

  private func run(isolating target: String, after setup: Schedule) -> [String] {
    // Enough to detect the silence, elect a leader and change views, and then to measure.
    let length = time(milliseconds: 4_000, roundTrips: 20)
    var schedule = setup
    schedule.add([], taking: Self.baselineMilliseconds)
    schedule.add(["isolate \(target) for \(length)ms"], taking: length + Self.closingMilliseconds)
    // The probes measure; the clients only give the checks something to check.
    return [
      "duration \(schedule.endMilliseconds)ms", "clients 1 rate 4/s", "commands 1 rate 2/s",
      "probes every 250ms",
    ] + schedule.lines
  }

  private func assignValidators(_ schedule: inout Schedule) {
    for node in joiners {
      schedule.add(["join \(number(of: node))"], taking: time(milliseconds: 2_000, roundTrips: 20))
    }
    let wanted = max(model.layout.members(of: .validators).count, 1)
    var count = ClusterBootstrap.validators(of: nodes.count - joiners.count).count
    while count != wanted {
      // An epoch changes at most as many validators as may fail, and ends eight blocks later.
      let limit = count - ClusterLayout.Electorate.validators.quorum(of: count)
      let next = min(max(wanted, count - limit), count + limit)
      let changed = list(Array(order[min(count, next)..<max(count, next)]))
      schedule.add(
        ["validators \(next > count ? "add" : "remove") \(changed)"],
        taking: time(milliseconds: 1_000, roundTrips: 30))
      count = next
    }
  }

  /// Founders are meant to vote, so demoting the others leaves the places to the right ones.
  private func assignVoters(_ schedule: inout Schedule) {
    let voters = voters
    let promotions = joiners.filter(voters.contains).map { "role \(number(of: $0)) voter" }
    let demotions = order.filter { !voters.contains($0) }.map {
      "role \(number(of: $0)) \(nodes[$0].role == .edge ? "edge" : "learner")"
    }
    let steps = promotions + demotions
    guard !steps.isEmpty else { return }
    schedule.add(steps, taking: time(milliseconds: 1_000, roundTrips: 10 + 4 * steps.count))
  }

  private func time(milliseconds: Int, roundTrips: Int) -> Int {
    milliseconds + roundTrips * model.longestRoundTripMilliseconds
  }

  private func number(of index: Int) -> Int { order.prefix { $0 != index }.count + 1 }

  private func list(_ indices: [Int]) -> String {
    indices.map(number).sorted().map(String.init).joined(separator: ",")
  }

  private func target(_ indices: [Int]) -> String {
    namedRegions.first { $0.nodes == indices }?.name ?? list(indices)
  }

  private static func oneWay(_ roundTripMicroseconds: Int64) -> String {
    let delay = roundTripMicroseconds / 2
    return delay.isMultiple(of: 1_000) ? "\(delay / 1_000)ms" : "\(delay)us"
  }

  /// Keeps a name from ending its comment.
  private static func oneLine(_ name: String) -> String {
    name.split(whereSeparator: \.isNewline).joined(separator: " ")
  }
}
