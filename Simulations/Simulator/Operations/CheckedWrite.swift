internal import ControlCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState
internal import Wire

/// One write of a `WriteKind` at one node and level: the client that a kind's requests go through.
///
/// A class because its requests complete later, in closures.
final class CheckedWrite {
  /// The progress of the write.
  enum State: Equatable {
    case waiting
    case acknowledged
    /// The node reported that it wrote nothing, so a client retries.
    case rejected
    case failed(String)
  }

  unowned let world: World
  let kind: WriteKind
  /// The index of the home node.
  let node: Int
  /// The consistency level; `nil` for `ordered`.
  let level: WriteLevel?
  /// A number that no other write of the run has, for its ids and names.
  let number: UInt64
  private let incarnation: UInt64
  private(set) var state = State.waiting

  /// Starts the write at a running node.
  @discardableResult
  init(_ kind: WriteKind, level: WriteLevel?, at node: Int, in world: World) {
    self.world = world
    self.kind = kind
    self.node = node
    self.level = level
    incarnation = world.nodes[node].incarnation
    world.operations.writeCount += 1
    number = world.operations.writeCount
    kind.write(self)
  }

  /// A description for reports.
  var name: String {
    "\(kind.name) \(number) at level \(level?.rawValue ?? "ordered") of node \(node + 1)"
  }

  /// Whether the node's process ended before it replied.
  var isInterrupted: Bool {
    state == .waiting
      && (!world.nodes[node].isAlive || world.nodes[node].incarnation != incarnation)
  }

  /// An identifier that no other write uses.
  func identifier<Kind>() -> Identifier<Kind> { Identifier(high: 0x09e5, low: number) }

  /// The node's wall clock, in milliseconds since 1970.
  var milliseconds: UInt64 { world.nodes[node].wallMilliseconds(at: world.now) }

  /// Writes operations to the node's lane, and calls `next` when they reach the level.
  func submit(_ operations: [SwarmOperation], then next: @escaping () -> Void) {
    guard let level else { preconditionFailure("\(kind.name) has no level for a lane") }
    for operation in operations {
      precondition(operation.validate() == nil, "\(kind.name) makes an invalid operation")
    }
    world.submit(operations, level, within: kind.timeout, to: node) { outcome in
      switch outcome {
      case .reached: next()
      case .overloaded: self.reject()
      case .undecided: self.fail("it timed out")
      }
    }
  }

  /// Submits a Raft command, and calls `next` when it is applied.
  func command(_ operation: ControlOperation, then next: @escaping (ControlOutcome) -> Void) {
    world.submitCommand(operation, within: kind.timeout, at: node) { reply in
      switch reply {
      case .result(let result) where !result.isRefused: next(result.outcome)
      case .overloaded: self.reject()
      case .result, .answer, .unknown, .unavailable, .votersMissing: self.fail("\(reply)")
      }
    }
  }

  /// Marks the write acknowledged. `isReadable` must eventually hold on every member.
  func acknowledge(
    by checker: Checker = .nothingAcknowledgedIsLost,
    _ isReadable: @escaping (SimulatedNode) -> Bool,
    describe: ((SimulatedNode) -> String)? = nil
  ) {
    state = .acknowledged
    world.operations.acknowledged.append(
      CheckedWriteLog.AcknowledgedWrite(
        name: name, node: node, level: level, checker: checker, isReadable: isReadable,
        describe: describe))
  }

  /// Marks the write acknowledged, with a check of the live tables.
  func acknowledge(inTables isReadable: @escaping (LiveTables) -> Bool) {
    acknowledge { node in node.withSwarm { isReadable($0.tables) } == true }
  }

  /// Marks the write acknowledged, with a check of the control plane.
  func acknowledge(
    _ query: ControlQuery, _ isExpected: @escaping (ControlQueryResult.Content) -> Bool
  ) {
    acknowledge { node in
      node.withMachine { isExpected($0.control.state.evaluate(query).content) } ?? false
    }
  }

  /// Ends the write with nothing written.
  func reject() { state = .rejected }

  /// Ends the write without success.
  func fail(_ reason: String) { state = .failed(reason) }
}
