internal import Crypto
package import JSONText
package import Operations
internal import Primitives
package import Records

/// A prompt, draft or reason, with the salt that keeps its public digest from being guessed.
package struct PrivateText: Hashable, Sendable {
  /// The bytes of a text that one memory holds; the rest of its 96 KiB is for the encryption.
  private static let partBytesMax = 95 << 10

  package let salt: KeyedHash
  /// The text: a JSON object.
  package let bytes: [UInt8]
  /// The reference that operations carry.
  package private(set) var reference = TextReference()

  package init(_ bytes: [UInt8], salt: KeyedHash) {
    (self.bytes, self.salt) = (bytes, salt)
    reference.digest = Blake2b.hash(salt.bytes + bytes, .privateText)
    let count = (KeyedHash.byteCount + bytes.count - 1) / Self.partBytesMax + 1
    reference.partCount = UInt8(clamping: count)
  }

  /// Joins stored parts; `nil` unless they match `reference`.
  package init?(parts: [[UInt8]], of reference: TextReference) {
    let all = parts.flatMap(\.self)
    guard let salt = KeyedHash(all.prefix(KeyedHash.byteCount)) else { return nil }
    self.init(Array(all.dropFirst(KeyedHash.byteCount)), salt: salt)
    guard self.reference == reference else { return nil }
  }

  /// The contents of the memories that `reference` names.
  package var parts: [[UInt8]] {
    let all = salt.bytes + bytes
    return stride(from: 0, to: all.count, by: Self.partBytesMax).map {
      Array(all[$0...].prefix(Self.partBytesMax))
    }
  }

  /// Returns the keyed hash of a canonical answer to this prompt.
  package func value(of answer: String) -> KeyedHash {
    KeyedHash(truncating: Blake2b.hash(salt.bytes + answer.utf8, .panelValue))
  }
}

extension TextReference {
  /// The memories that hold the text.
  package var memories: [MemoryID] {
    (0..<partCount).map { MemoryID(truncating: Blake2b.hash([$0] + digest.bytes, .privatePart)) }
  }
}

extension Consultation {
  /// The references to all its texts, the prompt first.
  package var texts: [TextReference] {
    let all = [request.prompt] + contributions.map(\.text) + [resolution?.text].compactMap(\.self)
    return all.filter { $0.partCount > 0 }
  }
}

extension PrivateText {
  /// The text as JSON; `null` if it is invalid, which only a Byzantine author can cause.
  package var json: JSONValue {
    JSONValue(parsing: String(decoding: bytes, as: UTF8.self)) ?? .null
  }

  /// Returns the keys of a stored draft that answers this prompt.
  package func keys(of draft: JSONValue) -> Contribution.Keys {
    var keys = Contribution.Keys()
    // The label of an item may be free text, which is no part of an action.
    let fields = Self.closedFields(of: draft).filter { $0.utf8.first != UInt8(ascii: "[") }
    keys.action = value(of: Self.tools(of: draft) + fields.joined())
    let calls = draft["toolCalls"]?.normalized.compactText
    keys.wording = value(of: calls ?? Self.wording(of: draft["content"]?.string ?? ""))
    return keys
  }

  /// Returns a text in lower case, without punctuation and white space. Execution compares only its
  /// hash, so Unicode versions need not agree.
  private static func wording(of text: String) -> String {
    let ignored: Set<Unicode.GeneralCategory> = [
      .connectorPunctuation, .dashPunctuation, .openPunctuation, .closePunctuation,
      .initialPunctuation, .finalPunctuation, .otherPunctuation, .spaceSeparator, .lineSeparator,
      .paragraphSeparator, .control,
    ]
    let kept = text.unicodeScalars.filter { !ignored.contains($0.properties.generalCategory) }
    return String(kept).lowercased()
  }

  /// Whether a prompt of a signed swarm lets drafts carry `fieldBytes`.
  package static func allowsFieldVote(_ prompt: JSONValue) -> Bool {
    prompt["swarm"]?["fieldVote"]?.bool ?? false
  }

  /// Returns the hashes of a draft's tools and closed fields; `nil` if it has no such field.
  package func fieldBytes(of draft: JSONValue) -> [UInt8]? {
    let fields = Self.closedFields(of: draft)
    guard !fields.isEmpty else { return nil }
    return ([Self.tools(of: draft)] + fields).prefix(Contribution.fieldsMax).flatMap {
      value(of: $0).bytes.prefix(Contribution.fieldHashBytes)
    }
  }

  private static func tools(of draft: JSONValue) -> String {
    let names = Set((draft["toolCalls"]?.array ?? []).compactMap { $0["name"]?.string })
    return JSONValue.strings(names.sorted()).compactText
  }

  private static func closedFields(of draft: JSONValue) -> [String] {
    (draft["closedFields"]?.array ?? []).compactMap(\.string)
  }
}

extension RequestKind {
  /// The kind of a stored prompt.
  package init(ofPrompt prompt: JSONValue) {
    let hasTools = !(prompt["tools"]?.array ?? []).isEmpty && prompt["tool_choice"] != "none"
    let format = prompt["response_format"]?["type"]?.string ?? "text"
    if hasTools {
      self = .tools
    } else if format != "text" {
      self = .structured
    } else {
      self = prompt["choices"] != nil || prompt["type"] != nil ? .typed : .chat
    }
  }
}
