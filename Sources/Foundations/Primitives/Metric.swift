/// A type that exports metrics.
package protocol MetricSource {
  /// The metrics by name. Counter names end in `_total`.
  static var metrics: Metrics<Self> { get }
}

/// A subject's metrics by name.
package typealias Metrics<Subject> = KeyValuePairs<String, Metric<Subject>>

/// A metric's help text and the closures that read it from its subject.
package struct Metric<Subject>: Sendable {
  /// One time series: an optional label and a closure that reads its value.
  package typealias Sample = (
    label: (name: String, value: String)?, loadedAnswers: @Sendable (Subject) -> UInt64
  )

  package let help: String
  /// A single sample, or one per label value.
  package let samples: [Sample]

  /// Declares an unlabeled metric.
  package init<Number: BinaryInteger & SendableMetatype>(
    _ help: String, _ read: @escaping @Sendable (Subject) -> Number
  ) {
    self.help = help
    samples = [(nil, { UInt64(read($0)) })]
  }

  /// Declares a metric with one sample per label value.
  package init(
    _ help: String, by label: String,
    _ samples: (value: String, loadedAnswers: @Sendable (Subject) -> UInt64)...
  ) {
    self.help = help
    self.samples = samples.map { ((label, $0.value), $0.loadedAnswers) }
  }
}
