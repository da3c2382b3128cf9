internal import Primitives
package import Records
package import Wire

/// The canonical form of operations: one tag byte, then the fields in the order in which they are
/// visited; `FieldWriter` tells the form of each.
///
/// Decoding refuses what is not this form and texts beyond their bytes; `validate()` checks the
/// rest.
extension SwarmOperation {
  /// The blanks, indexed by their tags.
  private static let blanksByTag: [SwarmOperation?] = {
    var table = [SwarmOperation?](repeating: nil, count: 256)
    for blank in blanks {
      let tag = Int(blank.header.tag)
      precondition(table[tag] == nil, "two operations have the tag \(tag)")
      table[tag] = blank
    }
    return table
  }()
  private static let awaitsBlockByTag = blanksByTag.map { blank in
    switch blank {
    case .tick?, .seal?, .open?, .share?, .panel?: true
    // open set: nothing waits for any other operation, unless its writer says so.
    default: false
    }
  }
  private static let deedsByTag = blanksByTag.map { $0?.header.deed }

  /// The rules that brought the operation: nobody writes it before they are in force, and in a
  /// block of earlier ones it is invalid.
  package var rules: UInt16 { header.rules }

  /// The agent whose operation it is; `nil` for a node's own.
  package var author: AgentID? { header.author }

  /// The agent toward whose write allowance it counts.
  package var writer: AgentID? {
    let header = header
    return header.isRateLimited ? header.author : nil
  }

  /// The canonical form.
  package var encoded: [UInt8] {
    var fields = FieldWriter(tag: header.tag)
    var copy = self
    copy.visit(&fields)
    return fields.bytes
  }

  /// Reads the canonical form and refuses every other.
  package init(decoding bytes: [UInt8]) throws(WireError) {
    var fields = FieldReader(bytes)
    let raw = try fields.readTag()
    guard let blank = Self.blanksByTag[Int(raw)] else { throw .unknownTag(raw) }
    self = blank
    try visit(&fields)
    try fields.expectEnd()
  }

  /// The resolution that bytes are, if they are one that keeps the rules; of others only the first
  /// byte is looked at.
  package static func resolution(_ bytes: [UInt8]) -> Resolution? {
    guard case .resolve? = blank(for: bytes), case .resolve(let body)? = valid(bytes) else {
      return nil
    }
    return body
  }

  /// The registration that bytes are, likewise.
  package static func registration(_ bytes: [UInt8]) -> AgentRegistration? {
    guard case .register? = blank(for: bytes), case .register(let body)? = valid(bytes) else {
      return nil
    }
    return body
  }

  /// The answer that bytes show which was sealed, likewise.
  package static func openedAnswer(_ bytes: [UInt8]) -> AnswerReveal? {
    guard case .open(let blank)? = blank(for: bytes), blank.sealStamp == nil,
      case .open(let body)? = valid(bytes)
    else { return nil }
    return body
  }

  /// Likewise for the operations that share holders must see: a seal with an escrow, a share, or a
  /// recovered answer; with `orOpening` also an answer that its own node shows.
  package static func hiding(_ bytes: [UInt8], orOpening: Bool = false) -> SwarmOperation? {
    switch blank(for: bytes) {
    case .seal(let blank)? where blank.escrow != nil: valid(bytes)
    case .open(let blank)? where blank.sealStamp != nil || orOpening: valid(bytes)
    case .share?: valid(bytes)
    // open set: no other operation concerns an escrow.
    default: nil
    }
  }

  /// Whether bytes are a step of commit-reveal or of a panel, whose next step needs a block.
  package static func awaitsBlock(_ bytes: [UInt8]) -> Bool {
    bytes.first.map { awaitsBlockByTag[Int($0)] } ?? false
  }

  /// The question whose ground truth bytes declare, by their header.
  package static func resolvedQuestion(of bytes: [UInt8]) -> QuestionID? {
    bytes.first.flatMap { deedsByTag[Int($0)] } == .resolve ? outline(of: bytes)?.question : nil
  }

  /// The card, use, link or deletion that bytes are, likewise.
  package static func memory(_ bytes: [UInt8]) -> MemoryOperation? {
    switch blank(for: bytes) {
    case .memory(.remember)?, .memory(.use)?, .memory(.link)?, .memory(.forget)?:
      if case .memory(let operation)? = valid(bytes) { operation } else { nil }
    // open set: callers ask for these four alone.
    default: nil
    }
  }

  /// The operation that bytes are; `nil` when every node is to ignore them.
  package static func valid(_ bytes: [UInt8]) -> SwarmOperation? {
    // Bytes that cannot be decoded are no operation.
    guard let operation = try? SwarmOperation(decoding: bytes), operation.validate() == nil
    else { return nil }
    return operation
  }

  @inline(__always)
  private static func blank(for bytes: [UInt8]) -> SwarmOperation? {
    bytes.isEmpty ? nil : blanksByTag[Int(bytes[0])]
  }

  /// The effect of an operation on a question, as far as its header shows.
  package enum Deed: Hashable, Sendable {
    /// It asks it.
    case ask
    /// It answers it, openly or not, or shows such an answer.
    case answer
    /// It says something in the debate.
    case speak
    /// It declares the true answer.
    case resolve
  }

  /// The effect of an operation and its question, read from its header; `nil` when it is about
  /// none. The others are not looked at, and may turn out to be no operation.
  package static func outline(of bytes: [UInt8]) -> (deed: Deed, question: QuestionID)? {
    guard let tag = bytes.first, let deed = deedsByTag[Int(tag)] else { return nil }
    return QuestionID(bytes.dropFirst().prefix(QuestionID.byteCount)).map { (deed, $0) }
  }

  /// The first rule that the operation breaks by itself, whatever else is known; `nil` when none.
  ///
  /// Fields are checked in the order in which they are visited. O(bytes).
  package func validate() -> OperationFault? {
    var check = FieldCheck()
    var copy = self
    do throws(OperationFault) {
      try copy.visit(&check)
      return nil
    } catch {
      return error
    }
  }
}
