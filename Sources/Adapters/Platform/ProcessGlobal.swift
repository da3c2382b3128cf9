/// A global variable behind a lock, of which each process has its own. Simulated processes share
/// an address space, and so would share a plain static.
package final class ProcessGlobal<Value: Sendable>: Sendable {
  private final class Cell: Sendable {
    let value: Lock<Value>

    init(_ value: Value) { self.value = Lock(value) }
  }

  private let initialValue: Value
  private let cells = Lock<[Int32: Cell]>([:])

  package init(_ initialValue: Value) { self.initialValue = initialValue }

  /// Runs `body` on the calling process's value.
  package func withLock<Result: Sendable, Failure>(_ body: (inout Value) throws(Failure) -> Result)
    throws(Failure) -> Result
  {
    let process = System.processes.currentID
    let cell = cells.withLock { cells in
      let cell = cells[process] ?? Cell(initialValue)
      cells[process] = cell
      return cell
    }
    return try cell.value.withLock { (value) throws(Failure) in try body(&value) }
  }
}
