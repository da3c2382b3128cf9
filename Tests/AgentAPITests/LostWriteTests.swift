import AgentService
import ExecutionCore
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import ServiceKit
import SwarmState
import Testing

/// A node on the majority's side of a partition, and a write that is stuck on the other side.
private struct Partition {
  let fixture: MemoryFixture
  private var stuck: [SwarmOperation] = []
  private var stuckAt = HybridTime(raw: 0)

  var node: TestNode { fixture.http.node }

  init() throws {
    fixture = try MemoryFixture(finalizes: true)
    fixture.http.finality.servesAllRows = true
  }

  func send(_ write: KeyedWrite, key: String, level: String? = nil) -> Reply {
    let path = write.path + (level.map { "?consistency=\($0)" } ?? "")
    return fixture.send(write.method, path, write.body, token: write.token, key: key)
  }

  /// Lets a request time out, and keeps its operations from this node.
  mutating func isolate(_ write: KeyedWrite, key: String) throws {
    node.writeRefusal = .undecided(reached: .local, [])
    let reply = send(write, key: key)
    node.writeRefusal = nil
    try #require(reply.status == 504, "\(reply.text)")
    stuck = try #require(node.calls.submitted.last).map { operation in
      if case .reveal(let answer) = operation { .commit(answer.commitment) } else { operation }
    }
    stuckAt = HybridTime(milliseconds: node.wallMilliseconds, counter: 100)
  }

  /// Delivers the stuck operations, whose stamps by default precede those of all later requests.
  func heal(isStampedLater: Bool = false) {
    node.wallMilliseconds += 1
    node.receive(stuck, at: isStampedLater ? nil : stuckAt)
  }
}

extension Reply {
  /// The problem of the request, or of the first item of a batch.
  fileprivate var itemProblem: String? {
    let type = json["results"]?.array?.first?["problem"]?["type"]?.string
    return problem ?? type.map { String($0.trimmingPrefix("/problems/")) }
  }
}

/// No response confirms a write that lost, on any endpoint that writes to a lane.
struct LostWriteTests {
  private static let writes = ServiceEndpoint.all.filter { $0.kind == .lane }.map(\.name)

  private static let contested = writes.filter { !contests(of: $0).isEmpty }
  private static let merged = writes.filter {
    if case .toRefusal = LostWrite.rows[$0] ?? .toRefusal { true } else { false }
  }

  private static func contests(of name: String) -> [@Sendable (MemoryFixture) -> Rivals] {
    if case .toRivals(let contests)? = LostWrite.rows[name] { contests } else { [] }
  }

  @Test func `every row names a write`() {
    #expect(Set(LostWrite.rows.keys).subtracting(Self.writes) == [])
  }

  @Test(arguments: contested)
  func `the retry of a write that lost to a rival is refused at every level`(name: String) throws {
    for contest in Self.contests(of: name) {
      var partition = try Partition()
      let rivals = contest(partition.fixture)
      try partition.isolate(rivals.loser, key: "loser")
      let won = partition.send(
        rivals.winner, key: rivals.sharesKey ? "loser" : "winner", level: "final")
      try #require(won.status < 300 && won.itemProblem == nil, "\(won.text)")

      // The node has the loser, and its ledger has only the winner.
      partition.node.withholdsFinality = true
      partition.heal(isStampedLater: rivals.losesByTimestamp)
      for level in ["local", "quorum"] {
        let retry = partition.send(rivals.loser, key: "loser", level: level)
        // Panels write only at `final`, also when they delete the text of a loser.
        let isAwaitingLedger = IdempotencyRows.panels[name] != nil && retry.status == 504
        #expect(retry.itemProblem == rivals.problem || isAwaitingLedger, "\(level): \(retry.text)")
      }

      partition.node.withholdsFinality = false
      partition.node.advance(milliseconds: 1_000)
      for level in [nil, "local", "quorum", "final"] {
        let retry = partition.send(rivals.loser, key: "loser", level: level)
        let problems = [rivals.problem, "refused-finally"]
        #expect(problems.contains(retry.itemProblem ?? ""), "\(level ?? "default"): \(retry.text)")
      }
    }
  }

  @Test(arguments: contested)
  func `the retry of a write whose duplicate won is confirmed`(name: String) throws {
    for contest in Self.contests(of: name) {
      var partition = try Partition()
      let write = contest(partition.fixture).loser
      try partition.isolate(write, key: "one")
      let duplicate = partition.send(write, key: "one", level: "final")
      try #require(duplicate.status < 300, "\(duplicate.text)")
      partition.heal()
      for level in [nil, "local", "quorum", "final"] {
        let retry = partition.send(write, key: "one", level: level)
        #expect(retry.status < 300 && retry.itemProblem == nil, "\(retry.text)")
      }
    }
  }

