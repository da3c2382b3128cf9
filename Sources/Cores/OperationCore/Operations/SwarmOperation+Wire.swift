internal import AnswerCore
internal import Primitives
package import Records
package import Wire

/// The canonical form of operations: one tag byte, then the fields in the order in which they are
/// visited; `FieldWriter` tells the form of each.
///
/// Decoding refuses what is not this form and texts beyond their bytes; `validate()` checks the
/// rest.
extension SwarmOperation {
  private enum Tag: UInt8 {
    case register = 1
    case ask = 2
    case answer = 3
    case resolve = 4
    case announce = 5
    case define = 6
    case put = 7
    case delete = 8
    case add = 9
    case insert = 10
    case remove = 11
    case describeSpace = 12
    case admit = 13
    case remember = 14
    case use = 15
    case link = 16
    case observe = 17
    case forget = 18
    case label = 19
    case erase = 20
    case addKey = 21
    case support = 23
    case askInForm = 24
    case answerInForm = 25
    case resolveInForm = 26
    case seal = 27
    case open = 28
    case criticize = 29
    case revise = 30
    case vote = 31
    case askWithPolicy = 32
    case resolveWithAliases = 33
    case close = 34
    case sealInEscrow = 35
    case share = 36
    case recover = 37
    case endSessions = 48
    case request = 49
    case restore = 50
    case rememberRestricted = 51
    case unlink = 52
    case replaceKey = 60

    /// The rules that brought it.
    var rules: UInt16 {
      switch self {
      case .register, .ask, .answer, .resolve, .announce, .define, .put, .delete, .add, .insert,
        .remove:
        ProtocolVersion.released
      case .askInForm, .answerInForm, .resolveInForm, .seal, .open, .criticize, .revise, .vote:
        AnswerFormat.rules
      case .askWithPolicy, .resolveWithAliases, .close, .sealInEscrow, .share, .recover:
        QuestionPolicy.rules
      case .endSessions: SessionsEnd.rules
      case .replaceKey: KeyReplacement.rules
      case .request: RequestRecord.rules
      case .restore: MemoryRestoration.rules
      case .rememberRestricted, .unlink: MemoryMetadata.keyRules
      case .addKey: SpaceKey.rules
      case .describeSpace, .admit, .remember, .use, .link, .observe, .forget, .label, .erase,
        .support:
        MemoryOperation.rules
      }
    }

    /// An operation of this kind that says nothing yet.
    var blank: SwarmOperation {
      switch self {
      case .register: .register(AgentRegistration())
      case .ask: .ask(QuestionPosting())
      case .answer: .answer(AnswerPosting())
      case .resolve: .resolve(Resolution())
      case .announce: .announce(MemberAnnouncement())
      case .define: .define(CollectionDefinition())
      case .put: .change(RecordChange(.put(value: "", priority: 0, seen: [])))
      case .delete: .change(RecordChange(.delete(priority: 0, seen: [])))
      case .add: .change(RecordChange(.add(delta: 0)))
      case .insert: .change(RecordChange(.insert(element: "", seen: [])))
      case .remove: .change(RecordChange(.remove(element: "", seen: [])))
      case .askInForm: .ask(QuestionPosting(terms: QuestionTerms(AnswerFormat(.short))))
      case .answerInForm: .answer(AnswerPosting(form: AnswerFormat(.short)))
      case .resolveInForm: .resolve(Resolution(form: AnswerFormat(.short)))
      case .askWithPolicy:
        .ask(QuestionPosting(terms: QuestionTerms(AnswerFormat(.short), policy: QuestionPolicy())))
      case .resolveWithAliases: .resolve(Resolution(form: AnswerFormat(.short), aliases: [""]))
      case .close: .close(QuestionClosing())
      case .seal: .seal(AnswerCommitment())
      case .sealInEscrow: .seal(AnswerCommitment(escrow: AnswerEscrow()))
      case .share: .share(ReleasedShare())
      case .open, .recover:
        .open(
          AnswerReveal(
            AnswerPosting(form: AnswerFormat(.short)), salt: AnswerSalt(high: 0, low: 0),
            sealStamp: self == .recover ? OperationStamp.none : nil))
      case .criticize: .speak(DebateMessage(.critique))
      case .revise: .speak(DebateMessage(.revision))
      case .vote: .speak(DebateMessage(.vote))
      case .endSessions: .endSessions(SessionsEnd())
      case .replaceKey: .replaceKey(KeyReplacement())
      case .request: .request(RequestRecord())
      case .restore: .memory(.restore(MemoryRestoration()))
      case .describeSpace: .memory(.describe(SpaceDescription()))
      case .admit: .memory(.admit(SpaceAdmission()))
      case .remember: .memory(.remember(MemoryMetadata()))
      case .rememberRestricted: .memory(.remember(MemoryMetadata(isRestricted: true)))
      case .unlink: .memory(.link(MemoryLink(isRemoved: true)))
      case .use: .memory(.use(MemoryUse()))
      case .link: .memory(.link(MemoryLink()))
      case .observe: .memory(.observe(MemoryObservation()))
      case .forget: .memory(.forget(Forgetting()))
      case .label: .memory(.label(NodeLabels()))
      case .erase: .memory(.erase(SpaceErasure()))
      case .addKey: .memory(.addKey(SpaceKey()))
      case .support: .memory(.support(InsightSupport()))
      }
    }
  }

