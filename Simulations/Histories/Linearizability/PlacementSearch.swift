/// A search for a linearization of one key's operations. To *place* an operation is to append it to
/// the order.
///
/// A depth-first search in the manner of Wing and Gong: the next operation in the order must have
/// been called before the first return among those not placed. Visited configurations are memoized
/// (Lowe). Four rules prune the search without changing its result:
///
/// 1. An operation that can happen now and changes nothing is placed at once: any valid order that
///    places it later stays valid if it is moved here.
/// 2. Writes of known version are placed in the order of their versions.
/// 3. A write does not replace or pass a version that definite operations still have to see.
/// 4. An unknown write is not followed by an unconditional one: the order would also be valid
///    without the unknown write.
struct PlacementSearch {
  /// A definite operation by its index, or `-1 - class` for one of a possible class.
  private typealias Choice = Int32

  private struct Frame {
    let choice: Choice
    let register: Register
    let isAfterPossible: Bool
    /// The start index of this choice's alternatives, which end where the next frame's begin.
    let alternatives: Int
  }

  /// Placements that a dead end keeps for its explanation.
  static let lastMax = 8

  /// The limit on memoized configurations, about 150 bytes each.
  static let configurationsMax = 1_000_000

  private let history: KeyHistory
  private var events: EventList
  private var register = Register()
  private var dependents: [Int32]
  private var usedCounts: [Int32]
  private var placedWrites = 0
  private var placedCount = 0
  private var isAfterPossible = false

  private var frames: [Frame] = []
  private var alternatives: [Choice] = []
  private var candidates: [Int32] = []
  private var visited: Set<[UInt64]> = []
  private var deadEnd = DeadEnd()
  /// The configurations examined, each weighted by its number of candidates.
  private(set) var steps = 0

  init(_ history: KeyHistory) {
    self.history = history
    events = EventList(history.definite)
    dependents = history.dependents
    usedCounts = [Int32](repeating: 0, count: history.possibleWrites.count)
  }

  /// Searches, with at most about `stepsMax` steps.
  mutating func run(stepsMax: Int) -> Outcome {
    while placedCount < history.definite.count {
      guard steps < stepsMax, visited.count < Self.configurationsMax else { return .exhausted }
      let firstReturn = events.candidates(into: &candidates)
      steps += 1 + candidates.count
      if let read = candidates.first(where: { isEnabledRead(Int($0)) }) {
        place(read, alternatives: alternatives.count)
        continue
      }
      let start = alternatives.count
      if !wasVisited(firstReturn) { collectAlternatives(until: firstReturn) }
      if start == alternatives.count {
        recordDeadEnd()
        guard backtrack() else { return .stuck(deadEnd) }
      } else {
        // Alternatives are popped from the end, so reverse them to try the first one first.
        alternatives[start...].reverse()
        place(alternatives.removeLast(), alternatives: start)
      }
    }
    return .placed
  }
}

// MARK: - Choices

extension PlacementSearch {
  /// Whether the operation can happen now and changes nothing (rule 1).
  private func isEnabledRead(_ index: Int) -> Bool {
    let step = history.definite[index].step
    return step.effect == .none && step.applied(to: register) == register
  }

  private mutating func collectAlternatives(until firstReturn: Int?) {
    for index in candidates where canPlace(history.definite[Int(index)]) {
      alternatives.append(index)
    }
    let end = firstReturn.flatMap { history.definite[$0].returned } ?? .max
    if register.value != Register.absent {
      // Try only the classes whose required version the register can have.
      let groups = register.isExact ? history.versionedClasses : history.observableClasses
      var (low, high) = (0, groups.count)
      while low < high {
        let middle = (low + high) / 2
        if groups[middle].version < register.version { low = middle + 1 } else { high = middle }
      }
      while low < groups.count, !register.isExact || groups[low].version == register.version {
        collect(groups[low].group, until: end)
        low += 1
      }
    }
    for group in history.unversionedClasses { collect(group, until: end) }
  }

  private mutating func collect(_ group: Int, until end: UInt64) {
    steps += 1
    let writeClass = history.possibleWrites[group]
    let count = Int(usedCounts[group])
    guard count < writeClass.calls.count, writeClass.calls[count].call <= end,
      canPlace(writeClass.step, isDefinite: false)
    else { return }
    alternatives.append(-1 - Int32(group))
  }

  private func canPlace(_ operation: KeyHistory.DefiniteOperation) -> Bool {
    if operation.rank >= 0 {
      guard operation.rank == placedWrites else { return false }  // Rule 2.
      let own = operation.step.requiredIndex
      for index in lastVersionIndex..<Int(operation.step.versionIndex) {
        guard dependents[index] == (own == index ? 1 : 0) else { return false }  // Rule 3.
      }
    }
    // An unknown write cannot have the version of a known write.
    let required = Int(operation.step.requiredIndex)
    if !register.isExact, required >= 0, history.isWritten[required] { return false }
    return canPlace(operation.step, isDefinite: true)
  }

