internal import SwarmBackend
package import ControlCore
package import NodeCore
package import Primitives
package import Records
package import ServiceKit
internal import SwarmState

/// The revision and position at which a command was applied.
package struct OrderedAt: DescribedObject {
  let revision: UInt64
  /// A read at or after this position observes the command.
  package let position: SwarmPosition

  package static let properties: [Property<OrderedAt>] = [
    Property("revision", note: "The control plane revision after this request.") { $0.revision },
    Property("consistency", as: .choice(["ordered"])) { _ in "ordered" },
    Property("position", note: "A consistency token. Send it as X-Position to read this write.") {
      $0.position
    },
  ]
}

/// The freshness of a read.
package struct Freshness: DescribedObject {
  let revision: UInt64
  let consistency: String
  let staleMilliseconds: UInt64?
  let leader: NodeID?

  package static let properties: [Property<Freshness>] = [
    Property("revision", note: "The control plane revision that this read reflects.") {
      $0.revision
    },
    Property("consistency", as: .choice(["linearizable", "local"])) { $0.consistency },
    Property(
      "staleMilliseconds", note: "Time since this node last confirmed being current; null if never."
    ) {
      $0.staleMilliseconds
    },
    Property("leader", note: "The Raft leader; null if unknown.") { $0.leader },
  ]
}

/// The response to a command.
package typealias Ordered<Result: DescribedObject> = MergedResponse<Result, OrderedAt>
/// The response to a query.
package typealias Fresh<Result: DescribedObject> = MergedResponse<Result, Freshness>

/// An item that the control state lists by name or ID.
package protocol ControlListed: DescribedObject {
  /// The list's schema name in the API description.
  static var listTitle: String { get }
  /// The JSON field that holds the elements.
  static var plural: String { get }
}

/// A page of elements, and whether more follow.
package struct ControlList<Element: ControlListed>: DescribedObject {
  let elements: [Element]
  let more: Bool

  package init(elements: [Element], more: Bool) {
    self.elements = elements
    self.more = more
  }

  package static var title: String? { Element.listTitle }
  package static var properties: [Property<ControlList>] {
    [Property(Element.plural) { $0.elements }, Property("more") { $0.more }]
  }
}

/// A request for a page of keys or locks.
struct NamesRequest: Request {
  var prefix = ""
  var after: String?
  var limit = 100

  static let fields: [Field<NamesRequest>] = [
    Field(
      "prefix", .bytes(0...ControlLimits.nameBytes.upperBound), \.prefix,
      "Only names with this prefix."),
    Field(
      "after", .bytes(ControlLimits.nameBytes), \.after,
      "The last name of the previous page."),
    Field("limit", .integer(1...1_000), \.limit, defaultValue: "100", "The maximum page size."),
  ]

  var prefixBytes: [UInt8] { Array(prefix.utf8) }

  func afterName() throws(APIProblem) -> ControlName? {
    guard let after else { return nil }
    return try RequestContext.controlName(after, field: "query.after")
  }
}

/// Submission of commands and queries to the control plane.
extension ControlHandler {
  /// Commits a command through Raft; throws if the state machine rejects it.
  package func order(_ operation: ControlOperation) throws(APIProblem) -> Deferred<ControlResult> {
    try LaneWrite(plane.writer, context).admit(operation)
    return try submit(operation, commandID: context.commandID, until: context.deadline)
  }

  /// Commits a command, and maps its result to a response with `make`.
  package func order<Result: DescribedObject>(
    _ operation: ControlOperation, _ make: @escaping (ControlResult) -> Result
  ) throws(APIProblem) -> Deferred<Ordered<Result>> {
    try order(operation).map { ordered(make($0), at: $0.revision) }
  }

  /// Commits a command with an explicit idempotency ID and deadline, without a rate limit.
  package func submit(
    _ operation: ControlOperation, commandID id: Identifier<ControlIdempotency>?,
    until deadline: Instant
  ) throws(APIProblem) -> Deferred<ControlResult> {
    guard let agent = context.credentials.agent?.agent, operation.subjects != nil else {
      return try commit(operation, commandID: id, until: deadline)
    }
    return try checkOwnership(of: operation, by: agent, commandID: id, until: deadline).then {
      () throws(APIProblem) in
      try commit(.asAgent(agent, operation), commandID: id, until: deadline)
    }
  }

  private func commit(
    _ operation: ControlOperation, commandID id: Identifier<ControlIdempotency>?,
    until deadline: Instant
  ) throws(APIProblem) -> Deferred<ControlResult> {
    let reply = request { .submit($0, operation, idempotencyKey: id, deadline: deadline) }
    return try reply.map { reply throws(APIProblem) in
      guard case .result(let result) = reply else { throw .of(reply) }
      if case .refused(let refusal) = result.outcome {
        throw .of(refusal, revision: result.revision)
      }
      context.progress?.recordWrite()
      return result
    }
  }

  /// Adds the revision and the position to a result.
  package func ordered<Result>(_ result: Result, at revision: UInt64) -> Ordered<Result> {
    MergedResponse(
      result, OrderedAt(revision: revision, position: context.position(after: revision)))
  }

  /// Queries the control state at `level`, or else at the request's consistency level, and maps the
  /// result with `make`. If that returns `nil`, throws a not-found problem with `notFoundDetail`.
  package func query<Result: DescribedObject>(
    _ query: ControlQuery, _ level: ControlReadLevel? = nil, orElse notFoundDetail: String = "",
    _ make: @escaping (ControlQueryResult.Content) -> Result?
  ) throws(APIProblem) -> Deferred<Fresh<Result>> {
    let isLocal = context.options.consistency == "local"
    let level = level ?? (isLocal ? .local : .linearizable)
    let reply = request { .read($0, query, level, deadline: context.deadline) }
    return try reply.map { reply throws(APIProblem) in
      guard case .answer(let answer, let freshness) = reply else {
        var problem = APIProblem.of(reply)
        if case .after(let revision) = level, case .unavailable = reply {
          problem.detail = "this node did not reach revision \(revision) in time; retry"
        }
        throw problem
      }
      let metadata = Freshness(
        revision: answer.revision, consistency: isLocal ? "local" : "linearizable",
        staleMilliseconds: freshness.staleMilliseconds, leader: freshness.leader)
      guard let result = make(answer.content) else {
        throw APIProblem(.notFound, notFoundDetail).with("revision", metadata.revision)
          .with("consistency", metadata.consistency)
          .with("staleMilliseconds", metadata.staleMilliseconds).with("leader", metadata.leader)
      }
      return MergedResponse(result, metadata)
    }
  }

  /// Sends a request to the control plane.
  func request(
    _ make: @escaping (ControlRequestID) -> ControlPlaneEvent
  ) -> Deferred<ControlReply> {
    .later { done in backend.request(make) { done(.success($0)) } }
  }

  /// Waits until the local control state satisfies the request's consistency level.
  package func synchronize() throws(APIProblem) -> Deferred<Void> {
    guard context.options.consistency != "local" else { return .now(()) }
    return try request { .read($0, .settings, .linearizable, deadline: context.deadline) }.map {
      reply throws(APIProblem) in
      guard case .answer = reply else { throw .of(reply) }
    }
  }
}
