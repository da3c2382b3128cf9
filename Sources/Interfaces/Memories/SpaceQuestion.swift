package import OperationCore
internal import Primitives
package import Records
package import Wire

/// Which memories are meant.
package struct MemoryFilter: Hashable, Sendable {
  /// What they are; nothing: anything.
  package var forms: [MemoryForm] = []
  /// The session that they belong to.
  package var session: String?
  /// Tags that all of them have.
  package var tags: [String] = []
  /// When they happened at the earliest, in milliseconds since 1970.
  package var since: UInt64 = 0
  /// When they happened at the latest.
  package var until: UInt64 = 1 << 48
  /// What they brought at least, in millionths.
  package var rewardMillionths: Int64?
  /// Whether they went well.
  package var isSuccess: Bool?

  /// Leaves nothing out.
  package init() {}
}

/// What can be asked of whoever holds a space.
package struct SpaceQuestion: Equatable, Sendable {
  /// What is wanted.
  package enum Matter: Hashable, Sendable {
    /// What is nearest to some words, without texts. The numbers are what a model makes of them.
    case recall(String, vector: [Int8])
    /// The latest ones before one of a time and name, without texts.
    case latest(before: UInt64, MemoryID, count: UInt16)
    /// The texts of some, as many as fit `Parcel.textBytesMax`.
    case texts([MemoryID])
    /// Those whose text or key no member has, among some or among all; from protocol version 7.
    case lost(among: [MemoryID])
  }

  /// The protocol version from which every member reads the position of a question.
  package static let positionRules = SpaceKey.rules

  /// The space.
  package var space: SpaceID
  /// What is wanted.
  package var matter: Matter
  /// Which memories are meant; texts are given whatever it says.
  package var filter = MemoryFilter()
  /// The time at which they must last, in milliseconds since 1970.
  package var atMilliseconds: UInt64
  /// The writes that the answer must reflect.
  package var position = SwarmPosition()

  /// Asks something of a space.
  package init(_ space: SpaceID, _ matter: Matter, atMilliseconds: UInt64) {
    self.space = space
    self.matter = matter
    self.atMilliseconds = atMilliseconds
  }
}

/// A memory that answers a question.
package struct SpaceFinding: Hashable, Sendable {
  /// The memory.
  package var memory: MemoryID
  /// When it happened, in milliseconds since 1970.
  package var milliseconds: UInt64
  /// How well its words fit.
  package var words: UInt32 = 0
  /// How near its meaning is, in millionths.
  package var cosine: Int32 = 0
  /// Its text, if that was asked for.
  package var text: [UInt8] = []

  /// Names a memory.
  package init(memory: MemoryID, milliseconds: UInt64) {
    self.memory = memory
    self.milliseconds = milliseconds
  }
}

/// What a holder of a space answers.
package struct SpaceAnswer: Hashable, Sendable {
  /// What was found: the latest first, or in the order of names.
  package var findings: [SpaceFinding] = []
  /// How many memories were searched.
  package var searched: UInt32 = 0
  /// How many there are whose texts are not here; for `lost`, how many of the space are lost.
  package var missing: UInt32 = 0
  /// How many were left out because a better one says nearly the same.
  package var omitted: UInt32 = 0
  /// Whether a write that the question's position covers is still on its way to this replica.
  package var isBehind = false

  /// Has found nothing.
  package init() {}

  /// How much of what there is to say another holder may know.
  package func lacking(of question: SpaceQuestion) -> Int {
    switch question.matter {
    case .texts(let memories): max(0, memories.count - findings.count)
    case .recall, .latest: max(Int(missing), isBehind ? 1 : 0)
    case .lost: 0
    }
  }
}

// MARK: - Between nodes

extension SpaceQuestion: WireCodable {
  /// The bytes of the longest question.
  package static var encodedBytesMax: Int { 1 << 16 }
  private static var wordBytesMax: Int { 1 << 13 }
  /// Precedes the matter's tag in a question that has a position.
  private static var positionTag: UInt8 { 5 }

  package func encode(into writer: inout WireWriter) {
    writer.write(space)
    writer.write(atMilliseconds)
    if !position.isOrigin {
      writer.write(Self.positionTag)
      writer.writeText(position.description)
    }
    switch matter {
    case .recall(let words, let vector):
      writer.write(UInt8(1))
      writer.writeText(words)
      writer.writeBytes(vector.map { UInt8(bitPattern: $0) })
    case .latest(let time, let memory, let count):
      writer.write(UInt8(2))
      writer.write(time)
      writer.write(memory)
      writer.write(count)
    case .texts(let memories), .lost(let memories):
      writer.write(UInt8(matter == .texts(memories) ? 3 : 4))
      writer.writeVariable(UInt64(memories.count))
      for memory in memories { writer.write(memory) }
    }
    filter.encode(into: &writer)
  }

