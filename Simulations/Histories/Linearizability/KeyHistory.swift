/// The operations on one key, prepared for the search.
///
/// *Definite* operations must have taken effect: completed ones, and unknown writes of a unique
/// value that a client read, which also reveals their version. Other unknown writes are *possible*.
/// Equal possible writes are interchangeable, so each equivalence class is consumed in call order.
struct KeyHistory {
  struct DefiniteOperation {
    var step: RegisterStep
    let call: UInt64
    /// `nil` for an unknown write that was observed.
    let returned: UInt64?
    /// The index of the record.
    let record: Int
    /// The rank of the write by its version, among those of known version; -1 for others.
    var rank: Int32 = -1
  }

  struct WriteClass {
    var step: RegisterStep
    /// Calls in ascending order, with the record of each.
    var calls: [(call: UInt64, record: Int)]
  }

  /// In the order of calls.
  private(set) var definite: [DefiniteOperation] = []
  private(set) var possibleWrites: [WriteClass] = []
  /// For each known version, in ascending order: how many definite steps require it.
  private(set) var dependents: [Int32] = []
  /// The version index of each write, by rank.
  private(set) var versionIndices: [Int32] = []
  /// Classes that may happen at any version.
  private(set) var unversionedClasses: [Int] = []
  /// Classes that require a version, in the order of the versions.
  private(set) var versionedClasses: [(version: UInt64, group: Int)] = []
  /// The `versionedClasses` classes worth trying after a write of unknown version: no known write
  /// has their required version, and their effect is observable.
  private(set) var observableClasses: [(version: UInt64, group: Int)] = []
  /// For each known version, whether a definite write has it.
  private(set) var isWritten: [Bool] = []
  /// The interned values, by number.
  private(set) var values: [String] = []

  /// `records` holds the indices in `history` of the key's records.
  init(_ records: [Int], of history: [HistoryRecord]) {
    var numbers: [[UInt8]: Int32] = [:]
    var unknownWrites: [DefiniteOperation] = []
    for index in records {
      let record = history[index]
      guard let step = step(of: record, &numbers) else { continue }
      let isUnknown = record.result == .unknown
      let entry = DefiniteOperation(
        step: step, call: record.call, returned: isUnknown ? nil : record.returned, record: index)
      if isUnknown { unknownWrites.append(entry) } else { definite.append(entry) }
    }
    resolve(unknownWrites)
    definite.sort { ($0.call, $0.record) < ($1.call, $1.record) }
    rank()
  }

  /// Determines which unknown writes must have taken effect, and groups the rest into classes.
  private mutating func resolve(_ unknownWrites: [DefiniteOperation]) {
    guard !unknownWrites.isEmpty else { return }
    var writers = [Int](repeating: 0, count: values.count)
    var readVersions = [UInt64?](repeating: nil, count: values.count)
    for entry in definite + unknownWrites {
      if case .write(let value) = entry.step.effect { writers[Int(value)] += 1 }
    }
    for entry in definite {
      if case .present(let value?, let version?) = entry.step.requirement {
        readVersions[Int(value)] = readVersions[Int(value)] ?? version
      }
    }
    var classes: [RegisterStep: Int] = [:]
    for var entry in unknownWrites.sorted(by: { ($0.call, $0.record) < ($1.call, $1.record) }) {
      if case .write(let value) = entry.step.effect {
        if let version = readVersions[Int(value)], writers[Int(value)] == 1 {
          entry.step.version = version
          definite.append(entry)
          continue
        }
        if readVersions[Int(value)] == nil { entry.step.effect = .write(Register.unseen) }
      }
      let invocation = (call: entry.call, record: entry.record)
      if let index = classes[entry.step] {
        possibleWrites[index].calls.append(invocation)
      } else {
        classes[entry.step] = possibleWrites.count
        possibleWrites.append(WriteClass(step: entry.step, calls: [invocation]))
      }
    }
  }