  @Test(arguments: merged)
  func `the retry of a write that the ledger refused gets 409`(name: String) throws {
    let fixture = try MemoryFixture()
    let write = try IdempotencyRows.all[name]?(fixture) ?? fixture.sampleWrite(name)
    let node = fixture.http.node
    node.settle()
    let earlier = node.log.count
    let first = fixture.send(write.method, write.path, write.body, token: write.token, key: "one")
    try #require(first.status < 300, "\(first.text)")
    let code = ColumnValue.integer(Int64(ResultCode.notAllowed.rawValue))
    for bundle in node.log[earlier...] {
      for (index, operation) in bundle.operations.enumerated() {
        let key = bundle.stamp(ofOperation: index).positionColumns
        fixture.http.finality.rows.append(
          Row(Ledger.refusedSchema, key + [.integer(0), code, .bytes(operation)]))
      }
    }
    let retry = fixture.send(write.method, write.path, write.body, token: write.token, key: "one")
    #expect(retry.problem == "refused-finally", "\(retry.text)")
  }

  @Test func `only the policy that a collection has is confirmed`() throws {
    var partition = try Partition()
    let earlier = KeyedWrite(.put, "/v1/collections/notes", #"{"policy":"lww"}"#)
    let later = KeyedWrite(.put, earlier.path, #"{"policy":"set"}"#)
    try partition.isolate(earlier, key: "earlier")
    #expect(partition.send(later, key: "later", level: "final").status == 201)
    partition.heal()
    #expect(partition.fixture.must(.get, earlier.path)["policy"] == "lww")
    #expect(partition.send(earlier, key: "earlier", level: "final").status == 200)
    #expect(partition.send(later, key: "later").problem == "collection-exists")
  }

  @Test func `a write that waits out a partition is refused if a rival has won`() throws {
    let partition = try Partition()
    let fixture = partition.fixture
    let node = partition.node
    let question = try #require(QuestionID(text: fixture.http.ask(fixture.ada)))
    node.withholdsQuorum = true
    node.withholdsFinality = true
    let sent = fixture.http.start(
      .post, "/v1/questions/\(question)/answers?consistency=quorum", token: fixture.ada.token,
      body: Array(#"{"value":"red"}"#.utf8))
    node.advance(milliseconds: 1_500)
    node.withholdsQuorum = false
    node.settle()
    #expect(sent.reply == nil, "it waits for the ledger")
    let stamp = try #require(node.log.last).stamp(ofOperation: 0)
    let code = ColumnValue.integer(Int64(ResultCode.exists.rawValue))
    fixture.http.finality.rows.append(
      Row(Ledger.refusedSchema, stamp.positionColumns + [.integer(0), code, .bytes([])]))
    node.advance(milliseconds: 3_000)
    #expect(sent.reply?.status == 409)
  }

  @Test func `a lagging node does not confirm an answer to a question that had ended`() throws {
    let fixture = try Partition().fixture
    let node = fixture.http.node
    let question = try #require(QuestionID(text: fixture.http.ask(fixture.ada)))
    let resolver = try #require(AgentID(text: fixture.ada.id))
    let truth = Resolution(question: question, resolver: resolver, value: "blue")
    node.withholdsFinality = true
    node.host.majority = ScriptedMajority(isSoleVoter: false, isKnownAhead: true)
    node.host.majority.deliver = { [unowned node] in node.receive([.resolve(truth)]) }
    let sent = fixture.http.start(
      .post, "/v1/questions/\(question)/answers", token: fixture.bob.token,
      body: Array(#"{"value":"red"}"#.utf8))
    node.advance(milliseconds: 100)
    #expect(node.host.majority.roundCount == 1)
    #expect(sent.reply == nil, "it waits for the ledger")
    let stamp = try #require(node.log.last { $0.header.node == node.node }).stamp(ofOperation: 0)
    let code = ColumnValue.integer(Int64(ResultCode.closed.rawValue))
    fixture.http.finality.rows.append(
      Row(Ledger.refusedSchema, stamp.positionColumns + [.integer(0), code, .bytes([])]))
    node.advance(milliseconds: 3_000)
    #expect(sent.reply?.problem == "question-closed")
  }

  @Test func `the undoing of a pending correction is not confirmed by the old value`() throws {
    let fixture = try Partition().fixture
    let node = fixture.http.node
    let question = "/v1/questions/\(fixture.http.ask(fixture.ada))"
    let path = question + "/resolve"
    let undo = #"{"value":"green","replaces":"red"}"#
    fixture.must(.post, path + "?consistency=final", #"{"value":"green"}"#)
    node.withholdsFinality = true
    #expect(fixture.send(.post, path, #"{"value":"red","replaces":"green"}"#).status == 504)
    #expect(fixture.send(.post, path, undo).status == 504)
    node.withholdsFinality = false
    fixture.must(.post, path, undo)
    node.advance(milliseconds: 1_000)
    let truth = fixture.must(.get, question)["resolution"]
    #expect(truth?["value"] == "green")
    #expect(truth?["corrections"]?.array?.count == 2)
  }
}
