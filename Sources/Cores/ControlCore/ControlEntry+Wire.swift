package import Wire

extension ControlEntry: ControlCoded {
  static var blank: Self { Self(key: .blank, value: [], version: 0, created: 0, lease: nil) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    let (key, value) = try (coder.nested(key, span), coder.keyValue(value, span))
    let owner = try coder.ownerPrefix(owner, span)
    let entry = try Self(
      key: key, value: value, version: coder.positive(version, span),
      created: coder.positive(created, span), lease: coder.lease(orNone: lease, span), owner: owner)
    try coder.require(
      entry.created <= entry.version, .invalid("a key that was written before it was created"))
    return entry
  }
}

extension ControlLease: ControlCoded {
  static var blank: Self { Self(id: .blank, ttlMilliseconds: 0, renewals: 0, attachments: 0) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    let owner = try coder.ownerPrefix(owner, span)
    return try Self(
      id: coder.nested(id, span), ttlMilliseconds: coder.uint32(ttlMilliseconds, span),
      renewals: coder.number(renewals, span), attachments: coder.uint32(attachments, span),
      owner: owner)
  }
}

extension ControlLock: ControlCoded {
  static var blank: Self { Self(name: .blank, holder: .blank, token: 0, waiters: []) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      name: coder.nested(name, span), holder: coder.nested(holder, span),
      token: coder.positive(token, span),
      waiters: coder.list(waiters, limit: ControlLimits.waitersPerLockMax, bytesEach: 1, span))
  }
}

extension ControlMember: ControlCoded {
  static var blank: Self { Self(node: .blank, role: nil) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    let (node, tag) = try (coder.node(node, span), coder.byte(role?.rawValue ?? 0, span))
    try coder.require(tag == 0 || ControlRole(rawValue: tag) != nil, .unknownTag(tag))
    return Self(node: node, role: ControlRole(rawValue: tag))
  }
}

/// Settings are encoded as a count followed by tag-value pairs in tag order. The mandatory settings
/// are always written, the others only if they differ from their defaults. Backup
/// recipients come last.
extension ControlSettings: WireCodable {
  private static let mandatory: [ControlSetting] = [.votersMax, .egressBytesPerSecond]

  package func encode(into writer: inout WireWriter) {
    let settings = ControlSetting.allCases.filter {
      ControlSettings.mandatory.contains($0) || self[$0] != $0.defaultValue
    }
    writer.write(UInt8(settings.count + (backupRecipients.isEmpty ? 0 : 1)))
    for setting in settings {
      writer.write(setting.rawValue)
      writer.writeVariable(self[setting])
    }
    guard !backupRecipients.isEmpty else { return }
    writer.write(RecipientSetting.tag)
    _ = writer.recipients(backupRecipients, RawSpan())
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    self.init()
    let count = Int(try cursor.readUInt8(span))
    guard (ControlSettings.mandatory.count...ControlSetting.allCases.count + 1).contains(count)
    else {
      throw .invalid("a wrong number of settings")
    }
    var last: UInt8 = 0
    for index in 0..<count {
      let tag = try cursor.readUInt8(span)
      let isMandatory = index < ControlSettings.mandatory.count
      if tag == RecipientSetting.tag {
        backupRecipients = try cursor.recipients([], span)
        guard index == count - 1, !backupRecipients.isEmpty else { throw .notCanonical }
        continue
      }
      guard let setting = ControlSetting(rawValue: tag) else { throw .unknownTag(tag) }
      let value = try cursor.readVariable(span)
      guard setting.range.contains(value) else { throw .invalid("a setting out of its range") }
      guard
        isMandatory ? setting == ControlSettings.mandatory[index] : value != setting.defaultValue,
        tag > last
      else { throw .notCanonical }
      last = tag
      self[setting] = value
    }
  }
}
