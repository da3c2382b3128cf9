internal import ServiceKit

/// An audit record of a change that the operator requested.
package struct OperatorAction: Hashable, Sendable {
  /// The name of the endpoint.
  package let operation: String
  /// The name of the created resource, or else the request's path parameters.
  package let subject: String
  /// The start of the request's body; empty where that may hold a secret or a stored value.
  package let body: String
  /// `done`, or the kind of the problem.
  package let outcome: String
}

/// The audit log.
extension AgentService {
  private static let auditedBytesMax = 1_024

  /// Runs an endpoint for the operator, and reports the outcome to `onOperatorAction`.
  func audited(
    _ endpoint: ServiceEndpoint, _ context: RequestContext,
    _ run: () throws(APIProblem) -> Deferred<Output>
  ) throws(APIProblem) -> Deferred<Output> {
    var body = ""
    if endpoint.policy.audit == .body {
      body = String(decoding: context.bytes.prefix(AgentService.auditedBytesMax), as: UTF8.self)
    }
    return try Deferred.attempt(run).map {
      [self, body, names = context.pathParameters] result throws(APIProblem) in
      let (outcome, createdName): (String, String?) =
        switch result {
        case .success(let output): ("done", output.createdID)
        case .failure(let problem): (problem.kind.rawValue, nil)
        }
      onOperatorAction(
        OperatorAction(
          operation: endpoint.name,
          subject: createdName ?? (names.count == 1 ? names[0] : names.joined(separator: "/")),
          body: body,
          outcome: outcome))
      return try result.get()
    }
  }
}
