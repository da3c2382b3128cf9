internal import Primitives
internal import ServiceKit

/// Runs slow work once for all requests that need it at the same time.
final class SingleFlight {
  /// The requests that wait for the run in progress; `nil` if there is none.
  private var waiters: [(Result<Void, APIProblem>) -> Void]?

  /// Completes with the run in progress, or else starts one.
  func join(_ work: @escaping () throws(APIProblem) -> Deferred<Void>) -> Deferred<Void> {
    .later { [self] done in
      guard waiters == nil else {
        waiters?.append(done)
        return
      }
      waiters = [done]
      Deferred<Void>.run(
        { [self] result in
          for resume in waiters.take() ?? [] { resume(result) }
        }, work)
    }
  }
}
