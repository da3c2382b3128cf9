package import Primitives

/// Metrics in the Prometheus text format 0.0.4.
///
/// Families are declared once, before their samples. Names that are neither the product's own nor
/// listed here, and samples without a family, are programmer errors.
package struct MetricsText: Sendable {
  /// The kinds of families.
  package enum Kind: String, Sendable {
    /// A value that only increases during the life of the process.
    case counter
    /// A number that rises and falls.
    case gauge
    /// Counts of observations in cumulative buckets.
    case histogram
  }

  /// A label's name and value.
  package typealias Label = (name: String, value: String)

  /// The prefix of the product's own metric names.
  package static let prefix = "swarmoracle_"
  /// Externally defined names: the standard process metrics and those of `CompatibilityMetrics`.
  package static let compatibilityNames: Set<String> = [
    "process_cpu_seconds_total", "process_resident_memory_bytes",
    "active_agents_total", "agent_response_duration_seconds", "consensus_accuracy_rate",
    "consensus_calculation_duration_seconds", "database_query_duration_seconds",
    "aragora_active_debates", "aragora_cpu_usage", "aragora_db_connections",
    "aragora_memory_bytes", "aragora_memory_limit_bytes", "aragora_request_duration_seconds",
    "aragora_request_total", "aragora_ws_connections",
  ]

  /// The text so far.
  package private(set) var bytes: [UInt8] = []
  private var family = ""
  private var families: Set<String> = []

  private let commonLabels: [Label]

  /// Creates an empty exposition that adds `labels` to every sample.
  package init(labels: [Label] = []) {
    commonLabels = labels
    bytes.reserveCapacity(16_384)
  }

  /// Starts the family `name`; its samples follow.
  package mutating func family(_ name: String, _ kind: Kind, _ help: String) {
    precondition(
      name.hasPrefix(MetricsText.prefix) || MetricsText.compatibilityNames.contains(name),
      "metric \(name) has a foreign name")
    precondition(families.insert(name).inserted, "metric \(name) is declared twice")
    family = name
    append("# HELP \(name) ")
    appendEscaped(help, quotes: false)
    append("\n# TYPE \(name) \(kind.rawValue)\n")
  }

  /// Adds a sample to the current family.
  package mutating func sample(_ value: UInt64, _ labels: [Label] = []) {
    start(suffix: "", labels)
    append("\(value)\n")
  }

  /// Adds a sample in millionths to the current family.
  package mutating func sample(millionths value: UInt64, _ labels: [Label] = []) {
    start(suffix: "", labels)
    append("\(FieldRule.decimalString(value))\n")
  }

  /// Adds a signed sample in thousandths to the current family.
  package mutating func sample(thousandths value: Int64, _ labels: [Label] = []) {
    start(suffix: "", labels)
    append("\(value < 0 ? "-" : "")\(FieldRule.decimalString(value.magnitude * 1_000))\n")
  }

  /// Adds a histogram of durations to the current family, in seconds.
  ///
  /// - Parameters:
  ///   - counts: Observations per bucket, not cumulative; the last has no bound.
  ///   - boundsMicroseconds: The upper bounds of all buckets but the last.
  ///   - sumMicroseconds: The sum of all observations.
  ///   - labels: The labels that identify this histogram within the family.
  package mutating func histogram(
    counts: [UInt64], boundsMicroseconds: [UInt64], sumMicroseconds: UInt64, _ labels: [Label]
  ) {
    precondition(
      counts.count == boundsMicroseconds.count + 1,
      "\(counts.count) buckets for \(boundsMicroseconds.count) bounds")
    var total: UInt64 = 0
    for (index, count) in counts.enumerated() {
      total += count
      let bound =
        index < boundsMicroseconds.count
        ? FieldRule.decimalString(boundsMicroseconds[index]) : "+Inf"
      start(suffix: "_bucket", labels + [("le", bound)])
      append("\(total)\n")
    }
    start(suffix: "_sum", labels)
    append("\(FieldRule.decimalString(sumMicroseconds))\n")
    start(suffix: "_count", labels)
    append("\(total)\n")
  }

  /// Adds a histogram to the current family, in seconds.
  package mutating func histogram(_ durations: DurationBuckets, _ labels: [Label] = []) {
    histogram(
      counts: durations.counts, boundsMicroseconds: durations.boundsMicroseconds,
      sumMicroseconds: durations.sumMicroseconds, labels)
  }

  /// Adds all metrics of `subject`.
  package mutating func write<Subject: MetricSource>(_ subject: Subject) {
    for (name, metric) in Subject.metrics {
      family(name, name.hasSuffix("_total") ? .counter : .gauge, metric.help)
      for (label, read) in metric.samples {
        sample(read(subject), label.map { [($0.name, $0.value)] } ?? [])
      }
    }
  }

  /// Adds the gauge that reports whether each health condition is active.
  package mutating func write(_ conditions: [ConditionReport]) {
    family(
      "swarmoracle_trouble", .gauge,
      "Whether a health condition is active (1) or not (0).")
    for condition in HealthCondition.allCases where condition.readiness != .noResponse {
      sample(
        conditions.contains { $0.condition == condition } ? 1 : 0, [("state", condition.rawValue)])
    }
  }

  private mutating func start(suffix: String, _ labels: [Label]) {
    precondition(!family.isEmpty, "a sample before its family")
    append(family)
    append(suffix)
    let labels = commonLabels + labels
    if !labels.isEmpty {
      append("{")
      for (index, label) in labels.enumerated() {
        if index > 0 { append(",") }
        append(label.name)
        append("=\"")
        appendEscaped(label.value, quotes: true)
        append("\"")
      }
      append("}")
    }
    append(" ")
  }

  private mutating func append(_ text: String) {
    bytes.append(contentsOf: text.utf8)
  }

  private mutating func appendEscaped(_ text: String, quotes: Bool) {
    for byte in text.utf8 {
      switch byte {
      case UInt8(ascii: "\\"): append("\\\\")
      case 0x0A: append("\\n")
      case UInt8(ascii: "\"") where quotes: append("\\\"")
      default: bytes.append(byte)
      }
    }
  }
}
