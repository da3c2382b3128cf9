internal import CoreKit
internal import Primitives

/// The objects that one request has locked, shared by the copies of its context.
final class HeldObjects {
  var objects: Set<ObjectKey> = []
}

extension LaneWrite {
  /// Releases the request's locks.
  package func unlock() {
    guard let locks = context.locks, !locks.objects.isEmpty else { return }
    writer.inFlight.subtract(exchange(&locks.objects, with: []))
    // Wait conditions are checked at the end of an event loop iteration.
    backend.later {}
  }
}

extension LaneHandler {
  /// Runs a read-modify-write under node-local locks, which last until its write is stored or
  /// `work` ends. Unless they are required, it runs without them after half its remaining time.
  package func locking<Value>(
    _ objects: [ObjectKey], isRequired: Bool = true,
    _ work: @escaping (Self) throws(APIProblem) -> Deferred<Value>
  ) throws(APIProblem) -> Deferred<Value> {
    guard !objects.isEmpty else { return try work(self) }
    let locks = context.locks ?? HeldObjects()
    let writer = writer
    let backend = writer.backend
    let needed = Set(objects).subtracting(locks.objects)
    var call = self
    call.context.locks = locks
    let timeout = UInt64(context.remainingMilliseconds(at: backend.now)) / (isRequired ? 1 : 2)
    // Acquired only once the wait has begun: a wait that never begins could not release them.
    let acquired: Deferred<Void?> = .later { done in
      backend.wait(for: .request, until: backend.now + .milliseconds(timeout)) { () -> Void? in
        guard writer.inFlight.isDisjoint(with: needed) else { return nil }
        writer.inFlight.formUnion(needed)
        locks.objects.formUnion(needed)
        return ()
      } completion: {
        done(.success($0))
      }
      backend.later {}
    }
    return try acquired.then { [call] acquired throws(APIProblem) in
      guard acquired != nil || !isRequired else {
        throw .overloaded(1, "other requests are changing the same data")
      }
      return try Deferred.attempt { () throws(APIProblem) in try work(call) }.map {
        result throws(APIProblem) in
        call.writing.unlock()
        return try result.get()
      }
    }
  }
}
