/// Lends a stored value to `body` without copying it.
///
/// Passing a class's property to a function copies it, since it could change during the call, and a
/// large value costs hundreds of retains. Here access is exclusive until `body` returns: using the
/// property inside `body` traps.
func lend<Value, Result>(
  _ value: inout Value, to body: (borrowing Value) -> Result
) -> Result {
  body(value)
}
