/// Carries a loop-bound object through other threads that must not touch it.
///
/// Safe: the object is reached only inside closures that run on the loop's own thread, posted
/// through `LoopHandle`; other threads copy and drop a weak reference, which is atomic. Being weak,
/// it never makes another thread the last owner, so the object is deinitialized on the loop's
/// thread.
package struct LoopBound<Value: AnyObject>: @unchecked Sendable {
  /// The object, on the loop's thread.
  package private(set) weak var value: Value?

  package init(_ value: Value) {
    self.value = value
  }
}
