import ControlCore
import Primitives
import Records

/// A generator of conflicting commands: few keys, leases and locks, and several senders that retry,
/// skip acknowledgements, send stale commands and restart.
struct CommandGenerator {
  private struct Sender {
    var session: ControlSession
    var sequence: UInt64 = 0
    var acknowledged: UInt64 = 1
    var sent: [ControlCommand] = []
  }

  private var random: Xoshiro256
  private var senders: [Sender] = []
  private var leases: [LeaseID] = []
  private var versions: [UInt64] = [1]
  /// The most recent lock requests.
  private var lockRequests: [(name: ControlName, lease: LeaseID)] = []
  private var nextSession: UInt64 = 1
  /// The active protocol version, as observed in results.
  private var protocolVersion: UInt64 = 1

  init(seed: UInt64) {
    random = Xoshiro256(seed: seed, purpose: "commands")
    for _ in 0..<5 { senders.append(newSender(at: 0)) }
  }

  static let names: [ControlName] = [
    "a", "a/1", "a/2", "a/1/long name with spaces", "b", "b/ü", "b/漢字", "c", "zz",
  ].compactMap { ControlName($0) }

  static let nodes: [NodeID] = (1...5).map { NodeID(key: Digest(words: $0, 0, 0, 7)) }

  private mutating func newSender(at index: UInt64) -> Sender {
    nextSession += 1
    let number = nextSession &* 0x9e37_79b9_7f4a_7c15
    return Sender(session: ControlSession(number: number, openedAt: index))
  }

  /// Processes a result as a client does: if the session of the command at `index` has expired, its
  /// sender opens a new one.
  mutating func observe(_ result: ControlResult, of command: ControlCommand, at index: UInt64) {
    if result.outcome == .refused(.sessionExpired) || result.outcome == .refused(.stale) {
      for senderIndex in senders.indices where senders[senderIndex].session == command.session {
        senders[senderIndex] = newSender(at: index)
      }
    }
    switch command.operation.unwrapped {
    case .acquireLock(let name, let lease, _), .awaitLock(let name, let lease, _):
      lockRequests.append((name, lease))
      if lockRequests.count > 6 { lockRequests.removeFirst() }
    case .setSetting(.rules, let value) where result.outcome == .settingChanged:
      protocolVersion = max(protocolVersion, value)
    default: break
    }
    if case .leaseEnded(let lease, _, _) = result.outcome {
      leases.removeAll { $0 == lease }
      lockRequests.removeAll { $0.lease == lease }
    }
    if case .releaseLock(let name, let lease, _) = command.operation.unwrapped {
      lockRequests.removeAll { $0.name == name && $0.lease == lease }
    }
    versions.append(result.revision)
    if versions.count > 12 { versions.removeFirst() }
    if case .leaseGranted(let lease, _) = result.outcome {
      leases.append(lease)
      if leases.count > 6 { leases.removeFirst() }
    }
  }

  /// Returns the command to apply at `index`.
  mutating func next(index: UInt64) -> ControlCommand {
    if random.chance(Ratio(1, in: 3)) { return ControlCommand(operation: operation()) }
    let senderIndex = random.next(below: senders.count)
    if random.chance(Ratio(1, in: 60)) { senders[senderIndex] = newSender(at: index - 1) }
    if random.chance(Ratio(1, in: 200)) {
      // A session that may already have expired.
      senders[senderIndex].session = ControlSession(
        number: random.next(), openedAt: random.next(below: index))
    }
    if random.chance(Ratio(1, in: 5)), !senders[senderIndex].sent.isEmpty {
      let sent = senders[senderIndex].sent
      return sent[random.next(below: sent.count)]
    }
    senders[senderIndex].sequence += 1 + (random.chance(Ratio(1, in: 20)) ? 2 : 0)
    let sequence = senders[senderIndex].sequence
    if random.chance(Ratio(1, in: 2)) {
      senders[senderIndex].acknowledged = random.next(
        in: senders[senderIndex].acknowledged...sequence)
    }
    // A late retry never needs an inactive protocol version, because the version only increases.
    let name: Identifier<ControlIdempotency>? =
      random.chance(Ratio(1, in: 4)) ? Identifier(high: 9, low: random.next(below: 300)) : nil
    let command = ControlCommand(
      session: senders[senderIndex].session, sequence: sequence,
      acknowledgedBelow: senders[senderIndex].acknowledged, idempotency: name,
      operation: operation())
    senders[senderIndex].sent.append(command)
    if senders[senderIndex].sent.count > 8 { senders[senderIndex].sent.removeFirst() }
    return command
  }

