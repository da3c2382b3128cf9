package import Operations
internal import Primitives
package import Records
internal import Wire

/// The conditions that select memories.
package struct MemoryFilter: Hashable, Sendable {
  /// The accepted kinds; empty accepts all.
  package var forms: [MemoryForm] = []
  package var session: String?
  /// Tags that must all be present.
  package var tags: [String] = []
  /// The earliest event time, in Unix milliseconds.
  package var since = CalendarTime.range.lowerBound
  /// The latest event time.
  package var until = CalendarTime.range.upperBound
  /// The minimum reward, in millionths.
  package var rewardMillionths: Int64?
  /// The required success value.
  package var isSuccess: Bool?
  package var key: String?
  package var metadata = MetadataFilter()
  package var author: AgentID?
  /// Whether a recall also returns memories outside their validity interval.
  package var ignoresValidity = false
  /// Whether a recall ranks each memory without its neighbours in its session.
  package var ignoresNeighbours = false

  package init() {}

  /// Values that every matching memory has, the most selective first.
  var required: [Facet] {
    [key.map { Facet(Facet.key, .text($0)) }, session.map { Facet(Facet.session, .text($0)) }]
      .compactMap(\.self) + metadata.required + tags.map { Facet(Facet.tag, .text($0)) }
  }

  /// The predicate on a memory's attributes and event time. It ignores expiry and validity.
  var predicate: (EntryAttributes, _ time: Int64) -> Bool {
    { [required] entry, time in
      since <= time && time <= until && (forms.isEmpty || forms.contains(entry.form))
        && author ?? entry.author == entry.author
        && rewardMillionths.map { $0 <= entry.rewardMillionths ?? .min } ?? true
        && isSuccess.map { $0 == entry.isSuccess } ?? true
        && required.allSatisfy(entry.facets.contains) && metadata.matches(entry.facets)
    }
  }
}

extension MemoryFilter {
  func encode(into writer: inout WireWriter) {
    writer.writeBytes(forms.map(\.rawValue))
    writer.writeText(session ?? "")
    writer.writeVariable(UInt64(tags.count))
    for tag in tags { writer.writeText(tag) }
    for time in [since, until] { writer.write(signed: time) }
    writer.write(signed: rewardMillionths ?? .min)
    writer.write(optional: isSuccess)
    writer.writeText(key ?? "")
    writer.writeBytes(metadata.json)
    writer.writeBytes(author?.bytes ?? [])
    for flag in [ignoresValidity, ignoresNeighbours] { writer.write(optional: flag) }
  }

  init(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) {
    for raw in try cursor.readBytes(span, limit: MemoryForm.allCases.count) {
      guard let form = MemoryForm(rawValue: raw) else { throw .unknownTag(raw) }
      forms.append(form)
    }
    let session = try cursor.readText(span, limit: 1_024)
    self.session = session.isEmpty ? nil : session
    for _ in 0..<(try cursor.readCount(span, limit: 16)) {
      tags.append(try cursor.readText(span, limit: 1_024))
    }
    since = try cursor.readSigned(span)
    until = try cursor.readSigned(span)
    let reward = try cursor.readSigned(span)
    rewardMillionths = reward == .min ? nil : reward
    isSuccess = try cursor.readOptionalFlag(span)
    let key = try cursor.readText(span, limit: 1_024)
    self.key = key.isEmpty ? nil : key
    let json = try cursor.readBytes(span, limit: MetadataFilter.bytesMax)
    if let first = json.first {
      // Any parse error makes the query invalid.
      guard let filter = try? MetadataFilter(json: json) else { throw .unknownTag(first) }
      metadata = filter
    }
    author = AgentID(try cursor.readBytes(span, limit: AgentID.byteCount))
    ignoresValidity = try cursor.readOptionalFlag(span) == true
    ignoresNeighbours = try cursor.readOptionalFlag(span) == true
  }
}

extension WireWriter {
  mutating func write(signed number: Int64) { write(UInt64(bitPattern: number)) }

  mutating func write(optional flag: Bool?) { write(flag.map { $0 ? 1 : 0 } ?? UInt8(2)) }
}

extension WireCursor {
  mutating func readSigned(_ span: borrowing RawSpan) throws(WireError) -> Int64 {
    Int64(bitPattern: try readUInt64(span))
  }

  mutating func readOptionalFlag(_ span: borrowing RawSpan) throws(WireError) -> Bool? {
    switch try readUInt8(span) {
    case 0: return false
    case 1: return true
    case 2: return nil
    case let tag: throw .unknownTag(tag)
    }
  }
}