  private var tag: Tag {
    switch self {
    case .register: .register
    case .ask(let posting):
      posting.terms.map { $0.policy == nil ? .askInForm : .askWithPolicy } ?? .ask
    case .answer(let posting): posting.form == nil ? .answer : .answerInForm
    case .seal(let answer): answer.escrow == nil ? .seal : .sealInEscrow
    case .open(let answer): answer.sealStamp == nil ? .open : .recover
    case .share: .share
    case .speak(let word):
      switch word.kind {
      case .critique: .criticize
      case .revision: .revise
      case .vote: .vote
      }
    case .resolve(let resolution):
      resolution.form == nil
        ? .resolve : resolution.aliases.isEmpty ? .resolveInForm : .resolveWithAliases
    case .close: .close
    case .announce: .announce
    case .define: .define
    case .change(let change):
      switch change.action {
      case .put: .put
      case .delete: .delete
      case .add: .add
      case .insert: .insert
      case .remove: .remove
      }
    case .endSessions: .endSessions
    case .replaceKey: .replaceKey
    case .request: .request
    case .memory(let operation):
      switch operation {
      case .describe: .describeSpace
      case .admit: .admit
      case .remember(let card): card.isRestricted ? .rememberRestricted : .remember
      case .use: .use
      case .link(let link): link.isRemoved ? .unlink : .link
      case .observe: .observe
      case .forget: .forget
      case .label: .label
      case .erase: .erase
      case .addKey: .addKey
      case .support: .support
      case .restore: .restore
      }
    }
  }

  /// The rules that brought the operation: nobody writes it before they are in force, and in a
  /// block of earlier ones it is invalid.
  package var rules: UInt16 { max(tag.rules, form?.rules ?? 0) }

  /// The form in which it asks or answers, if it names one.
  private var form: AnswerFormat? {
    switch self {
    case .ask(let posting): posting.form
    case .answer(let posting): posting.form
    case .open(let answer): answer.posting.form
    case .speak(let word): word.said.form
    case .resolve(let resolution): resolution.form
    case .register, .seal, .share, .close, .announce, .define, .change, .endSessions, .memory,
      .request, .replaceKey:
      nil
    }
  }

  /// The canonical form.
  package var encoded: [UInt8] {
    var fields = FieldWriter(tag: tag.rawValue)
    var copy = self
    copy.visit(&fields)
    return fields.bytes
  }

