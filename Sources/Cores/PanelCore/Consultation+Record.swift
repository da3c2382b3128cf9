internal import Operations
package import Wire

/// The record of a consultation: its operations and the times of its steps, without any result.
/// Decoding replays it, so every reader recounts, and no impossible state can be decoded.
///
/// ```
/// definition · request · start · (count, contributions, end of the step or 0)… · 0 | 1 resolution
/// ```
extension Consultation: WireCodable {
  private static let timeMax: UInt64 = 1 << 60

  package func encode(into writer: inout WireWriter) {
    func write(_ operation: PanelOperation) {
      writer.writeBytes(SwarmOperation.panel(operation).encoded)
    }
    write(.define(panel))
    write(.consult(request))
    writer.writeVariable(steps[0].start)
    for (step, next) in zip(steps, steps.dropFirst().map(\.start) + [end ?? 0]) {
      let contributions = step.contributions.compactMap(\.self)
      writer.writeVariable(UInt64(contributions.count))
      for contribution in contributions { write(.contribute(contribution)) }
      writer.writeVariable(next)
    }
    writer.writeVariable(resolution == nil ? 0 : 1)
    if let resolution { write(.resolve(resolution)) }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    guard case .define(let panel) = try Self.operation(span, &cursor), !panel.members.isEmpty,
      case .consult(let request) = try Self.operation(span, &cursor)
    else { throw .invalid("no panel and request") }
    self.init(request, to: panel, at: try cursor.readVariable(span, limit: Self.timeMax))
    while end == nil {
      for _ in 0..<(try cursor.readCount(span, limit: panel.members.count)) {
        guard case .contribute(let contribution) = try Self.operation(span, &cursor),
          refusal(of: contribution) == nil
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
