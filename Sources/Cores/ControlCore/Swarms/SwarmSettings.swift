/// The purpose of a swarm, which selects its default settings and its stage for hand-offs.
package enum SwarmEnvironment: UInt8, CaseIterable, Sendable {
  case production, staging, testing, development, research

  /// The environment that receives this one's hand-offs.
  package var nextStage: SwarmEnvironment? {
    switch self {
    case .development: .testing
    case .testing: .staging
    case .staging: .production
    case .production, .research: nil
    }
  }

  /// Whether its swarms are encrypted by default, where hosts have master keys.
  package var prefersEncryption: Bool { self == .production || self == .staging }

  /// The recovery time objective in seconds.
  package var recoverySeconds: UInt64 {
    switch self {
    case .production: 900
    case .staging: 1_800
    case .development: 7_200
    case .testing: 14_400
    case .research: 86_400
    }
  }

  /// The interval between full backups in seconds.
  package var fullBackupSeconds: UInt64 { self == .testing || self == .research ? 604_800 : 86_400 }
}

/// The isolation level of a swarm, which limits its peerings.
package enum SwarmIsolation: UInt8, CaseIterable, Sendable {
  case strict, moderate, loose
}

/// A kind of exchange between two swarms. All but `read` are kinds of messages.
package enum PeeringKind: UInt8, CaseIterable, Sendable {
  case read, handoff, sync, share, notify

  /// Whether the isolation levels and stages of two swarms allow it.
  package func isAllowed(from source: SwarmSettings, to target: SwarmSettings) -> Bool {
    let isNext = source.environment.nextStage == target.environment
    let isStrict = source.isolation == .strict || target.isolation == .strict
    return switch self {
    case .read: !isStrict && (source.isolation == .loose || target.isolation == .moderate)
    case .handoff: isNext
    case .sync, .share: !isStrict && source.isolation == .moderate
    case .notify: !isStrict || isNext || target.environment.nextStage == source.environment
    }
  }
}

/// A numeric setting of a swarm that can be changed. The case is its name in the API.
package enum SwarmOption: UInt8, CaseIterable, Sendable {
  case priority, maxAgents, memoryBytes, maxMemoryBytes, diskBytes, backupEverySeconds
  case autoscale, scaleIntervalSeconds, scaleCooldownSeconds, encrypted

  /// Whether the setting is Boolean.
  package var isFlag: Bool { range == 0...1 }

  /// The valid values.
  package var range: ClosedRange<UInt64> {
    switch self {
    case .priority: 1...5
    case .maxAgents: 0...1_000_000_000
    case .memoryBytes, .maxMemoryBytes: 1 << 20...1 << 50
    case .diskBytes: 0...1 << 50
    case .backupEverySeconds: 1...604_800
    case .autoscale, .encrypted: 0...1
    case .scaleIntervalSeconds: 1...3_600
    case .scaleCooldownSeconds: 1...86_400
    }
  }
}

/// A new value for one setting of a swarm.
package struct SwarmOptionValue: Hashable, Sendable {
  package let option: SwarmOption
  package let value: UInt64

  package init(_ option: SwarmOption, _ value: UInt64) {
    self.option = option
    self.value = value
  }
}

/// The settings that the operator has chosen for a swarm.
package struct SwarmSettings: Hashable, Sendable {
  /// The valid quotas of the key-value store.
  package static let controlBytesRange: ClosedRange<UInt64> = 1 << 10...32 << 20

  package var environment: SwarmEnvironment
  package var isolation: SwarmIsolation
  /// The quota of the swarm's key-value store.
  package var controlBytes: UInt64 = 1 << 20
  private var values: [UInt64]

  /// Creates the preset of an environment, whose memory budgets are 96ths of a host's RAM.
  package init(_ environment: SwarmEnvironment, hostMemoryBytes: UInt64 = 0) {
    let preset:
      (SwarmIsolation, priority: UInt64, agents: UInt64, memory: UInt64, minutes: UInt64) =
        switch environment {
        case .production: (.strict, 1, 20, 12, 5)
        case .development: (.moderate, 2, 16, 10, 15)
        case .testing: (.moderate, 3, 12, 8, 30)
        case .research: (.loose, 4, 16, 10, 60)
        case .staging: (.strict, 5, 10, 6, 20)
        }
    let share = max(hostMemoryBytes / 96, 1 << 20)
    (self.environment, isolation) = (environment, preset.0)
    values = SwarmOption.allCases.map { option in
      switch option {
      case .priority: preset.priority
      case .maxAgents: preset.agents
      case .memoryBytes: preset.memory * share
      case .maxMemoryBytes: (preset.memory + 4) * share
      case .diskBytes, .autoscale, .encrypted: 0
      case .backupEverySeconds: preset.minutes * 60
      case .scaleIntervalSeconds: 30
      case .scaleCooldownSeconds: 300
      }
    }
  }

  /// The value of a setting.
  package internal(set) subscript(option: SwarmOption) -> UInt64 {
    get { values[Int(option.rawValue)] }
    set { values[Int(option.rawValue)] = newValue }
  }

  /// Whether hosts need a master key, and backups a recipient.
  package var isEncrypted: Bool { self[.encrypted] == 1 }

  /// The swarm's share of a busy node, from 1 to 16.
  package var weight: Int { 32 >> Int(self[.priority]) }

  /// Whether every value is in its range, and the memory budget is not above its maximum.
  package var isValid: Bool {
    SwarmOption.allCases.allSatisfy { $0.range.contains(self[$0]) }
      && self[.memoryBytes] <= self[.maxMemoryBytes]
      && SwarmSettings.controlBytesRange.contains(controlBytes)
  }

  /// Applies changes. If only one memory bound is set, the other is adjusted to stay consistent.
  package mutating func apply(_ changes: [SwarmOptionValue]) {
    for change in changes { self[change.option] = change.value }
    if !changes.contains(where: { $0.option == .maxMemoryBytes }) {
      self[.maxMemoryBytes] = max(self[.maxMemoryBytes], self[.memoryBytes])
    } else if !changes.contains(where: { $0.option == .memoryBytes }) {
      self[.memoryBytes] = min(self[.maxMemoryBytes], self[.memoryBytes])
    }
  }
}
