/// What a request comes to: a result that is there, or one that comes when a wait has ended.
///
/// Whoever handles a request returns one of these or throws a problem: nobody can forget to answer,
/// or answer twice. What is later begins only when somebody has taken note that the request waits.
@usableFromInline
package enum Deferred<Value> {
  /// The result.
  case now(Value)
  /// Begins the wait. The closure given to it is called once, in a later turn of the loop.
  case later((@escaping (Result<Value, APIProblem>) -> Void) -> Void)

  /// Goes on with the result.
  @inlinable
  package func then<Next>(
    _ next: @escaping (Value) throws(APIProblem) -> Deferred<Next>
  ) throws(APIProblem) -> Deferred<Next> {
    switch self {
    case .now(let value): return try next(value)
    case .later(let begin):
      return .later { done in
        begin { result in
          Deferred<Next>.run(done) { () throws(APIProblem) in try next(try result.get()) }
        }
      }
    }
  }

  /// Makes something else of the result.
  @inlinable
  package func map<Next>(
    _ make: @escaping (Value) throws(APIProblem) -> Next
  ) throws(APIProblem) -> Deferred<Next> {
    // Not by `then`: a request passes five of these, and each step is looked up and allocated.
    switch self {
    case .now(let value): return .now(try make(value))
    case .later(let begin):
      return .later { done in
        begin { result in
          do throws(APIProblem) {
            done(.success(try make(try result.get())))
          } catch {
            done(.failure(error))
          }
        }
      }
    }
  }

  /// Runs `make`, and goes on with its value or its problem.
  @inlinable
  package static func attempt(
    _ make: () throws(APIProblem) -> Deferred<Value>
  ) -> Deferred<Result<Value, APIProblem>> {
    do throws(APIProblem) {
      switch try make() {
      case .now(let value): return .now(.success(value))
      case .later(let begin): return .later { done in begin { done(.success($0)) } }
      }
    } catch {
      return .now(.failure(error))
    }
  }

  /// Runs `make`, and gives `done` its value or its problem, now or later.
  @inlinable
  package static func run(
    _ done: @escaping (Result<Value, APIProblem>) -> Void,
    _ make: () throws(APIProblem) -> Deferred<Value>
  ) {
    do throws(APIProblem) {
      switch try make() {
      case .now(let value): done(.success(value))
      case .later(let begin): begin(done)
      }
    } catch {
      done(.failure(error))
    }
  }

  /// Runs steps at the same time, and gives their values or the first problem.
  package static func all(_ steps: [Deferred<Value>]) -> Deferred<[Value]> {
    guard steps.contains(where: { if case .later = $0 { true } else { false } }) else {
      return .now(steps.compactMap { if case .now(let value) = $0 { value } else { nil } })
    }
    return .later { done in
      var results = [Result<Value, APIProblem>?](repeating: nil, count: steps.count)
      for (index, step) in steps.enumerated() {
        let collect = { (result: Result<Value, APIProblem>) in
          results[index] = result
          guard results.allSatisfy({ $0 != nil }) else { return }
          done(
            Result { () throws(APIProblem) in
              try results.compactMap { $0 }.map { result throws(APIProblem) in try result.get() }
            })
        }
        run(collect) { step }
      }
    }
  }
}
