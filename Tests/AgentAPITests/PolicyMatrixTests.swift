import SwarmState
import HandlerKit
import AgentAPI
import AgentService
import ControlCore
import Foundation
import JSONText
import Operations
import Primitives
import Records
import ServiceKit
import SwarmBackend
import Testing

/// The pipeline's verdict on every route, in `main` and in another swarm, under each condition.
struct PolicyMatrixTests {
  fileprivate enum Condition: String, CaseIterable {
    case normal, repairing, readOnlyNode, restrictedSession, draining, diskLimit, memoryLimit
    case noCapabilities, readOnlyAgent
    /// The whole cluster is below the version floor; only the swarm is; both are at the floor.
    case belowFloor, replaying, atFloor
    case minority
    /// A session with an empty list; the API key that `panel up` prints.
    case emptySession, panelKey
  }

  /// The requests of the endpoints whose policy depends on a field.
  private static let bodies: [String: [JSONValue]] = [
    "createSpace": [["name": "a"], ["name": "a", "readers": "swarm"]],
    "putSpaceReader": [["right": "none"], ["right": "read"]],
    "createSwarm": [
      ["name": "a"], ["name": "a", "rules": .number(ProtocolVersion.latest)],
    ],
    "createSession": [[:], ["audience": "a"]],
    "registerAgent": [["name": "a"], ["name": "a", "capabilities": ["memory"]]],
    "changeSet": [["add": "a"], ["remove": "a"]],
  ]

  @Test func `admission of every route matches the golden matrix`() throws {
    let swarms = try [true, false].map { isMain in
      try Condition.allCases.map { try ProbedService(isMain: isMain, $0) }
    }
    var lines = [
      "# The status with which a request is rejected, or a dot: in main | in another swarm.",
      "# " + Condition.allCases.map(\.rawValue).joined(separator: " "),
    ]
    for endpoint in AgentAPI.endpoints {
      for body in Self.bodies[endpoint.name] ?? [.null] {
        let values = body.isNull ? FieldValues() : try #require(endpoint.body).read(body).get()
        let cells = swarms.map { $0.map { $0.verdict(endpoint, values) }.joined(separator: " ") }
        let request = endpoint.name + (body.isNull ? "" : " " + body.compactText)
        let gated = (endpoint.body ?? endpoint.query).gatedFields
        let placement =
          "scope \(endpoint.policy.scope), audit \(endpoint.policy.audit)"
          + ", needs \(endpoint.needText(for: values))"
          + (gated.isEmpty ? "" : ", gated \(gated.joined(separator: " "))")
        lines.append((cells + [request, placement]).joined(separator: " | "))
      }
    }
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appending(
      path: "Golden/policies.txt")
    if ProcessInfo.processInfo.environment["UPDATE_GOLDEN"] == "1" {
      try Data((lines.joined(separator: "\n") + "\n").utf8).write(to: file)
    }
    let stored = try String(contentsOf: file, encoding: .utf8).split(separator: "\n").map(
      String.init)
    #expect(Set(stored).symmetricDifference(lines).sorted() == [])
  }

  @Test(arguments: [Condition.readOnlyAgent, .noCapabilities])
  fileprivate func `an agent without capabilities can write nothing but its own credentials`(
    condition: Condition
  ) throws {
    let service = try ProbedService(isMain: true, condition)
    let admitted = AgentAPI.endpoints.filter {
      $0.acceptsIdempotencyKey && !$0.isForOperator && service.verdict($0, FieldValues()) != "403"
    }
    // The handlers of the last two admit only the exporter of the name.
    #expect(admitted.map(\.name) == ["replaceKey", "endSessions", "putExporter", "deleteExporter"])
  }

  /// The endpoints that require an agent's token, and admit the caller of a condition.
  private func privateEndpoints(admitting condition: Condition) throws -> Set<String> {
    let service = try ProbedService(isMain: true, condition)
    return Set(
      AgentAPI.endpoints.filter { endpoint in
        switch endpoint.access {
        case .agent, .agentOrOperator: service.verdict(endpoint, FieldValues()) != "403"
        default: false
        }
      }.map(\.name))
  }

  @Test func `a limited credential reaches only the endpoints that are listed for it`() throws {
    // The event feed checks the topic of `followAgent`.
    let anyone: Set = ["getOwnAgent", "getSwarmGenesis", "followAgent"]
    #expect(try privateEndpoints(admitting: .emptySession) == anyone)
    let asking = anyone.union([
      "postQuestion", "postQuestions", "consult", "cancelConsultation", "resolveConsultation",
      "eraseConsultation",
    ])
    #expect(try privateEndpoints(admitting: .restrictedSession) == asking)
    // The handlers of the last three admit only a panel's members.
    #expect(
      try privateEndpoints(admitting: .panelKey)
        == asking.union([
          "closeQuestion", "replaceKey", "createSession", "endSessions", "listTasks", "getTask",
          "contribute",
        ]))
  }
}

