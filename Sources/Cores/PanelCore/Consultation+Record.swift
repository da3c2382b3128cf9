internal import Operations
package import Wire

/// The record of a consultation: its operations and the times of its steps, without any result.
/// Decoding replays it, so every reader recounts, and no impossible state can be decoded.
///
/// ```
/// definition · request · calibration? · start · (count, operations, time or 0)… · 0 | 1 resolution
/// ```
extension Consultation: WireCodable {
  private static let timeMax: UInt64 = 1 << 60

  package func encode(into writer: inout WireWriter) {
    func write(_ operation: PanelOperation) {
      writer.writeBytes(SwarmOperation.panel(operation).encoded)
    }
    write(.define(panel))
    write(.consult(request))
    if let calibration {
      for accuracy in calibration.members + calibration.levels { accuracy.encode(into: &writer) }
    }
    writer.writeVariable(steps[0].start)
    for (operations, time) in segments {
      writer.writeVariable(UInt64(operations.count))
      operations.forEach(write)
      writer.writeVariable(time)
    }
    writer.writeVariable(resolution == nil ? 0 : 1)
    if let resolution { write(.resolve(resolution)) }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    guard case .define(let panel) = try Self.operation(span, &cursor), !panel.members.isEmpty,
      case .consult(let request) = try Self.operation(span, &cursor)
    else { throw .invalid("no panel and request") }
    var calibration = Calibration(memberCount: panel.members.count)
    if request.isCalibrated {
      for index in calibration.members.indices {
        calibration.members[index] = try Accuracy(from: span, at: &cursor)
      }
      for index in calibration.levels.indices {
        calibration.levels[index] = try Accuracy(from: span, at: &cursor)
      }
    }
    self.init(
      request, to: panel, calibration: calibration,
      at: try cursor.readVariable(span, limit: Self.timeMax))
    while end == nil {
      for _ in 0..<(try cursor.readCount(span, limit: panel.members.count + 1)) {
        let operation = try Self.operation(span, &cursor)
        if case .cancel(let cancellation) = operation, cancel(cancellation) { continue }
        guard case .contribute(let contribution) = operation, refusal(of: contribution) == nil
        else { throw .invalid("a contribution that does not count") }
        add(contribution)
      }
      let time = try cursor.readVariable(span, limit: Self.timeMax)
      if time == 0 { break }
      guard isDue(at: time) else { throw .invalid("a step that ends early") }
      advance(at: time)
    }
    guard try cursor.readVariable(span, limit: 1) == 1 else { return }
    guard case .resolve(let truth) = try Self.operation(span, &cursor), resolve(truth) else {
      throw .invalid("a resolution that does not count")
    }
  }

  /// The operations before each call of `advance`, and its time; 0 if that call is still to come.
  private var segments: [(operations: [PanelOperation], time: UInt64)] {
    var segments: [(operations: [PanelOperation], time: UInt64)] = []
    for (step, next) in zip(steps, steps.dropFirst().map(\.start) + [end ?? 0]) {
      var rest = step.contributions
      for mark in step.marks + [Mark(time: next, contributed: rest.map { _ in true })] {
        let added = mark.contributed.indices.compactMap {
          mark.contributed[$0] ? rest[$0].take() : nil
        }
        segments.append((added.map { .contribute($0) }, mark.time))
      }
    }
    if let cancellation { segments[segments.count - 1].operations.append(.cancel(cancellation)) }
    return segments
  }

  private static func operation(
    _ span: borrowing RawSpan, _ cursor: inout WireCursor
  ) throws(WireError) -> PanelOperation {
    let bytes = try cursor.readBytes(span, limit: PanelLimits.recordBytesMax)
    guard case .panel(let operation)? = SwarmOperation.validated(bytes) else {
      throw .invalid("no panel operation")
    }
    return operation
  }
}