  private mutating func name() -> ControlName {
    CommandGenerator.names[random.next(below: CommandGenerator.names.count)]
  }

  private mutating func lease() -> LeaseID {
    let bogus = LeaseID(1 + random.next(below: 5)) ?? LeaseID(.max)
    guard let bogus, leases.isEmpty || random.chance(Ratio(1, in: 20)) else {
      return leases[random.next(below: leases.count)]
    }
    return bogus
  }

  private mutating func version() -> UInt64 { versions[random.next(below: versions.count)] }

  private mutating func value() -> [UInt8] {
    let count = random.next(below: 40)
    return (0..<count).map { _ in UInt8(truncatingIfNeeded: random.next()) }
  }

  private mutating func condition() -> ControlCondition {
    switch random.next(below: 8) {
    case 0: .mustBeAbsent
    case 1: .version(max(1, version()))
    default: .none
    }
  }

  /// Returns an operation of the operator or, once the version has owners, of one of two agents.
  mutating func operation() -> ControlOperation {
    let operation = operatorOperation()
    guard protocolVersion >= FirstVersion.accessControl, operation.subjects != nil, !once(in: 4)
    else { return operation }
    return .asAgent(AgentID(high: 0, low: random.next(in: 1...2)), operation)
  }

  private mutating func operatorOperation() -> ControlOperation {
    switch random.next(below: 33) {
    case 0...8:
      let lease = random.chance(Ratio(1, in: 2)) ? lease() : nil
      return .put(key: name(), value: value(), condition: condition(), lease: lease)
    case 9...10: return .delete(key: name())
    case 11: return .delete(key: name(), version: version())
    case 12...14:
      return .grantLease(ttlMilliseconds: UInt32(random.next(in: 400...90_000_000)))
    case 15...16: return .renewLease(lease())
    case 17: return .revokeLease(lease())
    case 18: return .expireLease(lease(), renewals: random.next(below: 3))
    case 19...21 where protocolVersion >= 2:
      return .awaitLock(
        name: CommandGenerator.names[random.next(below: 3)], lease: lease(),
        milliseconds: UInt32(random.next(in: 1...60_000)))
    case 19...24:
      return .acquireLock(
        name: CommandGenerator.names[random.next(below: 3)], lease: lease(),
        wait: random.chance(Ratio(3, in: 4)))
    case 25...27: return releaseOrCancel()
    case 28: return .setMember(node(), role: role())
    case 29: return .removeMember(node())
    case 30: return .restoreMember(node(), role: role())
    case 31:
      return protocolVersion >= 2 && random.chance(Ratio(3, in: 4))
        ? .pruneIdempotency(through: random.next(below: 600))
        : .setSetting(.rules, value: random.next(below: 5))
    default: return setting()
    }
  }

  private mutating func setting() -> ControlOperation {
    switch random.next(below: protocolVersion >= 4 ? 3 : 2) {
    case 0: .setSetting(.votersMax, value: random.next(below: 9))
    case 1: .setSetting(.egressBytesPerSecond, value: random.next(below: 200_000))
    default: .setSetting(.writesPerMinute, value: random.next(below: 3) * 600_000)
    }
  }

  /// Returns an operation that releases a lock or ends a wait, usually for a recent request.
  private mutating func releaseOrCancel() -> ControlOperation {
    var (name, lease) = (name(), lease())
    if !lockRequests.isEmpty, random.chance(Ratio(7, in: 8)) {
      (name, lease) = lockRequests[random.next(below: lockRequests.count)]
    }
    if protocolVersion >= 2, random.chance(Ratio(1, in: 3)) {
      return .endWait(
        name: name, lease: lease, wait: max(1, version()),
        isAbandoned: random.chance(Ratio(1, in: 2))
      )
    }
    return switch random.next(below: 5) {
    case 0: .cancelWait(name: name, lease: lease)
    case 1: .releaseLock(name: name, lease: lease, token: max(1, version()))
    default: .releaseLock(name: name, lease: lease)
    }
  }

  private mutating func node() -> NodeID {
    CommandGenerator.nodes[random.next(below: CommandGenerator.nodes.count)]
  }

  private mutating func role() -> ControlRole {
    ControlRole.allCases[random.next(below: ControlRole.allCases.count)]
  }

  /// Returns true with a probability of 1 in `count`.
  mutating func once(in count: UInt64) -> Bool { random.chance(Ratio(1, in: count)) }
}