extension ObjectRule {
  /// The fields, at any depth, that declare a protocol version, each with that version.
  var gatedFields: [String] {
    fields.flatMap { field in
      (field.minimumVersion > 0 ? ["\(field.name)@\(field.minimumVersion)"] : [])
        + (field.itemRule?.gatedFields ?? []).map { "\(field.name).\($0)" }
    }
  }
}

extension ServiceEndpoint {
  fileprivate func needText(for values: FieldValues) -> String {
    let need = need(under: policy.resolved(for: values))
    guard case .capabilities(let capabilities) = need else { return "\(need)" }
    return CapabilityNames.names(of: capabilities).joined(separator: "+")
  }

  var isForOperator: Bool {
    switch access {
    case .operator_, .openOrOperator: true
    default: false
    }
  }
}

/// A service under one condition, whose handlers only report that they were reached.
private final class ProbedService {
  private let node = TestNode()
  private let service: AgentService
  private let caller: Credentials
  private(set) var controlState: ControlState

  init(isMain: Bool, _ condition: PolicyMatrixTests.Condition) throws {
    let fields =
      [
        .noCapabilities: #","capabilities":[]"#, .readOnlyAgent: #","readOnly":true"#,
        .panelKey: #","description":"Asks a panel.","capabilities":["ask"]"#,
      ][condition] ?? #","capabilities":["ask","answer","resolve"]"#
    let id = TestClient(over: node).post(
      "/v1/agents/register", token: TestNode.operatorToken, #"{"name":"Ada"\#(fields)}"#
    )
    .json["id"]?.string
    let found = node.agent(try #require(AgentID(text: id ?? "")))
    let agent = try #require(found)
    let session = SessionToken(
      issuer: node.node, agent: agent.agent, capabilities: condition == .emptySession ? [] : .ask,
      id: "", issuedSeconds: 0,
      expiresSeconds: 0, answerSecret: nil, isRestricted: true)
    let usesSession = [.restrictedSession, .emptySession].contains(condition)
    caller = Credentials(agent: agent, session: usesSession ? session : nil)
    controlState = ControlState(founders: [node.node], protocolVersion: ProtocolVersion.latest)
    if condition == .belowFloor { node.control.protocolVersion = ProtocolVersion.floor - 1 }
    if condition == .replaying { node.replayedVersion = ProtocolVersion.floor - 1 }
    if condition == .atFloor { node.control.protocolVersion = ProtocolVersion.floor }
    if condition == .minority {
      node.host.majority = ScriptedMajority(isSoleVoter: false, isReachable: false)
    }
    node.swarmID = isMain ? nil : TestNode.swarm
    service = AgentService(backend: node)
    service.isReadOnly = condition == .readOnlyNode
    if condition == .repairing { service.suspend() }
    guard !isMain else { return }

    let genesis = SwarmGenesis(
      cluster: TestNode.cluster, name: "second", nonce: Identifier(high: 0, low: 1),
      protocolVersion: ProtocolVersion.latest, validators: [node.node])
    apply(.createSwarm(SwarmPlan(genesis, SwarmSettings(.development), adminDigest: node.node.key)))
    let number = try #require(controlState.swarm(named: "second")).number
    apply(.swarm(number, .update([SwarmOptionValue(.diskBytes, 1 << 30)])))
    if condition == .draining { apply(.swarm(number, .terminate(isForced: false, at: 1))) }
    service.shared.directory = self
    service.shared.budget = SwarmBudget(number, of: service.shared)
    service.shared.budget?.fileBytes = (
      condition == .diskLimit ? .max : 0, condition == .memoryLimit ? .max : 0
    )
  }

  func verdict(_ endpoint: ServiceEndpoint, _ values: FieldValues) -> String {
    let probe: ServiceEndpoint = endpoint.running { _, _ throws(APIProblem) in
      throw APIProblem(.notFound, "reached")
    }
    let context = RequestContext(
      by: endpoint.isForOperator ? Credentials(isOperator: true) : caller, path: ["a", "b"],
      since: node.now)
    var verdict = "none"
    Deferred.run({
      if case .failure(let problem) = $0 {
        verdict = problem.detail == "reached" ? " . " : "\(problem.kind.status)"
      }
    }) { () throws(APIProblem) in
      try service.pipeline.run(probe, context, values)
    }
    node.settle()
    return verdict
  }

  private func apply(_ operation: ControlOperation) {
    var notices: [ControlNotice] = []
    let result = controlState.apply(
      ControlCommand(idempotency: nil, operation: operation), index: controlState.appliedIndex + 1,
      into: &notices)
    #expect(!result.isRefused)
  }
}

extension ProbedService: SwarmDirectory {
  var protection: [SwarmProtection] { [] }
  var membership: (any MembershipBackend)? { nil }
  var hostMemoryBytes: UInt64 { 0 }

  func genesis(of _: SwarmRecord) -> [UInt8] { [] }

  func reports(
    on _: SwarmNumber, from _: [NodeID], withHistory _: Bool,
    completion: @escaping ([NodeID: HostReport]) -> Void
  ) { completion([:]) }

  func content(of _: QueuedMessage, after _: String, completion: @escaping ([UInt8]?) -> Void) {
    completion(nil)
  }
}
