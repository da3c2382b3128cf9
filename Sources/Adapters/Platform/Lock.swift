internal import Glibc

/// A value behind a mutex of the `Scheduler`. Unlike with the standard library's, the scheduler
/// knows who waits for it, so it may be held during I/O.
///
/// Safe: the value is touched only while the mutex is held.
public struct Lock<Value: ~Copyable>: ~Copyable, @unchecked Sendable {
  @usableFromInline let handle: LockHandle
  @usableFromInline let value: UnsafeMutablePointer<Value>

  /// Guards `value`.
  public init(_ initialValue: consuming sending Value) {
    handle = LockHandle()
    value = .allocate(capacity: 1)
    value.initialize(to: initialValue)
  }

  deinit {
    value.deinitialize(count: 1).deallocate()
    handle.address.deallocate()
  }

  /// Runs `body` on the value. The lock is not recursive.
  @inlinable public func withLock<Result: ~Copyable, Failure>(
    _ body: (inout sending Value) throws(Failure) -> sending Result
  ) throws(Failure) -> sending Result {
    handle.lock()
    defer { handle.unlock() }
    return try body(&value.pointee)
  }
}

@usableFromInline struct LockHandle {
  let address: UnsafeMutableRawPointer

  init() {
    let mutex = Scheduler.RawLock.allocate(capacity: 1)
    pthread_mutex_init(mutex, nil)
    address = UnsafeMutableRawPointer(mutex)
  }

  @usableFromInline func lock() { System.scheduler.lock(.init(OpaquePointer(address))) }
  @usableFromInline func unlock() { System.scheduler.unlock(.init(OpaquePointer(address))) }
}
