internal import Histories
package import JSONText
internal import Platform
internal import ProgramKit
internal import ScenarioLanguage

/// The check that the members have settled after a scenario: they have equal ledgers, give equal
/// responses, and keep no health condition without a cause.
///
/// On a deployed cluster it covers only the scratch swarm.
struct SettlementCheck {
  /// A swarm, and the members that serve it.
  private struct Swarm {
    /// `nil` for `main`.
    let name: String?
    let hosts: [Int]

    var label: String { name ?? "main" }
  }

  /// The number of entries that are compared in each list.
  private static let pageSize = 20
  /// The number of entries of a list whose details are compared too.
  private static let detailsMax = 4
  private static let retryMilliseconds = 500
  private static let requestPolicy = RetryPolicy.probe(milliseconds: 5_000)
  /// The fields that describe the responding node or the time of its response, as a cursor does.
  private static let localFields: Set = ["eventsAfter", "asOf", "staleMilliseconds", "next"]
  /// The fields of a member that a node learns from that member and not from the Raft log. They are
  /// missing for one that was removed before they met.
  private static let gossipedFields: Set = [
    "name", "apiAddress", "reachable", "state", "incarnation", "region", "zone", "load",
    "sinceMilliseconds", "rules",
  ]

  let scenario: Scenario
  let injector: FaultInjector
  /// The nodes that are members at the end.
  let members: [Int]
  let context: DrillContext
  let checksHealth: Bool

  private var target: DrillTarget { injector.target }

  /// Runs the checks that apply. Requires that faults and clients have stopped.
  func run() throws -> [ControlVerdict.Expectation] {
    var expectations: [ControlVerdict.Expectation] = []
    if members.count > 1 {
      expectations.append(try expect("all hosts have the same ledger root", compareLedgers))
      expectations.append(try expect("all nodes give the same responses", compareResponses))
    }
    if checksHealth {
      expectations.append(try expect("no unexplained health condition remains", checkHealth))
    }
    return expectations
  }

  /// Repeats a check until it passes or the timeout expires. It returns what it has covered.
  private func expect(_ text: String, _ check: () throws -> String) throws
    -> ControlVerdict.Expectation
  {
    let deadline = SystemClock.milliseconds + DrillCheck.timeoutMilliseconds
    while true {
      do {
        return .init(text, actual: try check(), isMet: true)
      } catch  where SystemClock.milliseconds >= deadline {
        return .init(text, actual: "\(error)", isMet: false)
      } catch {
        try context.signals.pause(milliseconds: Self.retryMilliseconds)
      }
    }
  }

  // MARK: Swarms

  /// Returns the swarms to check. Their hosts may still be changing.
  private func swarms() throws -> [Swarm] {
    let listing = try target.operatorClient(members[0], Self.requestPolicy).read("/v1/swarms")
    var swarms = target.scratch == nil ? [Swarm(name: nil, hosts: members)] : []
    for entry in try listing.field("swarms", as: [ResponseDecoder].self) {
      let name: String = try entry.field("name")
      let isCovered = target.scratch.map { $0.name == name } ?? (name != "main")
      guard isCovered, try entry.field("state", as: String.self) == "active" else { continue }
      let ids = try entry.field("hosts", as: [ResponseDecoder].self).map {
        try $0.field("node", as: String.self)
      }
      swarms.append(Swarm(name: name, hosts: members.filter { ids.contains(target.ids[$0]) }))
    }
    return swarms
  }

  /// Reads a swarm's metrics or health from a host, which the operator may do in every swarm.
  private func read(_ path: String, of swarm: Swarm, at node: Int) throws -> String {
    let prefix = swarm.name.map { "/v1/swarms/\($0)" } ?? ""
    do {
      return try target.operatorClient(node, Self.requestPolicy).text(prefix + path)
    } catch {
      throw WorkFailure("\(path) of \(swarm.label) on node \(node + 1): \(error)")
    }
  }

  // MARK: Ledgers

  private func compareLedgers() throws -> String {
    var heights: [String] = []
    for swarm in try swarms() {
      let views = try swarm.hosts.map { try finality(of: swarm, at: $0) }
      guard let first = views.first else { continue }
      guard views.allSatisfy({ $0.agrees(with: first) }) else {
        let states = zip(swarm.hosts, views).map { node, view in
          "node \(node + 1) has \(view.rootText) at \(view.executedHeight) of \(view.height)"
        }
        throw WorkFailure("in \(swarm.label), \(states.joined(separator: ", "))")
      }
      heights.append("\(swarm.label) at height \(first.executedHeight)")
    }
    if target.scratch == nil {
      // Ledgers that have stopped at the same height are equal too.
      let endpoints = members.map { target.urls[$0] }
      guard FinalitySettlement.wait(endpoints, timeoutMilliseconds: 0) != nil else {
        throw WorkFailure("some bundles of main are not final")
      }
    }
    return heights.joined(separator: ", ")
  }

