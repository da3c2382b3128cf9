internal import Records
package import Wire

extension ControlEntry: WireCodable {
  package func encode(into writer: inout WireWriter) {
    key.encode(into: &writer)
    writer.writeBytes(value)
    writer.write(ownerPrefix: owner)
    writer.writeVariable(version)
    writer.writeVariable(created)
    writer.write(lease)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    key = try ControlName(from: span, at: &cursor)
    value = try cursor.readValue(span)
    owner = try cursor.readOwnerPrefix(span)
    version = try cursor.readPositive(span)
    created = try cursor.readPositive(span)
    lease = try cursor.readOptionalLease(span)
    if created > version { throw .invalid("a key that was written before it was created") }
  }
}

extension ControlLease: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.write(ownerPrefix: owner)
    writer.write(id)
    writer.writeVariable(UInt64(ttlMilliseconds))
    writer.writeVariable(renewals)
    writer.writeVariable(UInt64(attachments))
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    owner = try cursor.readOwnerPrefix(span)
    id = try cursor.readLease(span)
    ttlMilliseconds = try cursor.readSmall(span)
    renewals = try cursor.readVariable(span)
    attachments = try cursor.readSmall(span)
  }
}

extension ControlLock: WireCodable {
  package func encode(into writer: inout WireWriter) {
    name.encode(into: &writer)
    writer.write(holder)
    writer.writeVariable(token)
    writer.writeVariable(UInt64(waiters.count))
    for waiter in waiters { writer.write(waiter) }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    name = try ControlName(from: span, at: &cursor)
    holder = try cursor.readLease(span)
    token = try cursor.readPositive(span)
    let count = try cursor.readCount(span, limit: ControlLimits.waitersPerLockMax)
    var waiters: [LeaseID] = []
    waiters.reserveCapacity(count)
    for _ in 0..<count { waiters.append(try cursor.readLease(span)) }
    self.waiters = waiters
  }
}

extension ControlMember: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.write(node.key)
    writer.write(role?.rawValue ?? 0)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    node = try cursor.readNode(span)
    let tag = try cursor.readUInt8(span)
    role = ControlRole(rawValue: tag)
    if role == nil, tag != 0 { throw .unknownTag(tag) }
  }
}

/// Settings as their number, then each its tag and its value, in the order of the tags: those that
/// every program knows, and later ones only when they differ from their standard values.
/// The recipients of backups come last.
extension ControlSettings: WireCodable {
  private static let first: [ControlSetting] = [.votersMax, .egressBytesPerSecond]

  package func encode(into writer: inout WireWriter) {
    let written = ControlSetting.allCases.filter {
      ControlSettings.first.contains($0) || self[$0] != $0.standard
    }
    writer.write(UInt8(written.count + (backupRecipients.isEmpty ? 0 : 1)))
    for setting in written {
      writer.write(setting.rawValue)
      writer.writeVariable(self[setting])
    }
    guard !backupRecipients.isEmpty else { return }
    writer.write(RecipientSetting.tag)
    RecipientSetting.write(backupRecipients, into: &writer)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    self.init()
    let count = Int(try cursor.readUInt8(span))
    guard (ControlSettings.first.count...ControlSetting.allCases.count + 1).contains(count) else {
      throw .invalid("settings of another number")
    }
    var last: UInt8 = 0
    for place in 0..<count {
      let tag = try cursor.readUInt8(span)
      let isFirst = place < ControlSettings.first.count
      if tag == RecipientSetting.tag {
        guard UInt64(RecipientSetting.rules) <= rules else {
          throw .invalid("a setting before its rules")
        }
        backupRecipients = try cursor.readRecipients(span)
        guard place == count - 1, !backupRecipients.isEmpty else { throw .notCanonical }
        continue
      }
      guard let setting = ControlSetting(rawValue: tag) else { throw .unknownTag(tag) }
      let value = try cursor.readVariable(span)
      guard setting.range.contains(value) else { throw .invalid("a setting out of its range") }
      // The rules come before all settings that later ones have brought.
      guard UInt64(setting.rules) <= rules else { throw .invalid("a setting before its rules") }
      guard isFirst ? setting == ControlSettings.first[place] : value != setting.standard,
        tag > last
      else { throw .notCanonical }
      last = tag
      self[setting] = value
    }
  }
}
