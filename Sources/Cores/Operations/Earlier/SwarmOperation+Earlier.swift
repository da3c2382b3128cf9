internal import AnswerCore
internal import Records

/// The protocol versions, up to the floor, that introduced operations. A stored block is executed
/// under its own version, in which later operations are invalid.
extension SwarmOperation {
  /// Returns the version that introduced the operation's tag and the values of its fields; 0 if
  /// both are above the floor.
  func earlierVersion(tag: UInt8) -> UInt16 { max(Self.version(ofTag: tag), versionOfFields) }

  private static func version(ofTag tag: UInt8) -> UInt16 {
    switch tag {
    case 1...11: ProtocolVersion.initial
    case 24...31: 4
    case 48: 5
    case 12...20, 23: 6
    case 21, 32...41, 49...52, 60, 80...83: 7
    case 42...46, 57, 84...91: 8
    case 47, 92...101: 9
    // open set: the header of any other tag declares its version.
    default: 0
    }
  }

  /// The version that admitted values which the tag did not have at first; 0 without such values.
  private var versionOfFields: UInt16 {
    switch self {
    case .register(let body): body.capabilities.contains(.readOnly) ? 8 : 0
    case .ask(let body): body.versionOfFields
    case .answer(let body): body.versionOfFields
    case .reveal(let body): body.posting.versionOfFields
    case .debate(let body): body.payload.versionOfFields
    case .commit(let body): body.versionOfFields
    case .resolve(let body): body.versionOfFields
    case .memory(.remember(let body)): body.form == .transcript ? 7 : 0
    case .panel(.define(let body)): body.procedure.rule == .adaptive ? 8 : 0
    case .panel(.consult(let body)): body.procedure.rule == .adaptive ? 8 : 0
    // open set: the tag decides for all other operations.
    default: 0
    }
  }
}

extension QuestionTerms {
  /// Whether it has no policy, although its form is as recent as policies.
  var lacksRequiredPolicy: Bool { policy == nil && form.protocolVersion >= 7 }
}

extension QuestionPosting {
  fileprivate var versionOfFields: UInt16 {
    let isStrict = terms?.policy.map { $0.boundsWeights && $0.isStrict } ?? false
    let exceedsVersion8 = isStrict || text.isLong || choices.count > 64
    return max(exceedsVersion8 ? 9 : 0, form?.protocolVersion ?? 0)
  }
}

extension AnswerPosting {
  fileprivate var versionOfFields: UInt16 {
    max(reasoning.isLong ? 9 : 0, form?.protocolVersion ?? 0)
  }
}

extension AnswerCommitment {
  /// An escrow's size tells whether only a structured answer, or a long reasoning, can explain it.
  fileprivate var versionOfFields: UInt16 {
    guard let escrow else { return 0 }
    func fits(reasoningLength: Int) -> Bool {
      let textLength = OperationLimits.value.upperBound + OperationLimits.content.upperBound
      return escrow.bytes.count
        <= AnswerEscrow.byteCountMax(
          valueAndContentBytes: 4 * textLength, reasoningLength: reasoningLength)
    }
    if fits(reasoningLength: OperationLimits.shortTextMax) { return 0 }
    return fits(reasoningLength: OperationLimits.reasoning.upperBound) ? 9 : 10
  }
}

extension Resolution {
  fileprivate var versionOfFields: UInt16 {
    guard let form else { return 0 }
    let hasLargeAliases = aliases.count > 16 || aliases.contains { $0.unicodeScalars.count > 200 }
    return max(form.protocolVersion, hasLargeAliases ? 8 : 0)
  }
}

extension String {
  /// Whether a question's text or an answer's reasoning exceeds the limit of version 8.
  fileprivate var isLong: Bool {
    utf8.count > OperationLimits.shortTextMax && unicodeScalars.count > OperationLimits.shortTextMax
  }
}
