package import JSONText

/// An endpoint that keeps the types of its request and result, for callers within the node.
///
/// Safe: the function captures nothing.
package struct TypedEndpoint<Handler, Input: Request, Result: Response>: @unchecked Sendable {
  /// A method of the handler.
  package typealias Function = (Handler) -> (Input) throws(APIProblem) -> Deferred<Result>

  /// Its entry in the endpoint table.
  package let erased: Endpoint<Handler>
  private let function: Function

  package init(_ function: @escaping Function, declare: (@escaping Function) -> Endpoint<Handler>) {
    self.function = function
    erased = declare(function)
    precondition(erased.policy.adjust == nil, "the policy of \(erased.name) needs untyped fields")
  }

  /// Validates a request that came from outside the node.
  package func values(from json: JSONValue) throws(APIProblem) -> FieldValues {
    try (erased.body ?? erased.query).read(json).get()
  }

  /// Runs a typed request through `pipeline`, and returns the typed result.
  package func call<Caller>(
    _ input: Input, handler: @escaping (Caller) -> Handler,
    through pipeline: (Endpoint<Caller>) throws(APIProblem) -> Deferred<Output>
  ) throws(APIProblem) -> Deferred<Result> {
    var result: Result?
    let bound = erased.running { (caller: Caller, _) throws(APIProblem) in
      try function(handler(caller))(input).map {
        result = $0
        return Output($0)
      }
    }
    return try pipeline(bound).map { _ in
      guard let result else { preconditionFailure("\(bound.name) succeeded without its handler") }
      return result
    }
  }
}

/// The request of an endpoint without fields.
package struct EmptyRequest: Request {
  package init() {}
  package static var fields: [Field<EmptyRequest>] { [] }
}
