internal import HandlerKit
internal import Primitives
package import Records
package import ServiceKit
internal import SwarmBackend

/// The enforcement of a request's consistency level before its handler runs.
extension RequestPipeline {
  /// The refusals that may only mean that this node lacks a write: of a resource, of a right, or of
  /// something that a field names. Or it lacks the block that has begun a phase.
  private static let doubtfulRefusals: Set<ProblemKind> = [
    .notFound, .forbidden, .invalid, .noDebate, .notSettled, .notFinal,
  ]

  private static let noFinality = APIProblem(
    .noFinality, APIProblem.noQuorum.detail, retryAfterSeconds: 1)

  /// Admits a request for a swarm's data once this node can serve its level.
  func admitAtLevel(_ endpoint: ServiceEndpoint, _ context: RequestContext, _ values: FieldValues)
    throws(APIProblem) -> Deferred<Output>
  {
    let level = context.options.level
    guard level > .local, endpoint.needsQuorum else { return try admit(endpoint, context, values) }
    guard endpoint.kind == .lane else {
      // A read at `final` states the height that it shows.
      if level == .final { return try admit(endpoint, context, values) }
      return endpoint.policy.beginsWithRound(values)
        ? try admitWhenCurrent(endpoint, context, values)
        : try admitOrCatchUp(endpoint, context, values)
    }
    // The validators need not be a majority of the voters.
    let needsOnlyValidators = level == .final && backend.servedLevels.contains(.final)
    guard needsOnlyValidators || backend.hasQuorum else {
      throw level == .final ? Self.noFinality : .noQuorum
    }
    // A second attempt would repeat the entry in the audit log.
    let isAudited = context.credentials.isOperator && backend.hasQuorum
    return isAudited
      ? try admitWhenCurrent(endpoint, context, values)
      : try admitOrCatchUp(endpoint, context, values)
  }

  /// Catches up, and then runs a request.
  private func admitWhenCurrent(
    _ endpoint: ServiceEndpoint, _ context: RequestContext, _ values: FieldValues
  ) throws(APIProblem) -> Deferred<Output> {
    let includesPanels = endpoint.policy.readsPanels || endpoint.kind == .lane
    let round = try backend.catchUp(context, includingPanels: includesPanels)
    if case .now = round { return try admit(endpoint, context, values) }
    return try round.then { () throws(APIProblem) in
      // The round may have brought the caller's revocation, or the swarm may have closed.
      try check(endpoint, context, values)
      if let refusal = service.access.refusal(of: context.credentials) { throw refusal }
      return try admit(endpoint, context, values)
    }
  }

  /// Runs a request at once. Before it is refused for something unknown, the node catches up and
  /// runs it again.
  private func admitOrCatchUp(
    _ endpoint: ServiceEndpoint, _ context: RequestContext, _ values: FieldValues
  ) throws(APIProblem) -> Deferred<Output> {
    if backend.isCurrent(since: context.start) { return try admit(endpoint, context, values) }
    return try Deferred.attempt { () throws(APIProblem) in try admit(endpoint, context, values) }
      .then { result throws(APIProblem) in
        guard case .failure(let problem) = result, Self.doubtfulRefusals.contains(problem.kind),
          !context.hasWritten
        else { return .now(try result.get()) }
        return try admitWhenCurrent(endpoint, context, values)
      }
  }
}

extension AgentService {
  /// Authenticates the caller of an endpoint, who has chosen `level`. A node without a majority
  /// cannot know that a token is invalid, and says so instead.
  package func identify(
    _ token: () throws(APIProblem) -> [UInt8], calling endpoint: ServiceEndpoint,
    with access: Access, hasToken: Bool,
    through entry: EntryPolicy, at level: WriteLevel?
  ) throws(APIProblem) -> Deferred<Credentials> {
    let caller = try self.access.identify(token, for: access, through: entry)
    if hasToken, case .now(let credentials) = caller, credentials === Credentials.anonymous {
      // A malformed token is no error where none is needed.
      return .now(Credentials(uncheckedToken: try? token()))
    }
    guard case .later = caller, endpoint.needsQuorum, level ?? shared.defaultLevel > .local else {
      return caller
    }
    return try Deferred.attempt { caller }.map { [self] result throws(APIProblem) in
      if case .failure = result, !backend.hasQuorum { throw .noQuorum }
      return try result.get()
    }
  }
}