  private func canPlace(_ step: RegisterStep, isDefinite: Bool) -> Bool {
    if isAfterPossible, step.requirement == .anything { return false }  // Rule 4.
    let index = register.versionIndex
    if step.effect != .none, index >= 0 {
      let own: Int32 = isDefinite && step.requiredIndex == index ? 1 : 0
      guard dependents[Int(index)] == own else { return false }  // Rule 3.
    }
    return step.applied(to: register) != nil
  }

  /// The version index of the last placed write of known version, or 0.
  private var lastVersionIndex: Int {
    placedWrites > 0 ? Int(history.versionIndices[placedWrites - 1]) : 0
  }

  /// Returns whether this configuration was visited, and memoizes it if not.
  ///
  /// The placed operations are exactly the non-candidates called before the first remaining return,
  /// so the candidates and that return identify the set.
  private mutating func wasVisited(_ firstReturn: Int?) -> Bool {
    // With nothing to backtrack to, this configuration cannot recur; with nothing memoized, it is
    // new.
    guard !alternatives.isEmpty || !visited.isEmpty else { return false }
    var key: [UInt64] = []
    key.reserveCapacity(candidates.count + 8)
    key.append(firstReturn.map { UInt64($0) } ?? .max)
    key.append(register.version)
    let isExact: UInt64 = register.isExact ? 1 : 0
    let isAfter: UInt64 = isAfterPossible ? 2 : 0
    key.append(UInt64(UInt32(bitPattern: register.value)) << 2 | isExact | isAfter)
    key.append(UInt64(UInt32(bitPattern: register.versionIndex)) << 32 | UInt64(candidates.count))
    for candidate in candidates { key.append(UInt64(candidate)) }
    for (group, count) in usedCounts.enumerated() where count > 0 {
      key.append(UInt64(group) << 32 | UInt64(count))
    }
    return !visited.insert(key).inserted
  }
}

// MARK: - Moves

extension PlacementSearch {
  private mutating func place(_ choice: Choice, alternatives start: Int) {
    frames.append(
      Frame(
        choice: choice, register: register, isAfterPossible: isAfterPossible, alternatives: start))
    if choice < 0 {
      let group = Int(-1 - choice)
      apply(history.possibleWrites[group].step)
      usedCounts[group] += 1
      isAfterPossible = true
      return
    }
    let operation = history.definite[Int(choice)]
    apply(operation.step)
    if operation.step.requiredIndex >= 0 { dependents[Int(operation.step.requiredIndex)] -= 1 }
    if operation.rank >= 0 { placedWrites += 1 }
    isAfterPossible = false
    placedCount += 1
    events.lift(Int(choice))
  }

  private mutating func apply(_ step: RegisterStep) {
    guard let next = step.applied(to: register) else {
      preconditionFailure("\(step) was chosen for \(register)")
    }
    register = next
  }

  /// Undoes placements until one has an alternative, and places that. Returns `false` if none has.
  private mutating func backtrack() -> Bool {
    while let frame = frames.popLast() {
      undo(frame)
      if frame.alternatives < alternatives.count {
        place(alternatives.removeLast(), alternatives: frame.alternatives)
        return true
      }
    }
    return false
  }

  private mutating func undo(_ frame: Frame) {
    register = frame.register
    isAfterPossible = frame.isAfterPossible
    if frame.choice < 0 {
      usedCounts[Int(-1 - frame.choice)] -= 1
      return
    }
    let operation = history.definite[Int(frame.choice)]
    events.unlift(Int(frame.choice))
    placedCount -= 1
    if operation.rank >= 0 { placedWrites -= 1 }
    if operation.step.requiredIndex >= 0 { dependents[Int(operation.step.requiredIndex)] += 1 }
  }

  private mutating func recordDeadEnd() {
    guard placedCount > deadEnd.placedCount else { return }
    deadEnd.placedCount = placedCount
    deadEnd.register = register
    deadEnd.placedWrites = placedWrites
    deadEnd.candidates = candidates
    deadEnd.last = lastRecords()
  }

  /// The records of the last placements, the possible ones included.
  private func lastRecords() -> [Int] {
    var usedCounts = self.usedCounts
    var records: [Int] = []
    for frame in frames.reversed().prefix(Self.lastMax) {
      if frame.choice >= 0 {
        records.append(history.definite[Int(frame.choice)].record)
      } else {
        let group = Int(-1 - frame.choice)
        usedCounts[group] -= 1
        records.append(history.possibleWrites[group].calls[Int(usedCounts[group])].record)
      }
    }
    return records.reversed()
  }
}