  private func finality(of swarm: Swarm, at node: Int) throws -> FinalityView {
    let metrics = try read("/metrics", of: swarm, at: node)
    let unlabelled = swarm.name.map { metrics.replacing("{swarm=\"\($0)\"}", with: "") } ?? metrics
    guard let view = FinalityView(metrics: unlabelled) else {
      throw WorkFailure("node \(node + 1) reports no finality for \(swarm.label)")
    }
    return view
  }

  // MARK: Responses

  private func compareResponses() throws -> String {
    let clients = members.map { target.client($0, Self.requestPolicy) }
    let page = "limit=\(Self.pageSize)"
    // A linearizable read of keys would not show what the node itself has.
    var paths = ["/v1/agents?\(page)", "/v1/kv?\(page)&consistency=local"]
    let questions = try equalResponse(to: "/v1/questions?\(page)", from: clients)
    for id in try sample("id", of: "questions", in: questions) {
      paths += ["/v1/questions/\(id)/answers", "/v1/questions/\(id)/consensus"]
    }
    let collections = try equalResponse(to: "/v1/collections?\(page)", from: clients)
    for name in try sample("name", of: "collections", in: collections) {
      let records = try equalResponse(to: "/v1/records/\(name)?\(page)", from: clients)
      paths += try sample("key", of: "records", in: records).map {
        "/v1/records/\(name)/\(APIClient.escaped($0))"
      }
    }
    for path in paths { try equalResponse(to: path, from: clients) }
    if target.scratch == nil {
      try equalResponse(to: "/v1/members", from: clients, except: Self.gossipedFields)
      // The names of the hosts are gossiped too.
      try equalResponse(to: "/v1/swarms?consistency=local", from: clients, except: ["name"])
    }
    return "as expected"
  }

  /// Returns a field of a list's first entries.
  private func sample(_ field: String, of list: String, in response: ResponseDecoder) throws
    -> [String]
  {
    let entries: [ResponseDecoder] = try response.field(list)
    return try entries.prefix(Self.detailsMax).map { try $0.field(field) }
  }

  /// Reads a path from every member, and throws unless all responses are equal.
  @discardableResult
  private func equalResponse(
    to path: String, from clients: [APIClient], except ignored: Set<String> = localFields
  ) throws -> ResponseDecoder {
    let responses = try zip(members, clients).map { node, client in
      do { return try client.get(path) } catch {
        throw WorkFailure("\(path) on node \(node + 1): \(error)")
      }
    }
    for (node, response) in zip(members, responses).dropFirst() {
      guard let difference = responses[0].difference(from: response, except: ignored) else {
        continue
      }
      throw WorkFailure("\(path) differs on nodes \(members[0] + 1) and \(node + 1): \(difference)")
    }
    return ResponseDecoder(responses[0], to: path)
  }

  // MARK: Health

  private func checkHealth() throws -> String {
    let causes = ConditionCauses(scenario, injector, members: members, context)
    var explained: Set<String> = []
    for swarm in try swarms() {
      for node in swarm.hosts {
        let body = try JSONValue.parse(Array(try read("/ready", of: swarm, at: node).utf8))
        let conditions: [ResponseDecoder] = try ResponseDecoder(body, to: "/ready").field(
          "troubles")
        for condition in conditions {
          let name: String = try condition.field("name")
          guard causes.explain(name, at: node) else {
            let reason: String = try condition.field("reason")
            throw WorkFailure("\(name) in \(swarm.label) on node \(node + 1): \(reason)")
          }
          explained.insert(name)
        }
      }
    }
    return explained.isEmpty ? "none" : "explained: \(explained.sorted().joined(separator: ", "))"
  }
}

extension JSONValue {
  /// Describes the first difference outside the ignored fields, such as `.records[2].total is 1 and
  /// 2`; `nil` if there is none.
  package func difference(from other: JSONValue, except ignored: Set<String>) -> String? {
    guard self != other else { return nil }
    if let fields = object, let others = other.object, fields.map(\.key) == others.map(\.key) {
      for (field, otherField) in zip(fields, others) where !ignored.contains(field.key) {
        guard let inner = field.value.difference(from: otherField.value, except: ignored) else {
          continue
        }
        return ".\(field.key)\(inner)"
      }
      return nil
    }
    if let entries = array, let others = other.array, entries.count == others.count {
      for index in entries.indices {
        guard let inner = entries[index].difference(from: others[index], except: ignored) else {
          continue
        }
        return "[\(index)]\(inner)"
      }
      return nil
    }
    return " is \(compactText.prefix(200)) and \(other.compactText.prefix(200))"
  }
}
