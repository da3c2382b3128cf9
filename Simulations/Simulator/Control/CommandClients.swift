internal import ControlCore
internal import Histories
internal import NodeCore
internal import Primitives
internal import Records
internal import ScenarioLanguage

/// Closed-loop control plane clients that contend on a few keys. Some read and write keys, some
/// acquire locks with leases, and some watch. Lockers are agents, and the others the operator.
struct CommandClients {
  /// A client's workload.
  enum Role {
    case register
    case locker
    case watcher
  }

  struct Client {
    let role: Role
    /// The request in flight.
    var pending: PendingRequest?
    /// The node that last responded.
    var preferredNode: Int?
    /// The last version that it has seen of each key.
    var versions: [UInt64]
    /// A locker's lease, while it considers the lease valid.
    var lease: LeaseID?
    /// The lock that it believes it holds, and the fencing token.
    var hold: (key: Int, token: UInt64)?
    /// The revision through which a watcher has seen all changes.
    var watchRevision: UInt64 = 0
  }

  /// A request that awaits its response.
  struct PendingRequest {
    let request: ControlRequestID
    let node: Int
    let incarnation: UInt64
    let key: Int
    /// The history record; `nil` for requests that the history does not track.
    let handle: History.Handle?
    let deadline: Instant
    let calledAt: Instant
    /// Whether it must have no effect.
    let isIntrusion: Bool
  }

  /// A client's next action.
  struct Step {
    let action: CommandAction
    let key: Int
    let timeout: TimeSpan
    let choice: UInt64
  }

  static let leaseMilliseconds: UInt32 = 1_500

  /// The prefix of all key names.
  var prefix = "key-"
  let scenario: Scenario.Commands
  var clients: [Client] = []
  var history = History()
  /// Requests that timed out at the client, to which their nodes must still respond.
  var abandonedRequests = SortedMap<ControlRequestID, PendingRequest>()
  var random: Xoshiro256
  private var nextRequest: UInt64 = 1
  private var nextValue: UInt64 = 1

  init(_ scenario: Scenario, seed: UInt64) {
    self.scenario = scenario.commands
    random = Xoshiro256(seed: seed, purpose: "command clients")
    let roles =
      Array(repeating: Role.register, count: scenario.commands.count)
      + Array(repeating: .locker, count: scenario.commands.lockers)
      + Array(repeating: .watcher, count: scenario.commands.watchers)
    let versions = [UInt64](repeating: 0, count: scenario.commands.keys)
    clients = roles.map { Client(role: $0, pending: nil, versions: versions) }
  }

  /// The key or lock of a client's step.
  func name(_ client: Int, _ key: Int) -> String {
    clients[client].role == .locker ? "lock-\(key)" : "\(prefix)\(key)"
  }

  /// The agent as which a client acts; `nil` for the operator.
  func agent(of client: Int) -> AgentID? {
    clients[client].role == .locker ? AgentID(high: 0x10c, low: UInt64(client)) : nil
  }

  /// Returns a command of a locker against what another locker or the operator has, if any.
  mutating func intrusion(by client: Int) -> ControlOperation? {
    let victim = random.next(below: clients.count)
    let key = clients[victim].hold?.key ?? random.next(below: scenario.keys)
    guard victim != client, let name = ControlName(name(victim, key)) else { return nil }
    if clients[victim].role == .register { return .delete(key: name) }
    guard let lease = clients[victim].lease else { return nil }
    let operations: [ControlOperation] = [
      .revokeLease(lease), .renewLease(lease), .releaseLock(name: name, lease: lease),
      .put(key: name, value: [], lease: lease),
    ]
    return operations[random.next(below: operations.count)]
  }

  mutating func makeRequest() -> ControlRequestID {
    defer { nextRequest += 1 }
    return ControlRequestID(nextRequest)
  }

  /// Returns a random delay before a client's next operation.
  mutating func thinkTime() -> TimeSpan {
    let mean = 1_000_000_000 * UInt64(max(1, clients.count)) / scenario.perSecond
    return TimeSpan(nanoseconds: random.next(in: 0...(2 * mean)))
  }

  mutating func next(_ client: Int) -> Step {
    let timeout: TimeSpan = random.chance(Ratio(1, in: 20)) ? .milliseconds(40) : .seconds(3)
    switch clients[client].role {
    case .register:
      let key = random.next(below: scenario.keys)
      return Step(
        action: .register(registerOperation(client, key)), key: key, timeout: timeout,
        choice: random.next())
    case .locker:
      let key = clients[client].hold?.key ?? random.next(below: max(1, scenario.keys / 2))
      return Step(
        action: lockerAction(client), key: key, timeout: timeout, choice: random.next())
    case .watcher:
      return Step(
        action: .watch(after: clients[client].watchRevision), key: 0, timeout: timeout,
        choice: random.next())
    }
  }

  private mutating func registerOperation(_ client: Int, _ key: Int) -> HistoryOperation {
    let version = clients[client].versions[key]
    let value = "value \(nextValue)"
    nextValue += 1
    return switch random.next(below: 20) {
    case 0..<7: .get
    case 7..<13: .put(value: value)
    case 13..<18: .compareAndSet(expected: version, value: value)
    case 18: .delete(expected: nil)
    default: .delete(expected: version == 0 ? nil : version)
    }
  }

  private mutating func lockerAction(_ client: Int) -> CommandAction {
    guard let lease = clients[client].lease else { return .grant }
    guard let hold = clients[client].hold else { return .lock(lease) }
    return switch random.next(below: 4) {
    case 0: .renew(lease)
    case 1: .lock(lease)
    default: .unlock(lease, token: hold.token)
    }
  }
}

/// A client's request.
enum CommandAction {
  /// Reads or writes a key.
  case register(HistoryOperation)
  /// Requests a lease.
  case grant
  /// Renews the lease.
  case renew(LeaseID)
  /// Tries to acquire the lock, without waiting.
  case lock(LeaseID)
  /// Releases the lock.
  case unlock(LeaseID, token: UInt64)
  /// Reads key changes from the node's applied state.
  case watch(after: UInt64)
  /// Submits a command that the client has no right to. The history omits it, so the checks of
  /// linearizability and of locks fail if it takes effect, even without a response.
  case intrude(ControlOperation)

  var isIntrusion: Bool { if case .intrude = self { true } else { false } }

  /// The operation to record in the history, if any.
  var operation: HistoryOperation? {
    switch self {
    case .register(let operation): operation
    case .lock: .lock
    case .unlock(_, let token): .unlock(token: token)
    case .grant, .renew, .watch, .intrude: nil
    }
  }
}