  /// Numbers the known versions, and the writes that have one, in ascending order.
  private mutating func rank() {
    let writes = definite.indices.filter { definite[$0].step.version != nil }
      .sorted { (definite[$0].step.version ?? 0, $0) < (definite[$1].step.version ?? 0, $1) }
    var versions = definite.compactMap(\.step.requiredVersion)
    versions += writes.compactMap { definite[$0].step.version }
    versions.sort()
    var indexOf: [UInt64: Int32] = [:]
    for version in versions where indexOf[version] == nil {
      indexOf[version] = Int32(indexOf.count)
    }
    dependents = [Int32](repeating: 0, count: indexOf.count)
    for index in definite.indices {
      definite[index].step.versionIndex = definite[index].step.version.flatMap { indexOf[$0] } ?? -1
      guard let required = definite[index].step.requiredVersion.flatMap({ indexOf[$0] }) else {
        continue
      }
      definite[index].step.requiredIndex = required
      dependents[Int(required)] += 1
    }
    isWritten = [Bool](repeating: false, count: indexOf.count)
    for (rank, index) in writes.enumerated() {
      isWritten[Int(definite[index].step.versionIndex)] = true
      definite[index].rank = Int32(rank)
      versionIndices.append(definite[index].step.versionIndex)
    }
    for index in possibleWrites.indices {
      if let version = possibleWrites[index].step.requiredVersion {
        possibleWrites[index].step.requiredIndex = indexOf[version] ?? -1
        versionedClasses.append((version, index))
      } else {
        unversionedClasses.append(index)
      }
    }
    versionedClasses.sort { ($0.version, $0.group) < ($1.version, $1.group) }
    observableClasses = versionedClasses.filter { _, group in
      let step = possibleWrites[group].step
      let isTaken = step.requiredIndex >= 0 && isWritten[Int(step.requiredIndex)]
      return !isTaken && step.effect != .write(Register.unseen)
    }
  }
}

// MARK: - Steps

extension KeyHistory {
  /// Returns the record's register step; `nil` if it does not constrain the register.
  private mutating func step(
    of record: HistoryRecord, _ numbers: inout [[UInt8]: Int32]
  ) -> RegisterStep? {
    switch (record.operation, record.result) {
    case (_, .refused), (.get, .unknown): return nil
    case (.get, .value(let value, let version)):
      return RegisterStep(
        requirement: .present(value: number(of: value, &numbers), version: version))
    case (_, .absent): return RegisterStep(requirement: .absent)
    case (_, .conflict(let version)): return RegisterStep(requirement: Self.at(version))
    case (.put(let value), let result):
      return RegisterStep(
        requirement: .anything, effect: .write(number(of: value, &numbers)),
        version: Self.version(result))
    case (.compareAndSet(let expected, let value), let result):
      return RegisterStep(
        requirement: Self.at(expected), effect: .write(number(of: value, &numbers)),
        version: Self.version(result))
    case (.delete(let expected), let result):
      return RegisterStep(
        requirement: .present(value: nil, version: expected), effect: .remove,
        version: Self.version(result))
    case (.get, _), (.lock, _), (.unlock, _), (.watch, _): return nil
    }
  }

  /// Returns the requirement that the register has this version; 0 means absent.
  private static func at(_ version: UInt64) -> RegisterStep.Requirement {
    version == 0 ? .absent : .present(value: nil, version: version)
  }

  private static func version(_ result: HistoryResult) -> UInt64? {
    switch result {
    case .written(let version): version
    case .deleted(let version): version
    case .unknown, .refused, .absent, .value, .conflict, .acquired, .held, .released, .lost,
      .observed:
      nil
    }
  }

  /// Interns a value by its bytes and returns its number.
  private mutating func number(of value: String, _ numbers: inout [[UInt8]: Int32]) -> Int32 {
    let bytes = Array(value.utf8)
    if let number = numbers[bytes] { return number }
    let number = Int32(values.count)
    numbers[bytes] = number
    values.append(value)
    return number
  }
}