  package init(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) {
    space = try cursor.readIdentifier(span)
    atMilliseconds = try cursor.readUInt64(span)
    var tag = try cursor.readUInt8(span)
    if tag == Self.positionTag {
      let text = try cursor.readText(span, limit: Self.encodedBytesMax / 4)
      guard let position = SwarmPosition(text), !position.isOrigin else { throw .unknownTag(tag) }
      self.position = position
      tag = try cursor.readUInt8(span)
    }
    switch tag {
    case 1:
      let words = try cursor.readText(span, limit: Self.wordBytesMax)
      let vector = try cursor.readBytes(span, limit: 384).map { Int8(bitPattern: $0) }
      matter = .recall(words, vector: vector)
    case 2:
      let time = try cursor.readUInt64(span)
      let memory: MemoryID = try cursor.readIdentifier(span)
      let count = min(try cursor.readUInt16(span), UInt16(SpaceAnswer.findingsMax))
      matter = .latest(before: time, memory, count: count)
    case 3, 4:
      let count = try cursor.readCount(span, limit: 1_000, bytesEach: 16)
      var memories: [MemoryID] = []
      for _ in 0..<count { memories.append(try cursor.readIdentifier(span)) }
      matter = tag == 3 ? .texts(memories) : .lost(among: memories)
    default: throw .unknownTag(tag)
    }
    filter = try MemoryFilter(from: span, at: &cursor)
  }
}

extension MemoryFilter {
  fileprivate func encode(into writer: inout WireWriter) {
    writer.writeBytes(forms.map(\.rawValue))
    writer.writeText(session ?? "")
    writer.writeVariable(UInt64(tags.count))
    for tag in tags { writer.writeText(tag) }
    writer.write(since)
    writer.write(until)
    writer.write(UInt64(bitPattern: rewardMillionths ?? .min))
    writer.write(isSuccess.map { $0 ? 1 : 0 } ?? UInt8(2))
  }

  fileprivate init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    for raw in try cursor.readBytes(span, limit: MemoryForm.allCases.count) {
      guard let form = MemoryForm(rawValue: raw) else { throw .unknownTag(raw) }
      forms.append(form)
    }
    let session = try cursor.readText(span, limit: 1_024)
    self.session = session.isEmpty ? nil : session
    for _ in 0..<(try cursor.readCount(span, limit: 16)) {
      tags.append(try cursor.readText(span, limit: 1_024))
    }
    since = try cursor.readUInt64(span)
    until = try cursor.readUInt64(span)
    let reward = Int64(bitPattern: try cursor.readUInt64(span))
    rewardMillionths = reward == .min ? nil : reward
    switch try cursor.readUInt8(span) {
    case 0: isSuccess = false
    case 1: isSuccess = true
    case 2: isSuccess = nil
    case let tag: throw .unknownTag(tag)
    }
  }
}

extension SpaceAnswer: WireCodable {
  /// Findings of one answer at most.
  static var findingsMax: Int { 1_000 }
  /// A time that no clock reaches, in milliseconds since 1970.
  private static var timeMax: UInt64 { 1 << 48 }
  /// The bit of `missing` that carries `isBehind`. No space has so many memories.
  private static var behindBit: UInt32 { 1 << 31 }

  package func encode(into writer: inout WireWriter) {
    writer.write(searched)
    writer.write(isBehind ? missing | Self.behindBit : missing)
    writer.write(omitted)
    writer.writeVariable(UInt64(findings.count))
    for finding in findings {
      writer.write(finding.memory)
      writer.write(finding.milliseconds)
      writer.write(finding.words)
      writer.write(UInt32(bitPattern: finding.cosine))
      writer.writeBytes(finding.text)
    }
  }

  package init(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) {
    searched = try cursor.readUInt32(span)
    let flagged = try cursor.readUInt32(span)
    (missing, isBehind) = (flagged & ~Self.behindBit, flagged & Self.behindBit != 0)
    omitted = try cursor.readUInt32(span)
    let count = try cursor.readCount(span, limit: Self.findingsMax, bytesEach: 33)
    for _ in 0..<count {
      var finding = SpaceFinding(
        memory: try cursor.readIdentifier(span),
        milliseconds: min(try cursor.readUInt64(span), Self.timeMax))
      finding.words = try cursor.readUInt32(span)
      finding.cosine = Int32(bitPattern: try cursor.readUInt32(span))
      finding.text = try cursor.readBytes(
        span, limit: Int(OperationLimits.memoryBytes.upperBound))
      findings.append(finding)
    }
  }
}