  /// Reads the canonical form and refuses every other.
  package init(decoding bytes: [UInt8]) throws(WireError) {
    var fields = FieldReader(bytes)
    let raw = try fields.readTag()
    guard let tag = Tag(rawValue: raw) else { throw .unknownTag(raw) }
    self = tag.blank
    try visit(&fields)
    try fields.expectEnd()
  }

  /// The resolution that bytes are, if they are one that keeps the rules; of others only the first
  /// byte is looked at.
  package static func resolution(_ bytes: [UInt8]) -> Resolution? {
    guard
      case .resolve(let resolution)? = valid(
        bytes, [.resolve, .resolveInForm, .resolveWithAliases])
    else {
      return nil
    }
    return resolution
  }

  /// The registration that bytes are, likewise.
  package static func registration(_ bytes: [UInt8]) -> AgentRegistration? {
    guard case .register(let registration)? = valid(bytes, [.register]) else { return nil }
    return registration
  }

  /// The answer that bytes show which was sealed, likewise.
  package static func openedAnswer(_ bytes: [UInt8]) -> AnswerReveal? {
    guard case .open(let answer)? = valid(bytes, [.open]) else { return nil }
    return answer
  }

  /// Likewise for the operations that share holders must see: a seal with an escrow, a share, or a
  /// recovered answer; with `orOpening` also an answer that its own node shows.
  package static func hiding(_ bytes: [UInt8], orOpening: Bool = false) -> SwarmOperation? {
    guard let tag = bytes.first.flatMap(Tag.init),
      tag == .sealInEscrow || tag == .share || tag == .recover || tag == .open && orOpening
    else { return nil }
    return valid(bytes, [tag])
  }

  /// The card, use, link or deletion that bytes are, likewise.
  package static func memory(_ bytes: [UInt8]) -> MemoryOperation? {
    let tags: [Tag] = [.remember, .rememberRestricted, .use, .link, .unlink, .forget]
    guard case .memory(let operation)? = valid(bytes, tags) else { return nil }
    return operation
  }

  private static func valid(_ bytes: [UInt8], _ tags: [Tag]) -> SwarmOperation? {
    // Bytes that cannot be decoded are no operation.
    guard let tag = bytes.first.flatMap(Tag.init), tags.contains(tag),
      let operation = try? SwarmOperation(decoding: bytes), operation.validate() == nil
    else { return nil }
    return operation
  }

  /// The question that an operation may concern answers to, read off its first bytes; the others
  /// may turn out to be none.
  static func question(in bytes: [UInt8]) -> QuestionID? {
    switch bytes.first.flatMap(Tag.init) {
    case .ask, .answer, .resolve, .askInForm, .answerInForm, .resolveInForm, .seal, .open,
      .criticize, .revise, .vote, .askWithPolicy, .resolveWithAliases, .sealInEscrow, .recover:
      QuestionID(bytes.dropFirst().prefix(QuestionID.byteCount))
    case .register, .announce, .define, .put, .delete, .add, .insert, .remove, .endSessions,
      .describeSpace, .admit, .remember, .use, .link, .observe, .forget, .label, .erase, .support,
      .addKey, .request, .restore, .rememberRestricted, .unlink, .close, .share, .replaceKey, nil:
      nil
    }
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
    let deed: Deed
    switch bytes.first.flatMap(Tag.init) {
    case .ask, .askInForm, .askWithPolicy: deed = .ask
    case .answer, .answerInForm, .seal, .open, .sealInEscrow, .recover: deed = .answer
    case .criticize, .revise, .vote: deed = .speak
    case .resolve, .resolveInForm, .resolveWithAliases: deed = .resolve
    case .register, .announce, .define, .put, .delete, .add, .insert, .remove, .endSessions,
      .describeSpace, .admit, .remember, .use, .link, .observe, .forget, .label, .erase, .support,
      .addKey, .request, .restore, .rememberRestricted, .unlink, .close, .share, .replaceKey, nil:
      return nil
    }
    return question(in: bytes).map { (deed, $0) }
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
